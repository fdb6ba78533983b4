import { type Clock, pause } from "@quorate/runtime";
import type { Transport, Unsubscribe } from "@quorate/transport";
import type { ReconfigurableNode } from "../driver/reconfigurable-log.ts";
import { agreedTime, MAX_LOG_LEAD_MS, MAX_SKEW_MS } from "./agreed-time.ts";
import type { Program } from "./definition.ts";
import type { Replica } from "./replica.ts";
import { TestClock } from "./test-clock.ts";
import { mix } from "./state/digest.ts";
import { TIMER_COMMANDS } from "./timer-control.ts";

interface Parts {
  readonly program: Program;
  readonly log: ReconfigurableNode<Replica>;
  readonly transport: Transport;
  readonly clock: Clock;
  readonly isServing: () => boolean;
  readonly writesFirst: () => boolean;
}

/** A node's code and wall clock. */
interface Profile {
  readonly version: number;
  readonly actions: readonly string[];
  readonly timeMs: number;
  /** Read only by release 0.2.0, which rejects `schedule` while a member does not send it. */
  readonly hasTimers: true;
  /** A hash of the actions' source text. */
  readonly source: number;
  readonly isServing: boolean;
  /** Whether the node, as the leader, writes the checkpoint of every call without delay. */
  readonly writesFirst: boolean;
  /** The longest time that the pending migration has taken on this node. */
  readonly migrationMs: number;
}

interface Peer {
  readonly version: number;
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

/** The code and the clocks of the other running members. */
export class Peers {
  readonly stop: Unsubscribe;
  readonly #parts: Parts;
  /** The members that are running. `#prune` drops those that are silent for `SILENCE_MS`. */
  readonly #peers = new Map<string, Peer>();
  /** By member. Retained while it is silent, because it may return with the same code. */
  readonly #profiles = new Map<string, Profile & { readonly missingActions: readonly string[] }>();
  readonly #source: number;
  readonly #actions: readonly string[];
  #ownMigrationMs = 0;
  #hasResponse = false;
  #nextPollMs = 0;
  /** The value of `#ownOffsetMs` at the last poll. */
  #polledOffsetMs = 0;

  constructor(parts: Parts) {
    this.#parts = parts;
    const { actions } = parts.program;
    this.#actions = [...actions.keys(), ...TIMER_COMMANDS.keys()];
    this.#source = [...actions].flat().reduce<number>(mix, 0);
    this.stop = parts.transport.onRequest(PROTOCOL, (from, request) => {
      this.#record(from, decodeProfile(request));
      return this.#encodeProfile();
    });
  }

  /** Whether another member has responded, or this node needs none. */
  get areKnown(): boolean {
    return this.#hasResponse || this.#isOnlyVoter;
  }

  get isAlone(): boolean {
    return this.#others.length === 0;
  }

  get isAnyServing(): boolean {
    return [...this.#peers.keys()].some((node) => this.#profiles.get(node)?.isServing);
  }

  /** Whether a member has the same version, and actions whose source text differs. */
  get hasOtherSource(): boolean {
    for (const { version, source } of this.#profiles.values()) {
      if (version === this.#parts.program.version && source !== this.#source) return true;
    }
    return false;
  }

  /** The time to allow for the pending migration: twice its longest run on any member. */
  get migrationPauseMs(): number {
    const othersMs = [...this.#profiles.values()].map(({ migrationMs }) => migrationMs);
    return 2 * Math.max(this.#pendingMigrationMs, ...othersMs);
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
    if (this.#parts.clock instanceof TestClock) return false;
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

  /** Whether `leader` writes checkpoints without delay, so that this node can leave them to it. */
  writesFirst(leader: string | undefined): boolean {
    const profile = leader === undefined ? undefined : this.#profiles.get(leader);
    return profile?.version === this.#parts.program.version && profile.writesFirst;
  }

  anyRunsVersion(version: number): boolean {
    return [...this.#peers.values()].some((peer) => peer.version === version);
  }

  /** The actions whose calls would put another member out of sync. */
  get missingActions(): string[] {
    const names: string[] = [];
    for (const { missingActions } of this.#profiles.values()) names.push(...missingActions);
    return names;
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
    const { program, clock } = this.#parts;
    const present = new Set(profile.actions);
    const isComparable = profile.version === program.version;
    const missingActions = isComparable ? this.#actions.filter((name) => !present.has(name)) : [];
    this.#profiles.set(node, { ...profile, missingActions });
    this.#peers.set(node, { version: profile.version, offset, lastContactMs: clock.now() });
  }

  #prune(): void {
    const members = this.#others;
    for (const node of this.#profiles.keys()) {
      if (!members.includes(node)) this.#profiles.delete(node);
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
    const { clock, log } = this.#parts;
    // All members read this same clock, and their last reports may precede a jump.
    if (clock instanceof TestClock) return ownMs;
    const nowMs = clock.now();
    const othersMs = [...this.#peers.values()].flatMap(({ offset }) => {
      if (!offset) return [];
      const earliestMs = nowMs + offset.minMs;
      return ownMs >= earliestMs && ownMs <= nowMs + offset.maxMs ? ownMs : earliestMs;
    });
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
    const { program, clock } = this.#parts;
    const profile: Profile = {
      version: program.version,
      actions: this.#actions,
      timeMs: clock.wallTime(),
      hasTimers: true,
      source: this.#source,
      isServing: this.#parts.isServing(),
      writesFirst: this.#parts.writesFirst(),
      migrationMs: this.#pendingMigrationMs,
    };
    return Buffer.from(JSON.stringify(profile));
  }
}

function decodeProfile(bytes: Uint8Array): Profile {
  return JSON.parse(Buffer.from(bytes).toString()) as Profile;
}
