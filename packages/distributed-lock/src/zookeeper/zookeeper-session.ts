import type { Clock, Timer } from "@quorate/runtime";
import type { ContenderKey } from "../store/coordination-store.ts";
import { Connection } from "./connection.ts";
import type { ConnectZooKeeper } from "./zookeeper-client.ts";

/**
 * Ratio of the ZooKeeper session timeout to the TTL that the store grants. A renewal reaches the
 * server that the client is connected to, but the leader expires sessions, and learns of the
 * renewal up to half a tick later. A timeout is at least two ticks, so the leader may count from up
 * to a quarter of it earlier. Only three quarters of the timeout are guaranteed.
 */
const TIMEOUT_PER_TTL = 4 / 3;

/** Connect timeout as a fraction of the TTL, so that several servers can be tried within it. */
const CONNECT_TIMEOUT_PER_TTL = 0.2;

/** The node that a successful join created. */
export interface KnownNode {
  readonly path: string;
  readonly token: bigint;
}

/**
 * A lock session, backed by its own ZooKeeper session. The client sends heartbeats for as long as
 * the process runs, so this class closes the session if the locks do not renew it in time.
 */
export class ZooKeeperSession {
  readonly connection: Connection;
  readonly #clock: Clock;
  readonly #nodes = new Map<string, KnownNode>();
  readonly #refused = new Set<string>();
  readonly #uncertain = new Set<string>();
  readonly #inFlight = new Map<string, Promise<void>>();
  #timer: Timer | undefined;

  constructor(connect: ConnectZooKeeper, ttlMs: number, connectTimeoutMs: number, clock: Clock) {
    this.#clock = clock;
    const client = connect(Math.ceil(ttlMs * TIMEOUT_PER_TTL));
    this.connection = new Connection(
      client,
      clock,
      Math.min(connectTimeoutMs, ttlMs * CONNECT_TIMEOUT_PER_TTL),
    );
  }

  /** The granted TTL in milliseconds. Valid after the ensemble's first response. */
  get ttlMs(): number {
    return Math.floor(this.connection.client.getSessionTimeout() / TIMEOUT_PER_TTL);
  }

  /** Restarts the local expiry timer. */
  renewed(): void {
    this.#timer?.cancel();
    if (this.connection.isOver) return;
    this.#timer = this.#clock.setTimer(this.ttlMs, () => this.connection.abandon());
    this.#timer.setKeepsAlive?.(false);
  }

  /** Closes the session locally. The ensemble may not have received the request. */
  async close(): Promise<void> {
    this.#timer?.cancel();
    await this.connection.close();
  }

  /** Marks a place as permanently left, so that later joins return `refused`. */
  refuse(place: ContenderKey): void {
    this.#refused.add(nameOf(place));
  }

  refuses(place: ContenderKey): boolean {
    return this.#refused.has(nameOf(place));
  }

  /** Whether a join got no response, and so may have created a node whose path is unknown. */
  isUncertain(place: ContenderKey): boolean {
    return this.#uncertain.has(nameOf(place));
  }

  setUncertain(place: ContenderKey): void {
    this.#uncertain.add(nameOf(place));
  }

  nodeOf(place: ContenderKey): KnownNode | undefined {
    return this.#nodes.get(nameOf(place));
  }

  setNode(place: ContenderKey, node: KnownNode): void {
    this.#nodes.set(nameOf(place), node);
    this.#uncertain.delete(nameOf(place));
  }

  clearNode(place: ContenderKey): void {
    this.#nodes.delete(nameOf(place));
    this.#uncertain.delete(nameOf(place));
  }

  /** The nodes that this session created and has not removed. */
  get nodes(): readonly KnownNode[] {
    return [...this.#nodes.values()];
  }

  /** Serializes the operations on one place, including those whose caller has timed out. */
  async inOrder<T>(place: ContenderKey, operate: () => Promise<T>): Promise<T> {
    const name = nameOf(place);
    const before = this.#inFlight.get(name);
    const operation = (async () => {
      await before;
      return operate();
    })();
    const settled = operation.then(
      () => {},
      () => {},
    );
    this.#inFlight.set(name, settled);
    try {
      return await operation;
    } finally {
      if (this.#inFlight.get(name) === settled) this.#inFlight.delete(name);
    }
  }
}

function nameOf({ queue, id }: ContenderKey): string {
  return `${queue}\0${id}`;
}
