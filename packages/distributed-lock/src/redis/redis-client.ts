import { messageOf } from "@quorate/runtime/options/internal";
import type { ErrorEmitter } from "../store/outlive-errors.ts";

/**
 * The methods that the store uses of a node-redis client (npm `redis`). The results of
 * `createClient()`, `createCluster()` and, since version 6, `createSentinel()` have them.
 */
export interface RedisClient extends ErrorEmitter {
  evalSha(sha: string, options: RedisScriptArguments): Promise<unknown>;
  eval(script: string, options: RedisScriptArguments): Promise<unknown>;
  /** Returns a new, unconnected client with the same options. */
  duplicate(): RedisSubscriber;
  /** `false` before `connect()` is called and after the client is closed. */
  readonly isOpen?: boolean;
}

/** The result of `createSentinel()` in node-redis 5, which has no `duplicate` method. */
export interface RedisSentinelClient
  extends Omit<RedisClient, "duplicate">, Pick<RedisSubscriber, "subscribe" | "unsubscribe"> {
  getMasterNode(): unknown;
}

/** A node-redis client that the store uses only for subscriptions. */
export interface RedisSubscriber extends ErrorEmitter {
  connect(): Promise<unknown>;
  subscribe(channel: string, listener: () => void): Promise<unknown>;
  unsubscribe(channel: string, listener: () => void): Promise<unknown>;
  destroy(): void;
  /** `false` once the client has stopped reconnecting. */
  readonly isOpen?: boolean;
}

/** The `KEYS` and `ARGV` of a script, in the form that node-redis takes. */
export interface RedisScriptArguments {
  keys: string[];
  arguments: string[];
}

/** The methods that the store uses of an ioredis client, either a `Redis` or a `Cluster`. */
export interface IoredisClient extends ErrorEmitter {
  readonly status: string;
  readonly isCluster: boolean;
  evalsha(sha: string, keyCount: number, ...keysAndArguments: string[]): Promise<unknown>;
  eval(script: string, keyCount: number, ...keysAndArguments: string[]): Promise<unknown>;
  /** Returns a new client with the same options. */
  duplicate(): unknown;
}

/** The store's view of a client, which is the same for every library. */
export interface ClientAdapter {
  evalSha(sha: string, keys: string[], values: string[]): Promise<unknown>;
  eval(source: string, keys: string[], values: string[]): Promise<unknown>;
  /** Explains how to open the client if it is closed and will not reconnect on its own. */
  closedAdvice(): string | undefined;
  /** `false` once the application has closed the client, and possibly while it reconnects. */
  isConnected(): boolean;
  /** Creates an unconnected subscriber that calls `onMessage` for every message. */
  createSubscriber(onMessage: (channel: string) => void): SubscriberAdapter;
}

/** A connection that is used only for subscriptions. Its `error` events are ignored. */
export interface SubscriberAdapter {
  /** Calls `listener` after every successful connect or reconnect. */
  onReady(listener: () => void): void;
  connect(): Promise<unknown>;
  /** Whether the connection is closed and will not reconnect. Valid once `connect` has resolved. */
  isClosed(): boolean;
  subscribe(channel: string): Promise<unknown>;
  unsubscribe(channel: string): Promise<unknown>;
  /** Closes the connection without waiting for replies. May reject if it is already closed. */
  destroy(): Promise<unknown>;
}

/**
 * Matches errors that a retry cannot fix. Redis starts every error with a code, including errors
 * from scripts. Codes that are not listed, such as `LOADING`, `BUSY`, `TRYAGAIN`
 * and `CLUSTERDOWN`, are temporary. `MOVED` means that a standalone client is connected to a
 * cluster. "Can't execute" and "subscriber mode" mean that the client has subscriptions.
 */
const PERMANENT_ERROR =
  /^(NOPERM|NOAUTH|WRONGPASS|NOPROTO|WRONGTYPE|MOVED|CROSSSLOT|ERR unknown command|ERR Can't execute|(ERR |NOPERM )?(ACL failure|The user executing the script can't)|The client is closed|Connection in subscriber mode)/;

/** Returns whether the server rejects writes: as a replica, or with its memory or disk full. */
export function isReadOnly(error: unknown): boolean {
  return /^(READONLY|OOM|MISCONF)/.test(messageOf(error));
}

export function isRefusal(error: unknown): boolean {
  return PERMANENT_ERROR.test(messageOf(error));
}
