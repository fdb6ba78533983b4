import { types } from "node:util";
import {
  describeValue,
  is,
  type OptionRules,
  required,
  type Rule,
} from "@quorate/runtime/options/internal";
import { requireThat } from "../../driver/node-options.ts";
import { validate } from "../../replication-error.ts";
import { ValueCopier } from "../state/value-copier.ts";
import { isObject, kindOf } from "../state/value-kind.ts";
import type { EventContext, TimerContext, TimerSetup } from "./contexts.ts";
import { type Shape, shapeOf } from "./shape.ts";

/**
 * Functions that change the state. Each receives the state and then the caller's arguments. An
 * action must be synchronous and have no other effect, because it may run more than once.
 *
 * The caller receives a deep copy of the result. `Map.set` and `Set.add` return the whole
 * collection, so put braces around such a call: `(state, id) => { state.ids.add(id); }`.
 */
export type Actions<State, Context = TimerContext> = Record<
  string,
  (state: State, ...args: any[]) => unknown
> &
  ThisType<Context>;

/**
 * Gives the actions a `this` that knows them. The condition delays that until `A` is inferred, since
 * `return this.now` would otherwise end the inference. The union lets generic code pass a plain `A`.
 */
type WithContext<A, Event> = A | (A & (A extends unknown ? ThisType<ContextOf<A, Event>> : never));

type ContextOf<A, Event> = [Event] extends [never] ? TimerContext<A> : EventContext<Event, A>;

/** Synchronous functions that read the state. Each receives it and then the caller's arguments. */
export type Queries<State> = Record<string, (state: State, ...args: any[]) => unknown>;

/** The actions as a caller sees them: without the state parameter, and asynchronous. */
export type ActionCalls<A> = {
  readonly [Name in keyof A]: A[Name] extends (
    this: never,
    state: never,
    ...args: infer Args
  ) => infer Result
    ? (...args: Args) => Promise<Result>
    : Extract<A[Name], { readonly typeOfEvents: unknown }>;
};

/** The state and the code that changes it. Every node of a cluster is given the same definition. */
export interface Definition<State extends object, A extends Actions<State>> {
  /**
   * The state of a new cluster: an object, array, Map or Set. It is copied. Once the cluster has a
   * state, only new properties of plain objects are added to that, at any depth. If the nodes of a new
   * cluster have different values, all adopt that of an arbitrary one.
   */
  readonly state: State;
  /** The functions that change the state, which must be synchronous and have no other effect. */
  readonly actions: WithContext<A, never>;
  /** The reads that nodes and clients can make by name. */
  readonly queries?: Queries<NoInfer<State>> | object | undefined;
  /**
   * The version of the state's shape. Increase it when old and new code cannot share a state.
   *
   * @default 1
   */
  readonly version?: number | undefined;
  /**
   * Converts a state of an earlier version and returns the result. Once a majority of the voters
   * have the new `version`, it runs on one node, and all replicas receive the result. Nodes that
   * are upgraded before then run it as a trial, so it should have no side effects. Without it,
   * a new version keeps the state as it is.
   */
  readonly migrate?: ((state: any, fromVersion: number) => NoInfer<State>) | undefined;
  /**
   * Time for which an idempotency key is retained after its first call, in milliseconds. A change
   * applies to later keys.
   *
   * @default 86_400_000
   */
  readonly keyRetentionMs?: number | undefined;
  /**
   * Schedules the timers of a new state, for which `fromVersion` is 0, and changes them for each new
   * `version`, after `migrate`. It cannot change the state, and also runs as a trial.
   */
  setUpTimers?(this: void, timers: TimerSetup, state: NoInfer<State>, fromVersion: number): void;
}

/**
 * Returns its argument, with inferred types. Spread the result into the options of `replicate`, and
 * pass its type to `connect`.
 */
export function defineState<
  State extends object,
  A extends Actions<State, ContextOf<any, Event>>,
  Q extends Queries<State> = Record<never, never>, // oxlint-disable-line typescript/no-generated-empty-object-type -- no queries
  Event = never,
>(
  definition: Settings<State> & {
    readonly actions: WithContext<A, Event>;
    readonly queries?: Queries<NoInfer<State>> & Q;
  } & EventsOption<Event>,
): [Event] extends [never]
  ? Settings<State> & { readonly actions: NoInfer<A>; readonly queries?: Q } & GivenQueries<Q>
  : DefinitionWithEvents<State, NoInfer<A>, Q, Event> {
  return definition as never;
}

export interface EventsOption<Event = unknown> {
  /**
   * Declares the type of the events that actions pass to `this.emit` and that `subscribe` delivers,
   * as in `events: {} as ChatEvent`. The value is not used.
   */
  readonly events?: Event;
}

/**
 * Has the types that `replicate` and `connect` accept for any definition. The type of the events
 * is among those of the queries, because nodes and clients have these too. No such value exists.
 */
type DefinitionWithEvents<State extends object, A, Q, Event> = Settings<State> & {
  readonly actions: A;
  readonly queries: Q & { readonly "~events": { readonly typeOfEvents: Event } };
  readonly events: Event;
};

type Settings<State extends object> = Omit<Definition<State, never>, "actions" | "queries">;

type GivenQueries<Q> = [keyof Q] extends [never] ? unknown : { readonly queries: Q };

/** No state matches this type, because a state contains no functions. */
interface AnyDefinition {
  readonly state: any;
  readonly actions: Actions<never>;
  readonly queries?: object | undefined;
  readonly migrate?: ((state: never, fromVersion: number) => unknown) | undefined;
}

/** The parts of `D`, which is the type of either a definition or a state. */
export type StateOf<D> = D extends AnyDefinition ? D["state"] : D;
export type ActionsOf<D> = D extends AnyDefinition ? D["actions"] : never;
export type QueriesOf<D> = D extends AnyDefinition & { readonly queries: infer Q } ? Q : unknown;

/** A validated definition with its defaults, without the user's types. */
export interface Program {
  readonly state: object;
  readonly shape: Shape;
  readonly actions: ReadonlyMap<string, Actions<object>[string]>;
  readonly queries: ReadonlyMap<string, Queries<object>[string]>;
  readonly hasEvents: boolean;
  readonly keyRetentionMs: number;
  readonly version: number;
  readonly migrate: ((state: object, fromVersion: number) => unknown) | undefined;
  readonly setUpTimers:
    | ((timers: TimerSetup, state: object, fromVersion: number) => unknown)
    | undefined;
}

export const DEFINITION_RULES: OptionRules<Definition<object, Actions<object>> & EventsOption> = {
  state: required(is.anything),
  actions: required(is.object("an object of functions")),
  queries: is.anything,
  events: is.anything,
  version: is.integer({ min: 1 }),
  migrate: is.function,
  keyRetentionMs: is.integer({ min: 1 }),
  setUpTimers: is.function,
};

/** For functions that need only the type of a definition, so that a program can spread one anyway. */
export const UNUSED_DEFINITION_RULES: Readonly<Record<string, Rule>> = Object.fromEntries(
  Object.keys(DEFINITION_RULES).map((key) => [key, is.anything]),
);

/** @throws {ReplicationError} `invalid-option`, `not-storable`. */
export function toProgram<State extends object>(
  definition: Definition<State, Actions<State>> & EventsOption,
): Program {
  const { state, actions, queries = {}, version = 1, migrate, setUpTimers } = definition;
  const copy = copyState(state, "state");
  return {
    actions: functionsByName("actions", actions) as Program["actions"],
    queries: functionsByName("queries", queries) as Program["queries"],
    state: copy,
    shape: shapeOf(copy),
    hasEvents: definition.events !== undefined,
    keyRetentionMs: definition.keyRetentionMs ?? 86_400_000,
    version,
    migrate,
    setUpTimers: setUpTimers as Program["setUpTimers"],
  };
}

function isSynchronous(given: unknown): boolean {
  return (
    typeof given === "function" &&
    !types.isAsyncFunction(given) &&
    !types.isGeneratorFunction(given)
  );
}

function functionsByName(option: string, functions: object): ReadonlyMap<string, unknown> {
  requireThat(
    isObject(functions) && kindOf(functions) === "object",
    `${option} must be a plain object of functions, not an array or a class instance`,
  );
  for (const [name, given] of Object.entries(functions)) {
    validate.argument(`${option}.${name}`, given, is.function);
    requireThat(
      isSynchronous(given),
      `${option}.${name} must be synchronous; do the I/O first and pass its result as an argument`,
    );
  }
  return new Map(Object.entries(functions));
}

/** @throws {ReplicationError} `invalid-option`, `not-storable`. */
export function copyState(state: unknown, name: string): object {
  const copy = new ValueCopier().copy(state, name);
  const kind = isObject(copy) ? kindOf(copy) : undefined;
  requireThat(
    kind !== undefined && kind !== "date" && kind !== "bytes",
    `${name} must be an object, an array, a Map or a Set, not ${describeValue(state)}`,
  );
  return copy as object;
}
