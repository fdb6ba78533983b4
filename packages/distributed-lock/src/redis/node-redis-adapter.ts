import { outliveErrors } from "../store/outlive-errors.ts";
import { hasMethods } from "../store/wrong-client.ts";
import type {
  ClientAdapter,
  RedisClient,
  RedisSentinelClient,
  RedisSubscriber,
  SubscriberAdapter,
} from "./redis-client.ts";

type NodeRedisClient = RedisClient | RedisSentinelClient;

/** Members that are not in the public `RedisSubscriber`, because the store works without them. */
interface SubscriberExtras {
  on?(event: "ready" | "error", listener: () => void): unknown;
  /** The name of `destroy` in node-redis 4. */
  disconnect?(): unknown;
}

export function adaptNodeRedis(client: NodeRedisClient): ClientAdapter {
  return {
    evalSha: (sha, keys, values) => client.evalSha(sha, { keys, arguments: values }),
    eval: (source, keys, values) => client.eval(source, { keys, arguments: values }),
    closedAdvice: () =>
      client.isOpen === false
        ? "call connect() on a node-redis client before using the locks, and close it last"
        : undefined,
    isConnected: () => client.isOpen !== false,
    createSubscriber: (onMessage) =>
      hasMethods(client, ["duplicate"])
        ? ownSubscriber((client as RedisClient).duplicate(), onMessage)
        : sentinelSubscriber(client as RedisSentinelClient, onMessage),
  };
}

function ownSubscriber(
  subscriber: RedisSubscriber,
  onMessage: (channel: string) => void,
): SubscriberAdapter {
  outliveErrors(subscriber);
  const extras = subscriber as SubscriberExtras;
  const { subscribe, unsubscribe } = channelListeners(subscriber, onMessage);
  return {
    onReady: (listener) => void extras.on?.("ready", listener),
    connect: () => subscriber.connect(),
    isClosed: () => subscriber.isOpen === false,
    subscribe,
    unsubscribe,
    destroy: async () =>
      hasMethods(subscriber, ["destroy"]) ? subscriber.destroy() : extras.disconnect?.(),
  };
}

/**
 * The Sentinel client of node-redis 5 cannot be duplicated. It opens a separate connection for
 * subscriptions itself, and closes that connection after the last unsubscribe.
 */
function sentinelSubscriber(
  client: RedisSentinelClient,
  onMessage: (channel: string) => void,
): SubscriberAdapter {
  const { subscribe, unsubscribe, unsubscribeAll } = channelListeners(client, onMessage);
  return {
    onReady: () => {},
    connect: async () => {},
    isClosed: () => client.isOpen === false,
    subscribe,
    unsubscribe,
    // Unsubscribing on a closed client would open a new connection.
    destroy: async () => client.isOpen !== false && unsubscribeAll(),
  };
}

/** Tracks one listener for each channel, because node-redis needs it again to unsubscribe. */
function channelListeners(
  subscriber: Pick<RedisSubscriber, "subscribe" | "unsubscribe">,
  onMessage: (channel: string) => void,
) {
  const listeners = new Map<string, () => void>();
  const subscribe = (channel: string): Promise<unknown> => {
    const listener = (): void => onMessage(channel);
    listeners.set(channel, listener);
    return subscriber.subscribe(channel, listener);
  };
  const unsubscribe = async (channel: string): Promise<void> => {
    const listener = listeners.get(channel);
    listeners.delete(channel);
    if (listener) await subscriber.unsubscribe(channel, listener);
  };
  const unsubscribeAll = (): Promise<unknown> =>
    Promise.all([...listeners.keys()].map(unsubscribe));
  return { subscribe, unsubscribe, unsubscribeAll };
}
