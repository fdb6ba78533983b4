import type { ReplicatedLog } from "@quorate/replication";
import { startTicking } from "@quorate/replication/internal";
import { type Clock, pause, type Random, type Timer } from "@quorate/runtime";
import type { Transport } from "@quorate/transport";
import type { KeeperMachine } from "../core/keeper-machine.ts";
import type { KeeperState, Session } from "../core/state.ts";
import {
  formatSession,
  type KeeperClient,
  SessionAddresses,
  type SessionExpiry,
} from "./clients.ts";
import { type ClientSocket, Connection } from "./connection.ts";
import { SessionTimeouts, TICK_MS } from "./session-timeouts.ts";
import { Watches } from "./watches.ts";
import { WriteQueue } from "./write-queue.ts";

/** A renewal is repeated after this long. The earlier one still counts if it is confirmed later. */
const RENEW_AGAIN_MS = 1_000;

export interface ServerSettings {
  readonly minSessionTimeoutMs: number;
  readonly maxSessionTimeoutMs: number;
  readonly containerIntervalMs: number;
  readonly maxRequestBytes: number;
  readonly onClientError: (error: Error, client?: KeeperClient) => void;
  readonly onSessionExpired: (expiry: SessionExpiry) => void;
}

export interface ServerEnvironment {
  readonly clock: Clock;
  readonly random: Random;
  /** Returns unpredictable bytes. */
  secret(length: number): Buffer;
}

/** The gauges and counters of a keeper node. */
export interface ServerMetrics {
  /** Client connections of this node, their watches, and their requests since the start. */
  readonly connections: number;
  readonly watches: number;
  readonly requests: number;
  /** Requests that have been read and wait for the log. */
  readonly outstandingRequests: number;
  /** Results since the start, without pings, and the time from reading a request to its result. */
  readonly responses: number;
  readonly totalLatencyMs: number;
  readonly minLatencyMs: number;
  readonly maxLatencyMs: number;
  /** Sessions that this node has expired as the leader, since the start. */
  readonly expiredSessions: number;
  /** The state of the whole ensemble, as far as this node has applied the log. */
  readonly sessions: number;
  readonly znodes: number;
  readonly ephemerals: number;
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
  readonly addresses: SessionAddresses = new SessionAddresses();
  requests = 0;
  /** False while the node waits for a restore. It then answers only four-letter commands. */
  acceptsSessions = true;
  readonly #counters = {
    responses: 0,
    totalLatencyMs: 0,
    minLatencyMs: 0,
    maxLatencyMs: 0,
    expiredSessions: 0,
  };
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
      onEvents: (events, zxid) => events.forEach((event) => this.watches.fire(event, zxid)),
      onResult: (connection, result) => this.#connections.get(connection)?.complete(result),
      onDetach: (connection) => this.#connections.get(connection)?.close(),
      onEnd: (id, session, ephemerals, isExpired) => {
        const address = this.addresses.take(id, session);
        if (isExpired) this.#reportExpiry(id, session, ephemerals, address);
      },
      onBatch: (origin) => void (origin === transport.nodeId && this.writes.wake()),
      onReplace: () => {
        this.#closeAll();
        this.addresses.retain(this.state.sessions);
        this.writes.wake();
      },
    };
  }

  get state(): KeeperState {
    return this.log.machine.state;
  }

  /** False while a restore is expected or unfinished, whichever node runs it. */
  get isRestored(): boolean {
    return this.acceptsSessions && this.state.restore.isFinished;
  }

  /** The caller passes the socket's bytes, drains and end to the connection. */
  accept(socket: ClientSocket, address?: string): Connection {
    const connection = new Connection(this, socket, address);
    this.#connections.set(connection.id, connection);
    return connection;
  }

  /** Called by a connection when it closes. */
  release(connection: Connection, cause: Error | undefined): void {
    this.#connections.delete(connection.id);
    this.#toRenew.delete(connection);
    this.watches.removeAll(connection);
    // The listener must not run, or throw, in the middle of a log entry.
    if (cause) queueMicrotask(() => this.settings.onClientError(cause, connection.client));
  }

  countResponse(readAtMs: number): void {
    const counters = this.#counters;
    const latencyMs = this.env.clock.now() - readAtMs;
    if (counters.responses++ === 0 || latencyMs < counters.minLatencyMs)
      counters.minLatencyMs = latencyMs;
    counters.maxLatencyMs = Math.max(counters.maxLatencyMs, latencyMs);
    counters.totalLatencyMs += latencyMs;
  }

  /** Renews a connection's session. One request to the leader is in flight, for all connections. */
  renew(connection: Connection): void {
    this.#toRenew.add(connection);
    if (!this.#isRenewing) void this.#renewAll();
  }

  metrics(): ServerMetrics {
    const { sessions, tree, zxid } = this.state;
    let outstandingRequests = 0;
    for (const each of this.#connections.values()) outstandingRequests += each.outstandingRequests;
    let ephemerals = 0;
    for (const id of sessions.keys()) ephemerals += tree.ownedBy(id).size;
    return {
      connections: this.#connections.size,
      watches: this.watches.count,
      requests: this.requests,
      outstandingRequests,
      ...this.#counters,
      sessions: sessions.size,
      znodes: tree.nodes.size,
      ephemerals,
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

  /**
   * Reports an expiry only on the leader that decided it, and on the client's last node, which
   * alone knows `address`. A node that replays its log after a restart is neither.
   */
  #reportExpiry(
    id: number,
    { timeoutMs }: Session,
    ephemerals: readonly string[],
    address: string | undefined,
  ): void {
    if (this.#timeouts.isExpiring(id)) this.#counters.expiredSessions++;
    else if (address === undefined) return;
    const expiry = { session: formatSession(id), address, timeoutMs, ephemerals };
    queueMicrotask(() => this.settings.onSessionExpired(expiry));
  }

  async #renewAll(): Promise<void> {
    this.#isRenewing = true;
    await Promise.resolve(); // The caller may be in the middle of a log entry.
    while (this.#toRenew.size > 0) {
      const connections = [...this.#toRenew];
      const renewal = this.#renewTogether(connections);
      const overdue = pause(this.env.clock, RENEW_AGAIN_MS, [], renewal);
      // After a failure, each connection asks again in its next tick, until it gives up.
      if (await Promise.race([renewal, overdue])) continue;
      for (const connection of connections) this.#toRenew.delete(connection);
      break;
    }
    this.#isRenewing = false;
  }

  /** Returns whether the leader has responded. */
  async #renewTogether(connections: readonly Connection[]): Promise<boolean> {
    const requestedAtMs = this.env.clock.now();
    const ended = await this.#timeouts.renew(connections.map(({ session }) => session)).then(
      (ids) => new Set(ids),
      () => undefined,
    );
    if (!ended) return false;
    for (const connection of connections) {
      this.#toRenew.delete(connection);
      if (ended.has(connection.session)) connection.close();
      else connection.renewed(requestedAtMs);
    }
    return true;
  }

  #closeAll(): void {
    for (const connection of this.#connections.values()) connection.close();
  }
}
