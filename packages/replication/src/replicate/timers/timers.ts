import { types } from "node:util";
import { MinHeap } from "@quorate/runtime/min-heap/internal";
import { describeValue, is } from "@quorate/runtime/options/internal";
import { requireThat } from "../../driver/node-options.ts";
import { ReplicationError, validate } from "../../replication-error.ts";
import type { Program } from "../definition/definition.ts";
import { Size } from "../state/state-size.ts";
import { ValueCopier } from "../state/value-copier.ts";
import { FailedTimers, type Failure, type TimerFailure } from "./failed-timers.ts";
import { sizeOfTimer } from "./timer-size.ts";

/** A call that runs at or after `atMs`. Neither it nor its arguments are ever changed. */
export interface ScheduledCall {
  readonly name: string;
  readonly atMs: number;
  readonly action: string;
  readonly args: readonly unknown[];
  /** Present in the stored form of a failed timer, whose `name` and `atMs` are placeholders. */
  readonly failure?: TimerFailure;
}

/** A change to the timers, as the log stores it. */
export type TimerWrite =
  | { readonly kind: "schedule"; readonly timer: ScheduledCall }
  /** `discard` deletes the failed timers of this name. The others remove the pending one. */
  | { readonly kind: "cancel" | "fire" | "discard"; readonly name: string }
  | ({ readonly kind: "fail" } & Failure);

/** Counts the failed timers too, so that a failure always has room. */
const MAX_TIMERS = 1_000_000;
/** For the arguments of all timers that one call schedules. */
const MAX_ARGUMENT_BYTES = 64 * 1024 * 1024;
/** Replaced and cancelled timers that the heaps may hold, beyond one for each pending timer. */
const HEAP_SLACK = 1_000;
const TIME = is.number({ min: -8.64e15, max: 8.64e15 });

interface Queued {
  readonly timer: ScheduledCall;
  /** Ascends in the order of scheduling, which decides between timers that have the same time. */
  readonly order: number;
}

const isBefore = (a: Queued, b: Queued): boolean =>
  (a.timer.atMs - b.timer.atMs || a.order - b.order) < 0;

/** The pending and the failed timers of a replica. */
export class Timers {
  readonly failed: FailedTimers;
  /** The size of the pending and the failed timers. */
  readonly used: Size = new Size();
  readonly #actions: Program["actions"];
  readonly #byName = new Map<string, Queued>();
  /**
   * One heap per action. Replaced and cancelled timers stay until they reach the top or a rebuild.
   */
  readonly #heaps = new Map<string, MinHeap<Queued>>();
  /** The number of timers queued since the heaps were built. */
  #queued = 0;
  #scheduled = 0;
  /** During `tentatively`, the earlier value of each name that has changed. */
  #before: Map<string, Queued | undefined> | undefined;

  constructor({ actions }: Pick<Program, "actions">, timers: readonly ScheduledCall[] = []) {
    this.#actions = actions;
    this.failed = new FailedTimers(timers, this.used);
    for (const timer of timers) if (!timer.failure) this.apply({ kind: "schedule", timer });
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

  /** Describes the timers that cannot run on this node, and those that have failed. */
  explain(): string[] {
    const { orphan } = this;
    return [...(orphan ? [describeOrphan(orphan)] : []), ...this.failed.explain()];
  }

  get(name: string): ScheduledCall | undefined {
    return this.#byName.get(name)?.timer;
  }

  /** Returns the pending and the failed timers, in their stored form. */
  all(): ScheduledCall[] {
    const pending = [...this.#byName.values()].toSorted((a, b) => a.order - b.order);
    return [...pending.map(({ timer }) => timer), ...this.failed.stored()];
  }

  apply(write: TimerWrite): void {
    if (write.kind === "schedule")
      this.#set(write.timer.name, { timer: write.timer, order: this.#scheduled++ });
    else if (write.kind === "fail") this.failed.add(write);
    else if (write.kind === "discard") this.failed.discard(write.name);
    else this.#set(write.name, undefined);
  }

  /** Calls `use`, and undoes the writes that it applies. */
  tentatively<Result>(use: () => Result): Result {
    const before = new Map<string, Queued | undefined>();
    this.#before = before;
    try {
      return this.failed.tentatively(use);
    } finally {
      this.#before = undefined;
      // The heap may still hold the original, which must not become valid a second time.
      for (const [name, queued] of before) this.#set(name, queued && { ...queued });
    }
  }

  #set(name: string, queued: Queued | undefined): void {
    if (this.#before?.has(name) === false) this.#before.set(name, this.#byName.get(name));
    const old = this.get(name);
    if (old) this.used.add(sizeOfTimer(name, old.args), -1);
    if (queued) this.used.add(sizeOfTimer(name, queued.timer.args));
    if (queued) this.#byName.set(name, queued);
    else this.#byName.delete(name);
    if (this.#queued > 2 * this.size + HEAP_SLACK) {
      this.#heaps.clear();
      this.#queued = 0;
      for (const pending of this.#byName.values()) this.#queue(pending);
    } else if (queued) this.#queue(queued);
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
      while (first && this.#byName.get(first.timer.name) !== first) {
        heap.pop();
        first = heap.peek();
      }
      if (first && (!earliest || isBefore(first, earliest))) earliest = first;
    }
    return earliest;
  }

  #queue(queued: Queued): void {
    this.#heaps.getOrInsertComputed(queued.timer.action, () => new MinHeap(isBefore)).push(queued);
    this.#queued++;
  }
}

/** The timers that one call schedules and cancels. They take effect only if it does not throw. */
export class TimerChanges {
  readonly #timers: Timers;
  readonly #actions: Program["actions"];
  /** The last change of each name. */
  readonly #changes = new Map<string, TimerWrite>();
  readonly #discarded = new Set<string>();
  /** The net change in the number of pending and failed timers. */
  #growth = 0;
  /** The estimated size of the arguments that `schedule` may still take. */
  #freeBytes: number;

  /** @param isUnlimited For changes that travel in a transfer, and not in a round. */
  constructor(timers: Timers, { actions }: Program, isUnlimited = false) {
    this.#timers = timers;
    this.#actions = actions;
    this.#freeBytes = isUnlimited ? Infinity : MAX_ARGUMENT_BYTES;
  }

  schedule(name: string, at: number | Date, action: string, given: readonly unknown[]): void {
    validate.argument("the name of a timer", name, is.nonEmptyString);
    const atMs = types.isDate(at) ? at.getTime() : at;
    validate.argument(`the time of the timer ${describeValue(name)}`, atMs, TIME);
    const { size, failed } = this.#timers;
    if (!this.#isPending(name) && size + failed.size + this.#growth >= MAX_TIMERS) {
      throw new ReplicationError(
        "overloaded",
        `${MAX_TIMERS} timers are already pending or failed`,
      );
    }
    const copier = new ValueCopier();
    const args = copier.copy(given, `the arguments of the timer ${describeValue(name)}`);
    if (copier.bytes > this.#freeBytes) {
      const message = `the arguments of this call's timers exceed ${MAX_ARGUMENT_BYTES} bytes; pass keys of the state instead`;
      throw new ReplicationError("too-large", message);
    }
    this.#add({ name, atMs, action, args });
    this.#freeBytes -= copier.bytes;
  }

  #add(timer: ScheduledCall): void {
    requireThat(
      this.#actions.has(timer.action),
      `cannot schedule the unknown action ${describeValue(timer.action)}`,
    );
    if (!this.#isPending(timer.name)) this.#growth++;
    this.#changes.set(timer.name, { kind: "schedule", timer });
  }

  cancel(name: string): boolean {
    validate.argument("the name of a timer", name, is.nonEmptyString);
    if (!this.#isPending(name)) return false;
    if (this.#timers.get(name)) this.#changes.set(name, { kind: "cancel", name });
    else this.#changes.delete(name);
    this.#growth--;
    return true;
  }

  /** Deletes the failed timers of this name, and returns whether there were any. */
  discard(name: string): boolean {
    const { length } = this.#timers.failed.named(name);
    if (this.#discarded.has(name) || length === 0) return false;
    this.#discarded.add(name);
    this.#growth -= length;
    return true;
  }

  /** Makes the failed timers of this name pending again, and returns whether there were any. */
  rerun(name: string): boolean {
    let count = 0;
    for (const { action, args, failure } of this.#timers.failed.named(name)) {
      let free: string;
      do free = ++count === 1 ? name : `${name}#${count}`;
      while (this.#timers.get(free));
      this.#add({ name: free, atMs: failure.atMs, action, args });
    }
    return this.discard(name);
  }

  /** Adds the net size of the timers that are scheduled, cancelled and discarded to `growth`. */
  addSizeTo(growth: Size): void {
    for (const [name, write] of this.#changes) {
      const old = this.#timers.get(name);
      if (old) growth.add(sizeOfTimer(name, old.args), -1);
      if (write.kind === "schedule") growth.add(sizeOfTimer(name, write.timer.args));
    }
    for (const name of this.#discarded) growth.add(this.#timers.failed.sizeOf(name), -1);
  }

  /** Applies the changes, and returns them. */
  commit(): TimerWrite[] {
    const writes = [...this.#changes.values()];
    for (const name of this.#discarded) writes.push({ kind: "discard", name });
    for (const write of writes) this.#timers.apply(write);
    return writes;
  }

  #isPending(name: string): boolean {
    const change = this.#changes.get(name);
    return change ? change.kind === "schedule" : this.#timers.get(name) !== undefined;
  }
}

export function describeOrphan({ name, action }: ScheduledCall): string {
  return (
    `the timer ${describeValue(name)} needs the action ${describeValue(action)}, which this code ` +
    "does not have; keep an action until its timers have run or are cancelled"
  );
}
