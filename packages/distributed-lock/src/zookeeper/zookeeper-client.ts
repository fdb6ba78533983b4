import type { ConnectionManager } from "./patch-client.ts";

/**
 * The part of a `node-zookeeper-client` client that the store needs. Callbacks are called in the
 * order of the requests.
 */
export interface ZooKeeperClient {
  connect(): void;
  close(): void;
  getSessionTimeout(): number;
  on(event: "connected" | "disconnected" | "expired", listener: () => void): unknown;
  create(path: string, data: Buffer, mode: number, done: Callback<[path: string]>): void;
  remove(path: string, version: number, done: Callback<[]>): void;
  getData(
    path: string,
    watcher: () => void,
    done: Callback<[data: Buffer | undefined, stat: ZooKeeperStat]>,
  ): void;
  getChildren(path: string, done: Callback<[children: string[]]>): void;
  getChildren(path: string, watcher: () => void, done: Callback<[children: string[]]>): void;
  transaction(): ZooKeeperTransaction;
  /**
   * The client's internals. The store uses them to work around bugs and to drop a connection,
   * because the client waits forever for a server that hangs or that discards requests during
   * startup.
   */
  readonly connectionManager?: ConnectionManager;
}

/** Creates a client with this session timeout, in milliseconds, without connecting it. */
export type ConnectZooKeeper = (sessionTimeoutMs: number) => ZooKeeperClient;

/** Builder for an atomic `multi` request. */
export interface ZooKeeperTransaction {
  check(path: string, version?: number): ZooKeeperTransaction;
  /** Needed only for `locks.once`. */
  setData?(path: string, data: Buffer, version?: number): ZooKeeperTransaction;
  commit(done: Callback<[results: unknown]>): void;
}

/** `error` is null on success, and otherwise has ZooKeeper's numeric `code`. */
type Callback<R extends unknown[]> = (error: unknown, ...results: R) => void;

/** The part of a node's metadata that the store needs. */
export interface ZooKeeperStat {
  /** ID of the transaction that created the node, as 8 big-endian bytes. */
  readonly czxid: Buffer;
}

// Constants of the ZooKeeper protocol.
export const PERSISTENT = 0;
export const EPHEMERAL_SEQUENTIAL = 3;
export const ANY_VERSION = -1;
const UNIMPLEMENTED = -6;
const BAD_ARGUMENTS = -8;
const NO_NODE = -101;
const NO_AUTH = -102;
const NODE_EXISTS = -110;
const SESSION_EXPIRED = -112;
const INVALID_ACL = -114;
const AUTH_FAILED = -115;

/**
 * Errors that a retry cannot fix. The store creates its own missing nodes, so an unhandled
 * `NO_NODE` means that the chroot does not exist.
 */
const REFUSALS: readonly unknown[] = [
  UNIMPLEMENTED,
  BAD_ARGUMENTS,
  NO_NODE,
  NO_AUTH,
  INVALID_ACL,
  AUTH_FAILED,
];

export function isRefusal(error: unknown): boolean {
  return REFUSALS.includes(codeOf(error));
}

export function isNoNode(error: unknown): boolean {
  return codeOf(error) === NO_NODE;
}

export function isNodeExists(error: unknown): boolean {
  return codeOf(error) === NODE_EXISTS;
}

export function isSessionExpired(error: unknown): boolean {
  return codeOf(error) === SESSION_EXPIRED;
}

function codeOf(error: unknown): unknown {
  return (error as { readonly code?: unknown } | undefined)?.code;
}
