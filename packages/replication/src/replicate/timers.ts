import { types } from "node:util";
import { MinHeap } from "@quorate/runtime/min-heap";
import { describeValue, is } from "@quorate/runtime/options";
import { requireThat } from "../driver/node-options.ts";
import { ReplicationError, validate } from "../replication-error.ts";
import type { Program } from "./definition.ts";
import { mix } from "./state/digest.ts";
import { ValueCopier } from "./state/value-copier.ts";

/** A call that runs at or after `atMs`. Neither it nor its arguments are ever changed. */
export interface ScheduledCall {
  readonly name: string;
  readonly atMs: number;
  readonly action: string;
  readonly args: readonly unknown[];
}

/** Every replica must have the same limit, so it cannot be an option. */
const MAX_TIMERS = 1_000_000;
/** Replaced and cancelled timers that the heap may hold, beyond one for each pending timer. */
const HEAP_SLACK = 1_000;
const TIME = is.number({ min: -8.64e15, max: 8.64e15 });

/** The pending timers of a replica. */
export class Timers {
  readonly #actions: Program["actions"];
  readonly #byName = new Map<string, ScheduledCall>();
  /** The timers whose action this node has, and some that are no longer pending. */
  readonly #heap = new MinHeap<ScheduledCall>((a, b) => a.atMs < b.atMs);
  /** The timers whose action this node is missing. */
  readonly #orphans = new Set<ScheduledCall>();

  constructor({ actions }: Pick<Program, "actions">, timers: readonly ScheduledCall[] = []) {
    this.#actions = actions;
    for (const timer of timers) this.set(timer.name, timer);
  }

  get size(): number {
    return this.#byName.size;
  }

  /** A timer that this node's code cannot run, if there is any. */
  get orphan(): ScheduledCall | undefined {
    return this.#orphans.values().next().value;
  }

  get(name: string): ScheduledCall | undefined {
    return this.#byName.get(name);
  }

  all(): ScheduledCall[] {
    return [...this.#byName.values()];
  }

  /** Adds, replaces or, with `undefined`, removes a timer. */
  set(name: string, timer: ScheduledCall | undefined): void {
    const previous = this.#byName.get(name);
    if (previous) this.#orphans.delete(previous);
    if (timer) this.#byName.set(name, timer);
    else this.#byName.delete(name);
    if (this.#heap.size > 2 * this.size + HEAP_SLACK) {
      this.#heap.clear();
      for (const pending of this.#byName.values()) this.#index(pending);
    } else if (timer) this.#index(timer);
  }

  /** Returns up to `limit` timers that are due and that this node can run, earliest first. */
  due(nowMs: number, limit: number): ScheduledCall[] {
    const due: ScheduledCall[] = [];
    while (due.length < limit && (this.#heap.peek()?.atMs ?? Infinity) <= nowMs) {
      const timer = this.#heap.pop()!;
      if (this.#byName.get(timer.name) === timer) due.push(timer);
    }
    for (const timer of due) this.#heap.push(timer);
    return due;
  }

  #index(timer: ScheduledCall): void {
    if (this.#actions.has(timer.action)) this.#heap.push(timer);
    else this.#orphans.add(timer);
  }
}

/** The timers that one call schedules and cancels. They take effect only if it does not throw. */
export class TimerChanges {
  readonly #timers: Timers;
  readonly #actions: Program["actions"];
  /** The last change of each name, with its hash. */
  readonly #changes = new Map<string, readonly [timer: ScheduledCall | undefined, hash: number]>();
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
    const copier = new ValueCopier();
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

export function describeMemberWithoutTimers(member: string): string {
  return `${member} runs a release of Quorate that has no timers; upgrade it`;
}

export function describeOrphan({ name, action }: ScheduledCall): string {
  return (
    `the timer ${describeValue(name)} needs the action ${describeValue(action)}, which this code ` +
    "does not have; keep an action until its timers have run or are cancelled"
  );
}
