import type { ReplicatedLog } from "@quorate/replication";
import { startTicking } from "@quorate/replication/internal";
import type { Clock } from "@quorate/runtime";
import type { Transport } from "@quorate/transport";
import { encodeEntry } from "../core/entries.ts";
import type { KeeperMachine } from "../core/keeper-machine.ts";
import { CONTAINER } from "../core/tree.ts";
import { isEmptyContainer } from "../core/writes.ts";
import { KeeperError } from "../keeper-error.ts";
import { Reader, Writer } from "../protocol/jute.ts";

export const TICK_MS = 100;
const PROTOCOL = "quorate/keeper/1/renew";
/** A renewal can wait behind large writes. Later ones are sent in the meantime. */
const RENEW_TIMEOUT_MS = 5_000;
/** A cleanup entry takes no more containers once their paths have this total size. */
const CLEANUP_BYTES = 256 * 1_024;
/**
 * Maximum sessions per cleanup entry. Each is a transaction, so this bounds the time to apply it.
 */
const MAX_EXPIRIES = 1_000;

interface Parts {
  readonly log: ReplicatedLog<KeeperMachine>;
  readonly transport: Transport;
  readonly clock: Clock;
  readonly containerIntervalMs: number;
}

/**
 * Renews sessions on the leader, which also expires them and deletes empty containers. Only the
 * leader measures timeouts, in small ticks and from the start of its term, so neither an election
 * nor a stalled leader expires a session.
 */
export class SessionTimeouts {
  readonly #parts: Parts;
  readonly #subscriptions: (() => void)[];
  /** The time of each session's last renewal in this term, on the clock of the ticks. */
  #renewedAtMs = new Map<number, number>();
  /** The sessions whose expiry may be in the log. They are never renewed. */
  #expiring = new Set<number>();
  #nowMs = 0;
  #containersDueMs = 0;
  #isCleaning = false;

  constructor(parts: Parts) {
    const { log, transport, clock } = parts;
    this.#parts = parts;
    const ticker = startTicking(clock, TICK_MS, (elapsedMs) => this.#tick(elapsedMs));
    this.#subscriptions = [
      () => ticker.cancel(),
      log.onLeader(() => {
        this.#renewedAtMs = new Map();
        this.#expiring = new Set();
      }),
      transport.onRequest(PROTOCOL, async (_, request) =>
        encodeIds(await this.#renewAsLeader(decodeIds(request))),
      ),
    ];
  }

  /**
   * Resolves with those of the sessions that have ended. The others last for their whole timeout
   * from the time of the call, and this node's state is current as of that time.
   *
   * @throws If that cannot be confirmed.
   */
  async renew(sessions: readonly number[]): Promise<readonly number[]> {
    const { log, transport } = this.#parts;
    const { leader, role } = log.status();
    if (role === "leader") return this.#renewAsLeader(sessions);
    if (leader === undefined) throw new KeeperError("unavailable", "no leader is known");
    const options = { timeoutMs: RENEW_TIMEOUT_MS };
    const [response] = await Promise.all([
      transport.request(leader, PROTOCOL, encodeIds(sessions), options),
      log.read(() => {}, options),
    ]);
    return decodeIds(response);
  }

  /** Whether this node, as the leader, has decided to expire a session. */
  isExpiring(session: number): boolean {
    return this.#expiring.has(session);
  }

  stop(): void {
    for (const unsubscribe of this.#subscriptions) unsubscribe();
  }

  async #renewAsLeader(sessions: readonly number[]): Promise<number[]> {
    const { log } = this.#parts;
    const renewedAtMs = this.#renewedAtMs;
    const wasLeader = log.status().role === "leader";
    // `#nowMs` is the time of the last tick. Rounding up keeps the session from expiring early.
    if (wasLeader) for (const id of sessions) renewedAtMs.set(id, this.#nowMs + TICK_MS);
    // The read confirms the leadership, and applies the expiries of earlier leaders.
    if (wasLeader) await log.read(() => {}, { timeoutMs: RENEW_TIMEOUT_MS });
    // A change of leader replaces the map, and so discards these renewals.
    if (!wasLeader || renewedAtMs !== this.#renewedAtMs)
      throw new KeeperError("unavailable", "this node is not the leader");
    return sessions.filter((id) => this.#expiring.has(id) || !log.machine.state.sessions.has(id));
  }

  #tick(elapsedMs: number): void {
    const { log } = this.#parts;
    this.#nowMs += elapsedMs;
    if (log.status().role !== "leader") return;
    const { sessions } = log.machine.state;
    for (const ids of [this.#renewedAtMs, this.#expiring])
      for (const id of ids.keys()) if (!sessions.has(id)) ids.delete(id);
    for (const [id, { timeoutMs }] of sessions) {
      const renewedAtMs = this.#renewedAtMs.get(id);
      if (renewedAtMs === undefined) this.#renewedAtMs.set(id, this.#nowMs);
      else if (this.#nowMs - renewedAtMs >= timeoutMs) this.#expiring.add(id);
    }
    if (!this.#isCleaning) void this.#cleanUp();
  }

  /** After a failed proposal, a later tick finds the same work again. */
  async #cleanUp(): Promise<void> {
    const sessions = [...this.#expiring].slice(0, MAX_EXPIRIES);
    const containers = this.#dueContainers();
    if (sessions.length === 0 && containers.length === 0) return;
    this.#isCleaning = true;
    // Never forwarded: another leader may have renewed these sessions.
    await this.#parts.log.propose(encodeEntry({ kind: "cleanup", sessions, containers }));
    this.#isCleaning = false;
  }

  #dueContainers(): string[] {
    if (this.#nowMs < this.#containersDueMs) return [];
    const { tree } = this.#parts.log.machine.state;
    const paths: string[] = [];
    let bytes = 0;
    for (const path of tree.ownedBy(CONTAINER)) {
      if (!isEmptyContainer(tree, path)) continue;
      paths.push(path);
      if ((bytes += path.length) >= CLEANUP_BYTES) return paths;
    }
    this.#containersDueMs = this.#nowMs + this.#parts.containerIntervalMs;
    return paths;
  }
}

function encodeIds(ids: readonly number[]): Buffer {
  const output = new Writer();
  return output.list(ids, (id) => output.long(id)).take();
}

function decodeIds(bytes: Uint8Array): number[] {
  const input = new Reader(bytes);
  return input.list(() => input.long());
}
