/** The objects through which actions and `setUpTimers` read the time, change timers and emit events. */

/** The value of `this` in an action. */
export interface ActionContext {
  /**
   * The time of the call, in milliseconds since 1970, from the clock of the node that made it,
   * unless the other nodes disagree. Only `repair()` can decrease it. Timers and test
   * clusters follow this time.
   */
  readonly now: number;
  /** Returns a number that is at least 0 and less than 1. Unpredictable, unless `random` is injected. */
  random(): number;
  /** Returns a version 4 UUID. Fit for secrets, unless `random` is injected. */
  randomUUID(): string;
}

/**
 * The value of `this` in an action, with the functions that change timers.
 *
 * @typeParam A The actions against which `schedule` is checked. Inside a definition, it is inferred.
 */
export interface TimerContext<A = any> extends ActionContext {
  /**
   * Runs `action` with `args` exactly once, at or after the time `at`. This replaces a pending timer
   * of the same name. If the calling action throws, nothing is scheduled.
   *
   * @param at Milliseconds since 1970, such as `this.now + 60_000`, or a Date.
   * @throws {ReplicationError} `invalid-option`, `not-storable`; `too-large` if the arguments of this
   * call's timers exceed 64 MiB; `overloaded` if 1,000,000 timers are pending or failed.
   */
  schedule<Name extends string>(
    name: string,
    at: number | Date,
    action: Name extends keyof A ? Name : string extends Name ? Name : keyof A,
    ...args: ArgumentsOf<A, NoInfer<Name>>
  ): void;
  /** Cancels a timer, and returns whether it was pending. */
  cancel(name: string): boolean;
}

type ArgumentsOf<A, Name> = Name extends keyof A
  ? A[Name] extends (this: never, state: never, ...args: infer Args) => unknown
    ? Args
    : never
  : unknown[];

/** The value of `this` in an action of a definition that has `events`. */
export interface EventContext<Event, A = any> extends TimerContext<A> {
  /**
   * Sends a copy of `event` to the subscribers of `topic`, unless the action throws.
   *
   * @throws {ReplicationError} `invalid-option`, `not-storable`; `too-large` if the topic exceeds 200
   * bytes, or the events of this call exceed about 4 MiB.
   */
  emit(topic: string, event: Event): void;
}

/** The first argument of `setUpTimers`. */
export interface TimerSetup extends Pick<TimerContext, "now" | "schedule" | "cancel"> {
  /** Returns the timers as they were before this function was called. */
  list(filter?: TimerFilter): TimerInfo[];
  /** Deletes the failed timers of this name, and returns whether there were any. */
  discard(name: string): boolean;
}

/** A copy of a pending or a failed timer. Times are in milliseconds since 1970. */
export interface TimerInfo {
  readonly name: string;
  readonly atMs: number;
  readonly action: string;
  readonly args: readonly unknown[];
  /** Present if the action threw. `error` is the thrown value as a string of limited length. */
  readonly failure?: { readonly atMs: number; readonly error: string };
}

export interface TimerFilter {
  /** Selects the names that start with this. */
  readonly prefix?: string | undefined;
  /** Selects only the failed timers, or only the pending ones. */
  readonly failed?: boolean | undefined;
}
