import type { ZooKeeperClient } from "./zookeeper-client.ts";

/** Internals of npm `node-zookeeper-client`, which the workarounds for its bugs need. */
export interface ConnectionManager {
  readonly socket?: { destroy(): void; unref?(): void } | undefined;
  xid: number;
  pendingBuffer: Buffer | null;
  readonly pendingQueue: readonly { readonly callback?: (error: unknown) => void }[];
  connect(): void;
  onSocketData(data: Buffer): void;
  onSocketError?(error: unknown): void;
}

const MAX_XID = 2 ** 31 - 1;

/**
 * Works around three bugs in the client, each of which crashes the process with an uncaught
 * exception:
 *
 * - Request IDs overflow 32 bits. Here they wrap around to 1, as in ZooKeeper's own client.
 * - An unknown error code in a response is thrown instead of being passed to the callback.
 * - A partial response from a broken connection is prepended to the next connection's data.
 */
export function patchClient({ connectionManager: manager }: ZooKeeperClient): void {
  if (!manager) return;
  let xid = 1;
  Object.defineProperty(manager, "xid", {
    get: () => xid,
    set: (next: number) => {
      xid = next > MAX_XID ? 1 : next;
    },
  });
  const connect = manager.connect.bind(manager);
  const onSocketData = manager.onSocketData.bind(manager);
  manager.connect = () => {
    manager.pendingBuffer = null;
    connect();
  };
  manager.onSocketData = (data) => {
    const [request] = manager.pendingQueue;
    try {
      onSocketData(data);
    } catch (error) {
      // A request that the client has already dequeued would not fail when the socket closes.
      if (request !== manager.pendingQueue[0]) request?.callback?.(error);
      manager.socket?.destroy(); // The session resumes on the next connection.
    }
  };
}

/** Calls `listener` with each error of the client's sockets, which the client itself discards. */
export function onSocketError(
  { connectionManager: manager }: ZooKeeperClient,
  listener: (error: unknown) => void,
): void {
  if (!manager?.onSocketError) return;
  const original = manager.onSocketError.bind(manager);
  manager.onSocketError = (error) => {
    listener(error);
    original(error);
  };
}
