import type { Clock, Timer } from "@quorate/runtime";
import { StoreError } from "../store/store-error.ts";
import { patchClient } from "./patch-client.ts";
import {
  ANY_VERSION,
  EPHEMERAL_SEQUENTIAL,
  isNodeExists,
  isNoNode,
  PERSISTENT,
  type ZooKeeperClient,
} from "./zookeeper-client.ts";

/** A node's data and creation ID. */
export interface CreatedNode {
  readonly data: Buffer;
  /** ID of the transaction that created the node. These IDs increase across the ensemble. */
  readonly createdBy: bigint;
}

/** A promise-based wrapper for one ZooKeeper session. */
export class Connection {
  readonly client: ZooKeeperClient;
  readonly #clock: Clock;
  readonly #connectTimeoutMs: number;
  #timer: Timer | undefined;
  #isConnected = false;
  #isOver = false;
  #closed: () => void = () => {};

  /** If a server does not accept the session within `connectTimeoutMs`, the next one is tried. */
  constructor(client: ZooKeeperClient, clock: Clock, connectTimeoutMs: number) {
    patchClient(client);
    this.client = client;
    this.#clock = clock;
    this.#connectTimeoutMs = connectTimeoutMs;
    client.on("connected", () => {
      this.#timer?.cancel();
      this.#isConnected = true;
      // The timers of requests, waits and locks keep the process alive; an idle session does not.
      client.connectionManager?.socket?.unref?.();
      if (this.#isOver) client.close();
    });
    client.on("expired", () => {
      this.#timer?.cancel();
      this.#isOver = true;
    });
    client.on("disconnected", () => {
      this.#isConnected = false;
      if (!this.#isOver) this.#startConnectTimer();
      this.#closed();
    });
    client.connect();
    this.#startConnectTimer();
  }

  /** Whether the session was closed locally or has expired. */
  get isOver(): boolean {
    return this.#isOver;
  }

  /**
   * Closes the session, and resolves when the connection has closed. The client throws if it is
   * closed while disconnected. In that state this method resolves immediately, and the session is
   * closed on reconnection or expires.
   */
  async close(): Promise<void> {
    if (this.#isOver) return;
    this.#isOver = true;
    this.#timer?.cancel();
    const closed = new Promise<void>((resolve) => (this.#closed = resolve));
    if (!this.#isConnected) return;
    this.client.close();
    await closed;
  }

  /** Drops the connection, for example after a timeout. The session resumes on the next server. */
  reconnect(): void {
    this.client.connectionManager?.socket?.destroy();
  }

  /** Closes the session without waiting. */
  abandon(): void {
    void this.close();
  }

  /**
   * Sends a write that changes nothing, so that later reads on this connection see all earlier
   * commits. Unlike `sync`, a write needs the agreement of a quorum.
   */
  async barrier(path: string): Promise<void> {
    await new Promise<void>((resolve, reject) => {
      const transaction = this.client.transaction().check(path, ANY_VERSION);
      transaction.commit((error) => settle(error, resolve, reject));
    });
  }

  /** Creates the node and its ancestors, unless they exist. */
  async makePath(path: string): Promise<void> {
    for (let end = path.indexOf("/", 1); end !== -1; end = path.indexOf("/", end + 1)) {
      await this.#createIfMissing(path.slice(0, end));
    }
    await this.#createIfMissing(path);
  }

  /** Creates an ephemeral sequential node, and returns its path including the sequence number. */
  async createEphemeral(path: string, data: Buffer): Promise<string> {
    return new Promise<string>((resolve, reject) => {
      this.client.create(path, data, EPHEMERAL_SEQUENTIAL, (error, created) =>
        settle(error, () => resolve(created), reject),
      );
    });
  }

  /** Removes a node. Succeeds if it does not exist. */
  async remove(path: string): Promise<void> {
    await new Promise<void>((resolve, reject) => {
      this.client.remove(path, ANY_VERSION, (error) =>
        settle(isNoNode(error) ? null : error, resolve, reject),
      );
    });
  }

  /**
   * Reads a node, or returns `undefined` if it does not exist. `watcher` is called once, when an
   * existing node is changed or removed.
   */
  async node(path: string, watcher?: () => void): Promise<CreatedNode | undefined> {
    return new Promise<CreatedNode | undefined>((resolve, reject) => {
      // The client ignores a watcher that is not a function.
      this.client.getData(path, watcher as () => void, (error, data, stat) => {
        if (isNoNode(error)) resolve(undefined);
        else if (error) reject(error);
        else resolve({ data: data ?? Buffer.alloc(0), createdBy: stat.czxid.readBigInt64BE() });
      });
    });
  }

  /**
   * Lists a node's children, or none if it does not exist. `watcher` is called once, at the next
   * change.
   */
  async children(path: string, watcher?: () => void): Promise<readonly string[]> {
    return new Promise<readonly string[]>((resolve, reject) => {
      this.client.getChildren(path, watcher as () => void, (error, children) => {
        if (isNoNode(error)) resolve([]);
        else settle(error, () => resolve(children), reject);
      });
    });
  }

  /** Atomically checks that `guardPath` exists and writes `path`. False if either is missing. */
  async setDataIfExists(guardPath: string, path: string, data: Buffer): Promise<boolean> {
    const guarded = this.client.transaction().check(guardPath, ANY_VERSION);
    const transaction = guarded.setData?.(path, data, ANY_VERSION);
    if (!transaction) {
      throw new StoreError("unsupported", "locks.once needs a client with transaction().setData");
    }
    return new Promise<boolean>((resolve, reject) => {
      transaction.commit((error) => {
        if (isNoNode(error)) resolve(false);
        else settle(error, () => resolve(true), reject);
      });
    });
  }

  #startConnectTimer(): void {
    this.#timer = this.#clock.setTimer(this.#connectTimeoutMs, () => {
      this.reconnect();
      this.#startConnectTimer();
    });
  }

  async #createIfMissing(path: string): Promise<void> {
    await new Promise<void>((resolve, reject) => {
      this.client.create(path, Buffer.alloc(0), PERSISTENT, (error) =>
        settle(isNodeExists(error) ? null : error, resolve, reject),
      );
    });
  }
}

function settle(error: unknown, resolve: () => void, reject: (error: unknown) => void): void {
  if (error) reject(error);
  else resolve();
}
