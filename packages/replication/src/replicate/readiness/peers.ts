import { type Clock, pause } from "@quorate/runtime";
import { unsupportedRelease } from "@quorate/runtime/internal";
import type { Transport, Unsubscribe } from "@quorate/transport";
import type { ReconfigurableNode } from "../../driver/reconfigurable-log.ts";
import type { Program } from "../definition/definition.ts";
import type { Replica } from "../replica/replica.ts";

interface Parts {
  readonly program: Program;
  readonly log: ReconfigurableNode<Replica>;
  readonly transport: Transport;
  readonly clock: Clock;
  /** Whether all members read this same clock, as in a test cluster. */
  readonly isClockShared: boolean;
  readonly backupProfile: () => BackupProfile;
  readonly ownQuotaBytes: () => number;
}

/** A node's options for backups. */
export interface BackupProfile {
  /** Whether it has `backups`. */
  readonly writes?: boolean;
  /** Whether it has `restoreFrom`, or `backups` in its place. */
  readonly restores?: boolean;
  /** Same as in `FirstRestore`. */
  readonly isDefault?: boolean | undefined;
  /** Same as in `FirstRestore`. */
  readonly newest?: string | null | undefined;
  /** Same as in `FirstRestore`. */
  readonly reach?: string | undefined;
  /** Whether it stores a history, which the other members can read. */
  readonly keepsHistory?: true | undefined;
}

/** A node's code and wall clock. */
interface Profile {
  readonly version: number;
  readonly timeMs: number;
  /** Absent on release 0.2.0, which is refused. */
  readonly logsWrites?: true | undefined;
  /** Absent on release 0.3.0, which has no idempotency keys. */
  readonly storesKeys?: true | undefined;
  /** Whether the node has replayed a log of calls, and may have the wrong state. */
  readonly hasDoubt: boolean;
  /** The longest time that the pending migration has taken on this node. */
  readonly migrationMs: number;
  /** Absent on release 0.3.0. */
  readonly quotaBytes?: number;
  readonly backups?: BackupProfile | undefined;
}

interface Peer extends Pick<Profile, "version" | "logsWrites" | "hasDoubt" | "backups"> {
  readonly lastContactMs: number;
  /** Bounds on the peer's wall clock minus this node's monotonic clock. */
  readonly offset: { readonly minMs: number; readonly maxMs: number } | undefined;
}

/** Both directions carry the sender's `Profile` as JSON. */
const PROTOCOL = "quorate.replicate/version";
const POLL_INTERVAL_MS = 1_000;
/** Maximum wait for a poll. Later responses still count. */
const POLL_WAIT_MS = 250;
/** A member that is silent for this long is considered down. */
const SILENCE_MS = 5_000;
/** A clock that is further from the others than this is reported and not used. */
const MAX_SKEW_MS = 1_000;
/** Slow responses cannot explain a larger gap between the time in the log and a clock. */
const MAX_LOG_LEAD_MS = 15_000;

/** The code and the clocks of the other running members. */
export class Peers {
  readonly stop: Unsubscribe;
  /** The quota of each member. Retained while it is silent, because it must be able to return. */
  readonly quotas: Map<string, number> = new Map();
  readonly #parts: Parts;
  /** The members that are running. `#prune` drops those that are silent for `SILENCE_MS`. */
  readonly #peers = new Map<string, Peer>();
  /** The `migrationMs` of each member. Retained while it is silent, as it is during a migration. */
  readonly #migrationMs = new Map<string, number>();
  /** The `storesKeys` of each member. Retained while it is silent, as it is during its upgrade. */
  readonly #storesKeys = new Map<string, boolean>();
  /** The last contact with each member. Retained while it is silent. */
  readonly #contactMs = new Map<string, number>();
  readonly #startedMs: number;
  #ownMigrationMs = 0;
  #hasResponse = false;
  #nextPollMs = 0;
  /** The value of `#ownOffsetMs` at the last poll. */
  #polledOffsetMs = 0;

  constructor(parts: Parts) {
    this.#parts = parts;
    this.#startedMs = parts.clock.now();
    this.stop = parts.transport.onRequest(PROTOCOL, (from, request) => {
      this.#record(from, decodeProfile(request));
      return this.#encodeProfile();
    });
  }

  /** Whether another member has responded, or this node needs none. */
  get areKnown(): boolean {
    return this.#hasResponse || this.#isOnlyVoter;
  }

  /** The refusal of the running members whose release is too old, if there are any. */
  get refusal(): string | undefined {
    const nodes = [...this.#peers]
      .filter(([, { logsWrites }]) => !logsWrites)
      .map(([node]) => node);
    return nodes.map(unsupportedRelease).join("; ") || undefined;
  }

  /** Why calls with an idempotency key are rejected: their entries would stop a member of 0.3.0. */
  get keyRefusal(): string | undefined {
    if (this.#parts.log.machine.keys.size > 0) return undefined;
    const old = this.#others.find((node) => this.#storesKeys.get(node) === false);
    return (
      old &&
      `the action was not applied, because the member ${old} runs release 0.3.0 of Quorate, which has no idempotency keys; upgrade or remove it`
    );
  }

  /** Whether `keyRefusal` may still miss a running member, because this node has just started. */
  get areReleasesUnknown(): boolean {
    const { log, clock } = this.#parts;
    if (log.machine.keys.size > 0 || clock.now() - this.#startedMs > SILENCE_MS) return false;
    return this.#others.some((node) => !this.#storesKeys.has(node));
  }

  /** Whether the leader is known to run a release after 0.3.0. */
  get isLeaderUpgraded(): boolean {
    const { leader, nodeId } = this.#parts.log.status();
    return leader === nodeId || this.#storesKeys.get(leader!) === true;
  }

  get silent(): string[] {
    return this.#others.filter((node) => !this.#peers.has(node));
  }

  /** Returns a member whose last contact, or else this node's start, lies between these times. */
  silentBetween(fromMs: number, untilMs: number): string | undefined {
    return this.#others.find((node) => {
      const contactMs = this.#contactMs.get(node);
      return (contactMs ?? this.#startedMs) > fromMs && (contactMs ?? -Infinity) < untilMs;
    });
  }

  /**
   * Whether no running member can convert its state without an operator. A member that has not
   * responded yet gets `SILENCE_MS` from this node's start.
   */
  get doAllDoubt(): boolean {
    const isEarly = this.#parts.clock.now() - this.#startedMs <= SILENCE_MS;
    if (isEarly && this.silent.length > 0) return false;
    return [...this.#peers.values()].every(({ hasDoubt }) => hasDoubt);
  }

  /** The time to allow for the pending migration: twice its longest run on any member. */
  get migrationPauseMs(): number {
    return 2 * Math.max(this.#pendingMigrationMs, ...this.#migrationMs.values());
  }

  get #pendingMigrationMs(): number {
    const { log, program } = this.#parts;
    return log.machine.version < program.version ? this.#ownMigrationMs : 0;
  }

  migrationTook(durationMs: number): void {
    this.#ownMigrationMs = Math.max(this.#ownMigrationMs, durationMs);
  }

  get isMajorityUpgraded(): boolean {
    const { log, program } = this.#parts;
    const { voters, nodeId } = log.status();
    const upgraded = voters.filter(
      (node) => node === nodeId || (this.#peers.get(node)?.version ?? 0) >= program.version,
    );
    return upgraded.length > voters.length / 2;
  }

  /** Whether every member is running and has reported its clock. */
  get areAllClocksKnown(): boolean {
    return this.#others.every((node) => this.#peers.get(node)?.offset);
  }

  /**
   * Whether the wall clock has jumped against the monotonic clock since the last poll. If so, poll
   * before using `timeMs`: the peers' offsets may be outdated too, as after a suspension.
   */
  get hasOwnClockJumped(): boolean {
    if (this.#parts.isClockShared) return false;
    return Math.abs(this.#ownOffsetMs - this.#polledOffsetMs) > MAX_SKEW_MS / 2;
  }

  /** The time for a call that is made now. */
  get timeMs(): number {
    return Math.floor(this.#agreedTime(this.#parts.clock.wallTime()));
  }

  /** How far this node's clock is ahead of the others, or 0 if it is close enough. */
  get clockSkewMs(): number {
    const ownMs = this.#parts.clock.wallTime();
    return this.hasOwnClockJumped ? 0 : Math.round(ownMs - this.#agreedTime(ownMs));
  }

  /** How far the time in the log is ahead of the clocks, or 0 if it is close enough. */
  get logLeadMs(): number {
    const leadMs = this.#parts.log.machine.timeMs - this.timeMs;
    return leadMs > MAX_LOG_LEAD_MS && !this.hasOwnClockJumped ? leadMs : 0;
  }

  /** Describes a wrong clock on this node, and a wrong time in the log. */
  explain(): string[] {
    const { clockSkewMs, logLeadMs } = this;
    const lines: string[] = [];
    if (clockSkewMs !== 0) {
      const skew = `${Math.abs(clockSkewMs)} ms ${clockSkewMs > 0 ? "ahead of" : "behind"}`;
      lines.push(
        `this node's clock is ${skew} the other members, so its calls use their time; check the clocks`,
      );
    }
    if (logLeadMs !== 0) {
      lines.push(
        `this.now is ${logLeadMs} ms ahead of the clock and stands still; if the clock is right, ` +
          "call repair() while all members are running to set this.now back",
      );
    }
    return lines;
  }

  get backupProfiles(): [member: string, profile: BackupProfile][] {
    return [...this.#peers].map(([node, { backups = {} }]) => [node, backups]);
  }

  /** Whether another running member restores backups, so that this one must not start empty. */
  get anyAwaitsBackup(): boolean {
    return this.backupProfiles.some(([, { restores }]) => restores);
  }

  anyRunsVersion(version: number): boolean {
    return [...this.#peers.values()].some((peer) => peer.version === version);
  }

  pollIfDue(): void {
    if (this.#parts.clock.now() >= this.#nextPollMs) void this.poll();
  }

  /** Exchanges profiles with all members. */
  async poll(): Promise<void> {
    const { clock } = this.#parts;
    const offsetMs = this.#ownOffsetMs;
    this.#nextPollMs = clock.now() + POLL_INTERVAL_MS;
    await pause(
      clock,
      POLL_WAIT_MS,
      [],
      Promise.allSettled(this.#others.map((node) => this.#query(node))),
    );
    this.#polledOffsetMs = offsetMs;
    if (this.#isOnlyVoter) this.#prune();
  }

  async #query(node: string): Promise<void> {
    const { transport, clock } = this.#parts;
    const sentMs = clock.now();
    const options = { timeoutMs: SILENCE_MS };
    const profile = decodeProfile(
      await transport.request(node, PROTOCOL, this.#encodeProfile(), options),
    );
    // After a pause of this process, the response says too little about the clock.
    if (clock.now() - sentMs > SILENCE_MS) return this.#record(node, profile);
    const { timeMs } = profile;
    const offset = { minMs: timeMs - clock.now(), maxMs: timeMs - sentMs };
    this.#hasResponse = true;
    this.#record(node, profile, offset);
    // Only after a response, so that a node that is cut off does not fall back on its own clock.
    this.#prune();
  }

  #record(node: string, profile: Profile, offset = this.#peers.get(node)?.offset): void {
    if (!this.#others.includes(node)) return;
    const { version, logsWrites, hasDoubt, migrationMs, backups } = profile;
    const lastContactMs = this.#parts.clock.now();
    this.#migrationMs.set(node, migrationMs);
    this.#contactMs.set(node, lastContactMs);
    this.#storesKeys.set(node, profile.storesKeys === true);
    this.quotas.set(node, profile.quotaBytes ?? Infinity);
    this.#peers.set(node, { version, logsWrites, hasDoubt, backups, offset, lastContactMs });
  }

  #prune(): void {
    const members = this.#others;
    for (const node of this.#migrationMs.keys()) {
      if (members.includes(node)) continue;
      this.#migrationMs.delete(node);
      this.#storesKeys.delete(node);
      this.quotas.delete(node);
      this.#contactMs.delete(node);
    }
    for (const [node, { lastContactMs }] of this.#peers) {
      if (this.#parts.clock.now() - lastContactMs > SILENCE_MS) this.#peers.delete(node);
    }
  }

  /**
   * Returns `ownMs`, unless it is far from the median of all clocks. A peer's clock is known only
   * within a round trip, so it counts as equal to `ownMs` if it may be.
   */
  #agreedTime(ownMs: number): number {
    const { clock, log, isClockShared } = this.#parts;
    // The last reports of the members may precede a jump of the shared clock.
    if (isClockShared) return ownMs;
    const nowMs = clock.now();
    const othersMs: number[] = [];
    for (const { offset } of this.#peers.values()) {
      if (!offset) continue;
      const earliestMs = nowMs + offset.minMs;
      othersMs.push(ownMs >= earliestMs && ownMs <= nowMs + offset.maxMs ? ownMs : earliestMs);
    }
    if (othersMs.every((otherMs) => Math.abs(ownMs - otherMs) <= MAX_SKEW_MS)) return ownMs;
    return agreedTime(ownMs, othersMs, log.machine.timeMs);
  }

  get #ownOffsetMs(): number {
    return this.#parts.clock.wallTime() - this.#parts.clock.now();
  }

  get #others(): string[] {
    const { nodeId, voters, learners } = this.#parts.log.status();
    return [...voters, ...learners].filter((node) => node !== nodeId);
  }

  get #isOnlyVoter(): boolean {
    const { nodeId, voters } = this.#parts.log.status();
    return voters.length === 1 && voters[0] === nodeId;
  }

  #encodeProfile(): Uint8Array {
    const { program, log, clock } = this.#parts;
    const profile: Profile = {
      version: program.version,
      timeMs: clock.wallTime(),
      logsWrites: true,
      storesKeys: true,
      hasDoubt: log.machine.doubt !== undefined,
      migrationMs: this.#pendingMigrationMs,
      quotaBytes: this.#parts.ownQuotaBytes(),
      backups: this.#parts.backupProfile(),
    };
    return Buffer.from(JSON.stringify(profile));
  }
}

function decodeProfile(bytes: Uint8Array): Profile {
  return JSON.parse(Buffer.from(bytes).toString()) as Profile;
}

/**
 * Chooses the time for a call: this node's own, unless that is far from the median of all clocks.
 *
 * Of two medians the earlier one counts, because a time that is too late cannot be taken back. The
 * exception is a clock that is behind `logMs`, the latest time in the log.
 */
function agreedTime(ownMs: number, othersMs: readonly number[], logMs: number): number {
  const sorted = [ownMs, ...othersMs].sort((a, b) => a - b);
  const earlier = sorted[Math.floor((sorted.length - 1) / 2)]!;
  const later = sorted[Math.floor(sorted.length / 2)]!;
  const median = earlier < logMs - MAX_LOG_LEAD_MS ? later : earlier;
  return Math.abs(ownMs - median) <= MAX_SKEW_MS ? ownMs : median;
}
