import type { TimerContext } from "../definition.ts";

/** The part of a definition that turns on topics. */
export interface EventsOption<Event = unknown> {
  /**
   * Declares the type of the events that actions pass to `this.emit`, as in `events: {} as ChatEvent`,
   * and gives nodes and clients `subscribe`. The value is not used.
   */
  readonly events?: Event;
}

/** The value of `this` in an action of a definition that has `events`. */
export interface EventContext<Event> extends TimerContext {
  /**
   * Sends a copy of `event` to the subscribers of `topic`, unless the action throws.
   *
   * @throws {ReplicationError} `invalid-option`, `not-storable`; `too-large` if the topic exceeds 200
   * bytes, or the events of this call exceed about 4 MiB.
   */
  emit(topic: string, event: Event): void;
}

/** The value of `this` in an action. `Event` is `never` for a definition without `events`. */
export type ContextOf<Event> = [Event] extends [never] ? TimerContext : EventContext<Event>;

/** What a subscription's listener gets. `Result` is the result of its query. */
export type TopicUpdate<Event, Result = undefined> =
  /** The events of one batch of calls share their log index. */
  | { readonly kind: "event"; readonly index: number; readonly event: Event }
  /** The events up to `index` are unknown. `result` includes exactly those. */
  | { readonly kind: "gap"; readonly index: number; readonly result: Result }
  /** The query threw, or the cluster can never serve the subscription. It has ended. */
  | { readonly kind: "error"; readonly error: unknown };

/** Options for `subscribe`. */
export interface SubscribeOptions {
  /**
   * Called with the reason once every node has failed to serve the subscription, and again when one
   * does. The events that were missed, or a gap, follow the second call.
   */
  readonly onConnection?:
    | ((status: { readonly isConnected: boolean; readonly reason: string | undefined }) => void)
    | undefined;
}

type ArgumentsOf<Query> = Query extends (state: never, ...args: infer Args) => unknown
  ? [] extends Args
    ? { readonly args?: Readonly<Args> | undefined }
    : { readonly args: Readonly<Args> }
  : never;
type ResultOf<Query> = Query extends (...args: never) => infer Result ? Result : never;

/** The part of a node or a client that exists if the definition has `events`. `Q` is its queries. */
export interface Topics<Event, Q = object> {
  /**
   * Calls `listener` with each event of `topic`, once and in order. The first update is a gap, and
   * another follows whenever events are unknown. Each gap has the result of `query` at its index, so
   * that result and the following events add up to the current one. Returns a function that
   * unsubscribes. A client's process stays alive until then.
   *
   * @throws {ReplicationError} `invalid-option`, `not-storable`, `too-large`, `stopped`;
   * `overloaded` at 100,000 subscriptions or 50,000 topics.
   */
  subscribe<Name extends keyof Q & string>(
    topic: string,
    listener: (update: TopicUpdate<Event, ResultOf<Q[NoInfer<Name>]>>) => void,
    options: SubscribeOptions & { readonly query: Name } & ArgumentsOf<Q[NoInfer<Name>]>,
  ): () => void;
  /** Same, without a query. */
  subscribe(
    topic: string,
    listener: (update: TopicUpdate<Event>) => void,
    options?: SubscribeOptions,
  ): () => void;
}

/** Adds nothing to the type of a node or a client whose definition has no `events`. */
export type TopicsOf<Event, Q> = [Event] extends [never] ? unknown : Topics<Event, Q>;
