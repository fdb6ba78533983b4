import { BufferPool } from "../../core/buffer-pool.ts";
import type { Actions } from "../definition/definition.ts";
import { type Batch, decodeEntry, OUTCOME, type RanBatch } from "../entries/entry.ts";
import { ValueCopier } from "../state/value-copier.ts";
import type { History, HistoryBatch } from "./history.ts";

/** An action that was applied without throwing. */
export type AppliedAction<A = Actions<never>> = {
  readonly [Name in keyof A]: {
    readonly kind: "action";
    /** The log index, which is the same on all nodes. Calls that are committed together share it. */
    readonly index: number;
    readonly action: Name;
    /** The arguments as they were before the action ran. */
    readonly args: A[Name] extends (state: never, ...args: infer Args) => unknown ? Args : never;
    /** Whether it changed the state or a timer. */
    readonly hasChanged: boolean;
    /** The name of the timer that made the call, if one did. */
    readonly timer: string | undefined;
  };
}[keyof A];

/** The actions up to `index` are unknown, so read the state again. */
export interface ActionGap {
  readonly kind: "gap";
  readonly index: number;
}

/** What a listener of `onChange` gets with the option `eachAction`. */
export type ActionEvent<A = Actions<never>> = AppliedAction<A> | ActionGap;

/** Everything that changed the state since the previous notification. */
export interface StateChange {
  /** The log index of the last change. It is the same on all nodes, and never decreases. */
  readonly index: number;
  /** The names of the actions, each once. Empty if the state was only replaced as a whole. */
  readonly actions: readonly string[];
}

export type ActionHistory = History<AppliedAction>;

/** Estimated memory of an action in the history, without its arguments. */
const ACTION_BYTES = 200;
/** Holds the calls of rounds, which the history drops in the order of their allocation. */
const RETAINED_CALLS = new BufferPool();

/** The arguments of the timers that a batch has fired, by position. They are not in its calls. */
export type TimerArguments = ReadonlyMap<number, readonly unknown[]>;

/** The actions of one log entry. Most are never read, so their arguments stay encoded. */
export class AppliedRound implements HistoryBatch<AppliedAction> {
  readonly index: number;
  bytes = 0;
  readonly #batches: (Pick<RanBatch, "calls" | "outcomes"> & { fired: TimerArguments })[] = [];
  /** Readers share one decoding. It is weak, because `bytes` does not include it. */
  #decoded: WeakRef<readonly AppliedAction[]> | undefined;

  constructor(index: number) {
    this.index = index;
  }

  get isEmpty(): boolean {
    return this.#batches.length === 0;
  }

  get items(): readonly AppliedAction[] {
    const known = this.#decoded?.deref();
    if (known) return known;
    const { index } = this;
    const items = this.#batches.flatMap(({ calls, outcomes, fired }) =>
      (decodeEntry(calls) as Batch).calls.flatMap(([action, given, timer], at): AppliedAction[] => {
        if (!(outcomes[at]! & OUTCOME.isListed)) return [];
        const args = (fired.get(at) ?? given) as unknown[];
        const hasChanged = (outcomes[at]! & OUTCOME.hasChanged) !== 0;
        return [{ kind: "action", index, action, args, hasChanged, timer }];
      }),
    );
    this.#decoded = new WeakRef(items);
    return items;
  }

  add({ calls, outcomes }: RanBatch, fired: TimerArguments): void {
    if (!outcomes.some((outcome) => outcome & OUTCOME.isListed)) return;
    // The decoded bytes would keep a pool of unrelated buffers alive.
    const retained = RETAINED_CALLS.allocate(calls.length);
    retained.set(calls);
    this.#batches.push({ calls: retained, outcomes, fired });
    const copier = new ValueCopier();
    for (const args of fired.values()) copier.copy(args, "the arguments");
    this.bytes += calls.length + ACTION_BYTES * outcomes.length + copier.bytes;
  }
}

/** Whether a listener of these actions, or else of all, gets the event. A gap may hide any action. */
export function isChosen(event: ActionEvent, actions: ReadonlySet<string> | undefined): boolean {
  return event.kind === "gap" || (actions?.has(event.action) ?? true);
}

/** Calls a listener. Its error becomes an uncaught exception, and it still gets the next event. */
export function deliver<Event>(listener: (event: Event) => void, event: Event): void {
  try {
    listener(event);
  } catch (error) {
    queueMicrotask(() => {
      throw error;
    });
  }
}

/** Same as `queueMicrotask`, which Jest's fake timers suspend. */
export function defer(callback: () => void): void {
  void Promise.resolve().then(() => deliver(callback, undefined));
}
