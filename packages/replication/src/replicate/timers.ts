import { types } from "node:util";
import { MinHeap } from "@quorate/runtime/min-heap/internal";
import { describeValue, is } from "@quorate/runtime/options/internal";
import { requireThat } from "../driver/node-options.ts";
import { ReplicationError, validate } from "../replication-error.ts";
import type { Program } from "./definition.ts";
import { FailedTimers, type TimerFailure } from "./failed-timers.ts";
import { mix } from "./state/digest.ts";
import { ValueCopier } from "./state/value-copier.ts";

/** A call that runs at or after `atMs`. Neither it nor its arguments are ever changed. */
export interface ScheduledCall {
  readonly name: string;
  readonly atMs: number;
  readonly action: string;
  readonly args: readonly unknown[];
  /** Present in the stored form of a failed timer, whose `name` and `atMs` are placeholders. */
  readonly failure?: TimerFailure;
}

/** Every replica must have the same limit, so it cannot be an option. */
const MAX_TIMERS = 1_000_000;
/** Replaced and cancelled timers that the heaps may hold, beyond one for each pending timer. */
const HEAP_SLACK = 1_000;
const TIME = is.number({ min: -8.64e15, max: 8.64e15 });

interface Queued {
  readonly timer: ScheduledCall;
  /** Orders timers that have the same time. */
  readonly order: number;
}

const isBefore = (a: Queued, b: Queued): boolean =>
  (a.timer.atMs - b.timer.atMs || a.order - b.order) < 0;

/** The pending and the failed timers of a replica. */
export class Timers {
  readonly failed: FailedTimers;
  readonly #actions: Program["actions"];
  /** In the order in which they were scheduled. */
  readonly #byName = new Map<string, ScheduledCall>();
  /**
   * One heap per action. Replaced and cancelled timers stay until they reach the top or a rebuild.
   */
  readonly #heaps = new Map<string, MinHeap<Queued>>();
  /** The number of timers queued since the heaps were built. */
  #queued = 0;

  constructor({ actions }: Pick<Program, "actions">, timers: readonly ScheduledCall[] = []) {
    this.#actions = actions;
    this.failed = new FailedTimers(timers);
    for (const timer of timers) if (!timer.failure) this.set(timer.name, timer);
  }

  get size(): number {
    return this.#byName.size;
  }

  /** The actions that timers refer to, and that this node's code does not have. */
  get missingActions(): string[] {
    return [...this.#heaps.keys()].filter((action) => !this.#actions.has(action));
  }

  /** The earliest timer whose action this node's code does not have, if there is any. */
  get orphan(): ScheduledCall | undefined {
    return this.#earliest([...this.#actions.keys()])?.timer;
  }

  get(name: string): ScheduledCall | undefined {
    return this.#byName.get(name);
  }

  /** Returns the pending and the failed timers, in their stored form. */
  all(): ScheduledCall[] {
    return [...this.#byName.values(), ...this.failed.stored()];
  }

  /** Adds, replaces or, with `undefined`, removes a timer. */
  set(name: string, timer: ScheduledCall | undefined): void {
    this.#byName.delete(name);
    if (timer) this.#byName.set(name, timer);
    if (this.#queued > 2 * this.size + HEAP_SLACK) {
      this.#heaps.clear();
      this.#queued = 0;
      for (const pending of this.#byName.values()) this.#queue(pending);
    } else if (timer) this.#queue(timer);
  }

  /** Whether no pending timer is earlier, apart from those of the `ignored` actions. */
  isNext(timer: ScheduledCall, ignored: readonly unknown[]): boolean {
    return timer.atMs <= (this.#earliest(ignored)?.timer.atMs ?? Infinity);
  }

  /** Returns up to `limit` timers that are due and that this node can run, earliest first. */
  due(nowMs: number, limit: number): ScheduledCall[] {
    const { missingActions } = this;
    const due: Queued[] = [];
    while (due.length < limit) {
      const next = this.#earliest(missingActions)?.timer;
      if (!next || next.atMs > nowMs) break;
      due.push(this.#heaps.get(next.action)!.pop()!);
    }
    // The timers were popped only to find the next ones. They stay pending until they run.
    for (const queued of due) this.#heaps.get(queued.timer.action)!.push(queued);
    return due.map(({ timer }) => timer);
  }

  #earliest(ignored: readonly unknown[]): Queued | undefined {
    let earliest: Queued | undefined;
    for (const [action, heap] of this.#heaps) {
      if (ignored.includes(action)) continue;
      let first = heap.peek();
      while (first && this.#byName.get(first.timer.name) !== first.timer) {
        heap.pop();
        first = heap.peek();
      }
      if (first && (!earliest || isBefore(first, earliest))) earliest = first;
    }
    return earliest;
  }

  #queue(timer: ScheduledCall): void {
    const heap = this.#heaps.get(timer.action) ?? new MinHeap(isBefore);
    this.#heaps.set(timer.action, heap);
    heap.push({ timer, order: this.#queued++ });
  }
}

/** The timers that one call schedules and cancels. They take effect only if it does not throw. */
export class TimerChanges {
  readonly #timers: Timers;
  readonly #actions: Program["actions"];
  /** The last change of each name, with its hash. */
  readonly #changes = new Map<string, readonly [timer: ScheduledCall | undefined, hash: number]>();
  /** The net change in the number of pending timers. */
  #growth = 0;

  constructor(timers: Timers, { actions }: Program) {
    this.#timers = timers;
    this.#actions = actions;
  }

  schedule(name: string, at: number | Date, action: string, given: readonly unknown[]): void {
    validate.argument("the name of a timer", name, is.nonEmptyString);
    const atMs = types.isDate(at) ? at.getTime() : at;
    validate.argument(`the time of the timer ${describeValue(name)}`, atMs, TIME);
    requireThat(
      this.#actions.has(action),
      `cannot schedule the unknown action ${describeValue(action)}`,
    );
    const isNew = !this.#isPending(name);
    if (isNew && this.#timers.size + this.#growth >= MAX_TIMERS) {
      throw new ReplicationError("overloaded", `${MAX_TIMERS} timers are already pending`);
    }
    const copier = new ValueCopier({ hashes: true });
    const args = copier.copy(given, `the arguments of the timer ${describeValue(name)}`);
    const hash = [name, atMs, action].reduce(mix, copier.digest);
    this.#changes.set(name, [{ name, atMs, action, args }, hash]);
    if (isNew) this.#growth++;
  }

  cancel(name: string): boolean {
    validate.argument("the name of a timer", name, is.nonEmptyString);
    if (!this.#isPending(name)) return false;
    if (this.#timers.get(name)) this.#changes.set(name, [undefined, mix(0, name)]);
    else this.#changes.delete(name);
    this.#growth--;
    return true;
  }

  /** Applies the changes, and returns their hash, which is 0 if there are none. */
  commit(): number {
    let sum = 0;
    for (const [name, [timer, hash]] of this.#changes) {
      this.#timers.set(name, timer);
      sum = (sum + hash) | 0;
    }
    return sum;
  }

  #isPending(name: string): boolean {
    const change = this.#changes.get(name);
    return (change ? change[0] : this.#timers.get(name)) !== undefined;
  }
}

export function describeOrphan({ name, action }: ScheduledCall): string {
  return (
    `the timer ${describeValue(name)} needs the action ${describeValue(action)}, which this code ` +
    "does not have; keep an action until its timers have run or are cancelled"
  );
}
