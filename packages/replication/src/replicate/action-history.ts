import type { Actions } from "./definition.ts";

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

/** The actions of one log entry. */
export interface AppliedBatch {
  readonly index: number;
  readonly actions: readonly AppliedAction[];
  /** Estimated size in memory. */
  readonly bytes: number;
}

/** A reader that falls further behind than this gets a gap. */
const MAX_HISTORY_BYTES = 16 * 1024 * 1024;

/** The most recent actions of a replica. */
export class ActionHistory {
  #batches: AppliedBatch[] = [];
  #bytes = 0;
  /** The history is complete after this log index. */
  #startIndex = 0;

  /** The index of the last action or gap. */
  get lastIndex(): number {
    return this.#batches.at(-1)?.index ?? this.#startIndex;
  }

  add(batch: AppliedBatch): void {
    this.#batches.push(batch);
    this.#bytes += batch.bytes;
    if (this.#bytes <= MAX_HISTORY_BYTES) return;
    let dropped = 0;
    // Dropping a quarter at once keeps the cost of moving the rest low.
    while (this.#bytes > 0.75 * MAX_HISTORY_BYTES) this.#bytes -= this.#batches[dropped++]!.bytes;
    this.#startIndex = this.#batches.splice(0, dropped).at(-1)!.index;
  }

  /** Records that the actions up to `index` are unknown. */
  reset(index: number): void {
    this.#batches = [];
    this.#bytes = 0;
    this.#startIndex = index;
  }

  /**
   * Returns the actions after `index` in whole batches, until they exceed `maxBytes`. Returns
   * undefined if some of them are unknown.
   */
  after(index: number, maxBytes: number = Infinity): AppliedAction[] | undefined {
    if (index < this.#startIndex) return undefined;
    const first = this.#batches.findLastIndex((batch) => batch.index <= index) + 1;
    let end = first;
    for (let bytes = 0; end < this.#batches.length && bytes < maxBytes; end++) {
      bytes += this.#batches[end]!.bytes;
    }
    return this.#batches.slice(first, end).flatMap(({ actions }) => actions);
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
