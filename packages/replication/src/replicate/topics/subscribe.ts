import { requireThat } from "../../driver/node-options.ts";
import type { TopicFeed } from "./topic-feed.ts";
import type { TopicSubscribeOptions, TopicUpdate } from "./topics.ts";

/** The key is a node's or a client's `actions`, so that a shallow copy of it works too. */
export const SUBSCRIBERS: WeakMap<object, TopicFeed["subscribe"]> = new WeakMap();

/** `defineState` records the type of the events among the queries, whose type every caller has. */
interface QueriesWithEvents {
  readonly "~events": { readonly typeOfEvents: unknown };
}

type ResultOf<Query> = Query extends (...args: never) => Promise<infer Result> ? Result : undefined;
type ArgumentsOf<Query> = Query extends (...args: infer Args) => unknown ? Readonly<Args> : never;
type QueryOf<Queries, Name> = Name extends keyof Queries ? Queries[Name] : undefined;
type RequiredArguments<Args> = [Args] extends [never]
  ? unknown
  : readonly [] extends Args
    ? unknown
    : { readonly args: unknown };

/**
 * Calls `listener` with each event of `topic`, once and in order. The first update is a gap, and
 * another follows whenever events are unknown. Each gap has the result of `query` at its index, so
 * that result and the following events add up to the current one. Returns a function that
 * unsubscribes. A client's process stays alive until then.
 *
 * @param source A node or a client whose definition comes from `defineState`, and has `events`.
 * @throws {ReplicationError} `invalid-option`, `not-storable`, `too-large`, `stopped`;
 * `overloaded` at 100,000 subscriptions or 50,000 topics.
 */
export function subscribe<
  Queries extends QueriesWithEvents,
  Name extends Exclude<keyof Queries & string, "~events"> | undefined = undefined,
>(
  source: { readonly actions: object; readonly queries: Queries },
  topic: string,
  listener: (
    update: NoInfer<
      TopicUpdate<Queries["~events"]["typeOfEvents"], ResultOf<QueryOf<Queries, Name>>>
    >,
  ) => void,
  options?: TopicSubscribeOptions<Name, NoInfer<ArgumentsOf<QueryOf<Queries, Name>>>> &
    NoInfer<RequiredArguments<ArgumentsOf<QueryOf<Queries, Name>>>>,
): () => void {
  const add = SUBSCRIBERS.get(source?.actions);
  requireThat(
    add !== undefined,
    "subscribe() needs a client without withSignal(), or a node whose definition has events",
  );
  return add!(topic, listener as (update: object) => void, options as TopicSubscribeOptions);
}
