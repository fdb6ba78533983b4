import { outliveErrors } from "../store/outlive-errors.ts";
import type { ClientAdapter, IoredisClient } from "./redis-client.ts";

/** The ioredis methods that only the store's own subscriber needs. */
export interface IoredisSubscriber extends IoredisClient {
  on(event: "error", listener: (error: Error) => void): unknown;
  on(event: "ready", listener: () => void): unknown;
  on(event: "message", listener: (channel: string) => void): unknown;
  duplicate(...overrides: unknown[]): IoredisSubscriber;
  connect(): Promise<unknown>;
  subscribe(channel: string): Promise<unknown>;
  unsubscribe(channel: string): Promise<unknown>;
  disconnect(): void;
}

/** Replaces those options of the application's client that would break a subscriber. */
const IOREDIS_SUBSCRIBER_OPTIONS = {
  lazyConnect: true,
  enableOfflineQueue: true,
  autoResubscribe: true,
  // The check sends INFO, which fails if a SUBSCRIBE has been sent first.
  enableReadyCheck: false,
};

export function adaptIoredis(client: IoredisSubscriber): ClientAdapter {
  return {
    evalSha: (sha, keys, values) => client.evalsha(sha, keys.length, ...keys, ...values),
    eval: (source, keys, values) => client.eval(source, keys.length, ...keys, ...values),
    closedAdvice: () =>
      client.status === "end"
        ? "ioredis was disconnected, or its retryStrategy stopped reconnecting"
        : undefined,
    // A client that is closed while it reconnects never gets the status "end".
    isConnected: () => client.status === "ready",
    createSubscriber: (onMessage) => {
      const subscriber = client.isCluster
        ? client.duplicate([], IOREDIS_SUBSCRIBER_OPTIONS)
        : client.duplicate(IOREDIS_SUBSCRIBER_OPTIONS);
      outliveErrors(subscriber);
      subscriber.on("message", onMessage);
      return {
        onReady: (listener) => void subscriber.on("ready", listener),
        connect: () => subscriber.connect(),
        isClosed: () => subscriber.status === "end",
        subscribe: (channel) => subscriber.subscribe(channel),
        unsubscribe: (channel) => subscriber.unsubscribe(channel),
        destroy: async () => subscriber.disconnect(),
      };
    },
  };
}
