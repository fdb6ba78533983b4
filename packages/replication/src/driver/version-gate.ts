/**
 * Keeps a command out of the log until every member can apply it. Members exchange their versions
 * outside the log. Once all know a version, the leader records it in the replicated state, and from
 * then on no member is asked again.
 */
import { type Clock, pause, type Timer } from "@quorate/runtime";
import type { Transport } from "@quorate/transport";
import { memberViewOf } from "../identity/cluster-gate.ts";
import type { ReplicatedLog } from "../replicated-log.ts";
import { ReplicationError } from "../replication-error.ts";
import type { CommandVersions } from "./command-versions.ts";

/** The part of the replicated state that stores the agreed version. */
export interface VersionRecord {
  /** The highest version that this node's state has recorded, or 0. */
  agreed(): number;
  /** Whether the state is unused, or was first used by a node that knows this node's version. */
  isNew(): boolean;
  /** Proposes a command that records `version`. It must have no other effect. */
  propose(version: number): Promise<unknown>;
}

interface Parts {
  readonly log: ReplicatedLog;
  readonly transport: Transport;
  readonly clock: Clock;
  readonly versions: CommandVersions;
  /** The protocol on which members exchange their versions, as one byte. */
  readonly protocol: string;
  /**
   * Without a record, the versions after `BASE_VERSION` stay unusable, and members are first asked
   * by `refresh`. With one, they are asked as soon as there is a leader.
   */
  readonly record?: VersionRecord;
}

/** Commands up to this version were used without an agreement, so a silent member must know them. */
const BASE_VERSION = 2;
const REQUEST_TIMEOUT_MS = 2_000;
/** How long `refresh` waits for a member. A later response still counts. */
const RESPONSE_WAIT_MS = 400;
const RETRY_INTERVAL_MS = 500;
/** This long after the start, a new cluster assumes that its silent members run the same code. */
const NEW_CLUSTER_WAIT_MS = 1_000;

/** Decides which commands a node may propose. */
export class VersionGate {
  readonly #parts: Parts;
  readonly #startedAtMs: number;
  readonly #subscriptions: (() => void)[];
  /** The last version that each member was found to know. */
  readonly #found = new Map<string, number>();
  /** The members that did not respond to their last request. */
  readonly #unreachable = new Set<string>();
  readonly #asking = new Map<string, Promise<void>>();
  /** Calls of `refresh` that follow a leader change and have not finished. */
  #pendingChecks = 0;
  #hasAsked = false;
  /** The last result of `record.isNew()`. If true, silent members count as running this version. */
  #isNewCluster = false;
  #isStopped = false;
  #retry: Timer | undefined;

  /** @throws {TransportError} `already-handled`. */
  constructor(parts: Parts) {
    const { log, transport, clock, protocol, versions, record } = parts;
    this.#parts = parts;
    this.#startedAtMs = clock.now();
    this.#subscriptions = [
      transport.onRequest(protocol, (from, [version]) => {
        if (version && this.#peers().includes(from)) this.#found.set(from, version);
        return Uint8Array.of(versions.known);
      }),
    ];
    if (record) this.#subscriptions.push(log.onLeader((leader) => this.#onLeader(leader)));
  }

  /** The highest version that this node may propose now. */
  get usable(): number {
    const { log, versions, record } = this.#parts;
    const agreed = record?.agreed() ?? 0;
    if (agreed >= versions.known) return versions.known;
    // Only the leader is certain to know every member.
    const limit = record && log.status().role === "leader" ? Infinity : BASE_VERSION;
    const ofPeers = this.#peers().map((peer) => this.#versionOf(peer));
    return Math.max(agreed, Math.min(versions.known, limit, ...ofPeers));
  }

  /** The members that have reported a version below `version`, and still respond. */
  membersBelow(version: number): string[] {
    const running = this.#peers().filter((peer) => !this.#unreachable.has(peer));
    return running.filter((peer) => (this.#found.get(peer) ?? version) < version);
  }

  /** Returns why `command` must not be proposed now, or undefined if it may be. */
  obstacleTo(command: string): string | undefined {
    const needed = this.#parts.versions.introduced.get(command);
    if (needed === undefined || needed <= (this.#parts.record?.agreed() ?? 0)) return undefined;
    // After a leader change, a member is not assumed silent until it has had time to respond.
    const isUnsure = this.#pendingChecks > 0 && this.#peers().some((it) => !this.#found.has(it));
    if (needed <= this.usable && !isUnsure) return undefined;
    const remedy = this.#remedy(needed) ?? "the nodes are still comparing their versions";
    return `${command} cannot be used until every node knows it: ${remedy}`;
  }

  /** Names the commands that cannot be used, and the members that prevent it. */
  explain(): string[] {
    if (!this.#hasAsked) return [];
    const { usable } = this;
    const blocked = [...this.#parts.versions.introduced].filter(([, needed]) => needed > usable);
    const remedy = this.#remedy(Math.max(0, ...blocked.map(([, needed]) => needed)));
    if (remedy === undefined) return [];
    const names = blocked.map(([name]) => name).join(", ");
    return [`these commands cannot be used until every node knows them: ${names}; ${remedy}`];
  }

  /** Asks the members for their versions, and repeats that until this node's version is usable. */
  async refresh(): Promise<void> {
    const peers = this.#peers();
    for (const member of this.#found.keys())
      if (!peers.includes(member)) this.#found.delete(member);
    await Promise.all(peers.map((peer) => this.#ask(peer)));
    this.#hasAsked = true;
    void this.#settle();
  }

  stop(): void {
    this.#isStopped = true;
    this.#retry?.cancel();
    for (const unsubscribe of this.#subscriptions.splice(0)) unsubscribe();
  }

  #onLeader(leader: string | undefined): void {
    if (leader === undefined || this.#isSettled()) return;
    this.#pendingChecks++;
    void this.refresh().finally(() => this.#pendingChecks--);
  }

  #isSettled(): boolean {
    const { versions, record } = this.#parts;
    return (record?.agreed() ?? this.usable) >= versions.known;
  }

  async #settle(): Promise<void> {
    const { log, clock, record } = this.#parts;
    try {
      if (record && !this.#isStopped && log.status().role === "leader") await this.#agree(record);
    } catch (error) {
      if (!(error instanceof ReplicationError)) throw error;
    }
    this.#retry?.cancel();
    if (this.#isStopped || log.status().role === "stopped" || this.#isSettled()) return;
    this.#retry = clock.setTimer(RETRY_INTERVAL_MS, () => {
      if (!this.#isSettled()) void this.refresh();
    });
  }

  async #agree(record: VersionRecord): Promise<void> {
    const { log, clock } = this.#parts;
    const hasSilent = this.#peers().some((peer) => !this.#found.has(peer));
    if (hasSilent && clock.now() >= this.#startedAtMs + NEW_CLUSTER_WAIT_MS)
      this.#isNewCluster = (await log.read(() => record.isNew())).value;
    const { usable } = this;
    if (usable > Math.max(record.agreed(), BASE_VERSION)) await record.propose(usable);
  }

  #ask(peer: string): Promise<void> {
    let asking = this.#asking.get(peer);
    if (asking) return asking;
    const found = this.#findVersion(peer).then((version) => {
      this.#asking.delete(peer);
      if (!version) return void this.#unreachable.add(peer);
      this.#found.set(peer, version);
      this.#unreachable.delete(peer);
    });
    asking = pause(this.#parts.clock, RESPONSE_WAIT_MS, [], found);
    this.#asking.set(peer, asking);
    return asking;
  }

  /** Resolves to undefined if the member is unreachable, or is not running this state machine. */
  async #findVersion(peer: string): Promise<number | undefined> {
    const { transport, protocol, versions } = this.#parts;
    const options = { timeoutMs: REQUEST_TIMEOUT_MS };
    try {
      return (await transport.request(peer, protocol, Uint8Array.of(versions.known), options))[0];
    } catch {
      return undefined;
    }
  }

  #peers(): string[] {
    const status = this.#parts.log.status();
    return memberViewOf(status).members.filter((member) => member !== status.nodeId);
  }

  #versionOf(peer: string): number {
    const { versions } = this.#parts;
    return this.#found.get(peer) ?? (this.#isNewCluster ? versions.known : BASE_VERSION);
  }

  /** Says what to do about the members that may not know `version`, if there are any. */
  #remedy(version: number): string | undefined {
    const behind = this.#peers().filter((peer) => this.#versionOf(peer) < version);
    const older = behind.filter((peer) => this.#found.has(peer));
    const silent = behind.filter((peer) => !this.#found.has(peer));
    const steps = [
      older.length > 0 && `upgrade ${older.join(", ")}`,
      silent.length > 0 && `start or remove ${silent.join(", ")}, whose version is unknown`,
    ];
    return steps.filter(Boolean).join("; ") || undefined;
  }
}
