import type { ReplicatedLog } from "@quorate/replication";
import { startTicking } from "@quorate/replication/driver";
import type { Clock, Random, Timer } from "@quorate/runtime";
import type { Transport } from "@quorate/transport";
import type { KeeperMachine } from "../core/keeper-machine.ts";
import type { KeeperState } from "../core/state.ts";
import { type ClientSocket, Connection } from "./connection.ts";
import { SessionTimeouts, TICK_MS } from "./session-timeouts.ts";
import { Watches } from "./watches.ts";
import { WriteQueue } from "./write-queue.ts";

export interface ServerSettings {
  readonly minSessionTimeoutMs: number;
  readonly maxSessionTimeoutMs: number;
  readonly containerIntervalMs: number;
  readonly onClientError: (error: Error) => void;
}

export interface ServerEnvironment {
  readonly clock: Clock;
  readonly random: Random;
  /** Returns unpredictable bytes. */
  secret(length: number): Buffer;
}

/** The gauges of a keeper node, and one counter. */
export interface ServerMetrics {
  /** Client connections of this node, their watches, and their requests since the start. */
  readonly connections: number;
  readonly watches: number;
  readonly requests: number;
  /** The state of the whole ensemble, as far as this node has applied the log. */
  readonly sessions: number;
  readonly znodes: number;
  readonly zxid: number;
  /** The approximate memory of the znodes. Writes fail at 2 GiB. */
  readonly treeBytes: number;
}

/** Connects one node's clients with its log. It opens no socket, so it runs in the simulator. */
export class KeeperServer {
  readonly log: ReplicatedLog<KeeperMachine>;
  readonly settings: ServerSettings;
  readonly env: ServerEnvironment;
  readonly writes: WriteQueue;
  readonly watches: Watches = new Watches();
  requests = 0;
  readonly #connections = new Map<number, Connection>();
  readonly #timeouts: SessionTimeouts;
  readonly #ticker: Timer;
  readonly #toRenew = new Set<Connection>();
  #isRenewing = false;

  /** Call this before the log starts. */
  constructor(
    log: ReplicatedLog<KeeperMachine>,
    transport: Transport,
    settings: ServerSettings,
    env: ServerEnvironment,
  ) {
    this.log = log;
    this.settings = settings;
    this.env = env;
    this.writes = new WriteQueue(log, transport.nodeId, env);
    this.#timeouts = new SessionTimeouts({ ...settings, log, transport, clock: env.clock });
    this.#ticker = startTicking(env.clock, TICK_MS, (_, nowMs) => {
      for (const connection of this.#connections.values()) connection.tick(nowMs);
    });
    log.machine.observer = {
      onEvents: (events) => events.forEach((event) => this.watches.fire(event)),
      onResult: (connection, result) => this.#connections.get(connection)?.complete(result),
      onDetach: (connection) => this.#connections.get(connection)?.close(),
      onBatch: (origin) => void (origin === transport.nodeId && this.writes.wake()),
      onReplace: () => {
        this.#closeAll();
        this.writes.wake();
      },
    };
  }

  get state(): KeeperState {
    return this.log.machine.state;
  }

  /** The caller passes the socket's bytes, drains and end to the connection. */
  accept(socket: ClientSocket): Connection {
    const connection = new Connection(this, socket);
    this.#connections.set(connection.id, connection);
    return connection;
  }

  /** Called by a connection when it closes. */
  release(connection: Connection, cause: Error | undefined): void {
    this.#connections.delete(connection.id);
    this.#toRenew.delete(connection);
    this.watches.removeAll(connection);
    // The listener must not run, or throw, in the middle of a log entry.
    if (cause) queueMicrotask(() => this.settings.onClientError(cause));
  }

  /** Renews a connection's session. One request to the leader is in flight, for all connections. */
  renew(connection: Connection): void {
    this.#toRenew.add(connection);
    if (!this.#isRenewing) void this.#renewAll();
  }

  metrics(): ServerMetrics {
    const { sessions, tree, zxid } = this.state;
    return {
      connections: this.#connections.size,
      watches: this.watches.count,
      requests: this.requests,
      sessions: sessions.size,
      znodes: tree.nodes.size,
      zxid,
      treeBytes: tree.bytes,
    };
  }

  stop(): void {
    this.#ticker.cancel();
    this.#timeouts.stop();
    this.writes.stop();
    this.#closeAll();
  }

  async #renewAll(): Promise<void> {
    this.#isRenewing = true;
    await Promise.resolve(); // The caller may be in the middle of a log entry.
    while (this.#toRenew.size > 0) {
      const connections = [...this.#toRenew];
      const requestedAtMs = this.env.clock.now();
      const ended = await this.#timeouts.renew(connections.map(({ session }) => session)).then(
        (ids) => new Set(ids),
        () => undefined,
      );
      for (const connection of connections) this.#toRenew.delete(connection);
      // After a failure, each connection asks again in its next tick, until it gives up.
      if (!ended) break;
      for (const connection of connections) {
        if (ended.has(connection.session)) connection.close();
        else connection.renewed(requestedAtMs);
      }
    }
    this.#isRenewing = false;
  }

  #closeAll(): void {
    for (const connection of this.#connections.values()) connection.close();
  }
}
