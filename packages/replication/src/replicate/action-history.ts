import type { Actions } from "./definition.ts";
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

export type AppliedBatch = HistoryBatch<AppliedAction>;
export type ActionHistory = History<AppliedAction>;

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
