import type { Actions } from "./definition.ts";
import { type Batch, decodeEntry } from "./entry.ts";
import type { History, HistoryBatch } from "./history.ts";

/** An action that was applied without throwing. */
export type AppliedAction<A = Actions<never>> = {
  readonly [Name in keyof A]: {
    readonly kind: "action";
    /** The log index, which is the same on all nodes. The calls of one batch share it. */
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

export type ActionHistory = History<AppliedAction>;

/** Estimated memory of an action in the history, without its arguments. */
const ACTION_BYTES = 200;

interface AppliedCall {
  /** Its number in the batch. */
  readonly position: number;
  readonly hasChanged: boolean;
  /** The arguments of a timer are not in the log entry. */
  readonly timerArgs: unknown[] | undefined;
}

/** The actions of one log entry. Most are never read, so their arguments stay encoded. */
export class AppliedBatch implements HistoryBatch<AppliedAction> {
  readonly index: number;
  bytes: number;
  readonly #entry: Uint8Array;
  readonly #calls: AppliedCall[] = [];
  /** Readers share one decoding. It is weak, because `bytes` does not include it. */
  #decoded: WeakRef<readonly AppliedAction[]> | undefined;

  constructor(index: number, entry: Uint8Array) {
    this.index = index;
    // A view would keep its whole buffer alive.
    this.#entry = new Uint8Array(entry);
    this.bytes = entry.length;
  }

  get isEmpty(): boolean {
    return this.#calls.length === 0;
  }

  get items(): readonly AppliedAction[] {
    const known = this.#decoded?.deref();
    if (known) return known;
    const { index } = this;
    const { calls } = decodeEntry(this.#entry) as Batch;
    const items = this.#calls.map(({ position, hasChanged, timerArgs }): AppliedAction => {
      const [action, args, timer] = calls[position]!;
      return { kind: "action", index, action, args: timerArgs ?? args, hasChanged, timer };
    });
    this.#decoded = new WeakRef(items);
    return items;
  }

  add(call: AppliedCall, timerBytes: number): void {
    this.#calls.push(call);
    this.bytes += ACTION_BYTES + timerBytes;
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
