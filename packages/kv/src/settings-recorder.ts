import { type ReplicatedLog, ReplicationError, type ReplicationStatus } from "@quorate/replication";
import type { MemberStatus } from "@quorate/replication/driver";
import { eraOf, VersionGate } from "@quorate/replication/internal";
import type { Clock, Timer } from "@quorate/runtime";
import { unsupportedRelease } from "@quorate/runtime/internal";
import { outsideTraces } from "@quorate/runtime/tracing/internal";
import type { Transport } from "@quorate/transport";
import { encodeCommand } from "./codec/encode-operation.ts";
import {
  BATCH_VERSION,
  COMMAND_VERSIONS,
  encodeSettingsEntry,
  IDENTITY_VERSION,
  LOCKS_VERSION,
  SETTINGS_VERSION,
} from "./command-versions.ts";
import type { KvStateMachine } from "./kv-state-machine.ts";
import { nextRevision } from "./next-revision.ts";

/** `unsupported`: a member runs 0.2.0. `failed`: the log was unavailable, so retry. */
type Recording = "recorded" | "unsupported" | "failed";

/**
 * Records a node's options in the log, once per store: as soon as every member has reported its
 * version, or else before the first write of a client. That also migrates the data of 0.2.0.
 *
 * After a recovery from a lost majority, it likewise advances the revision before the first write,
 * because the lost nodes may have issued later revisions.
 */
export class SettingsRecorder {
  readonly #versions: VersionGate;
  readonly #log: ReplicatedLog<KvStateMachine>;
  readonly #clock: Clock;
  readonly #unsubscribe: () => void;
  /** Set once this node has led with nothing to record. Its era changes only with a restart. */
  #isComplete = false;
  #recording: Promise<Recording> | undefined;

  /** @throws {TransportError} `already-handled`. */
  constructor(
    log: ReplicatedLog<KvStateMachine> & { takeSnapshot?(): Promise<void> },
    parts: { readonly transport: Transport; readonly clock: Clock; readonly protocol: string },
  ) {
    const { machine } = log;
    this.#log = log;
    this.#clock = parts.clock;
    this.#versions = new VersionGate({
      ...parts,
      log,
      versions: COMMAND_VERSIONS,
      record: {
        agreed: () => {
          if (machine.settings.enforcesLocks)
            return this.#isRecovered() ? LOCKS_VERSION : COMMAND_VERSIONS.known;
          return machine.hasRecordedSettings ? SETTINGS_VERSION : 0;
        },
        isNew: () => machine.isUnused,
        propose: async (version) => {
          if (version >= IDENTITY_VERSION && this.#isRecovered()) await this.#advance();
          if (version >= LOCKS_VERSION && !machine.settings.enforcesLocks)
            await log.propose(encodeSettingsEntry(machine.settings));
        },
      },
    });
    // The commands before the record depend on this node's options. After a snapshot, a restart no
    // longer replays them. The log reports its own failures.
    const snapshot = (): void => void log.takeSnapshot?.().catch(() => {});
    let timer: Timer | undefined;
    const unlisten = machine.listen({
      settingsRecorded: () => {
        // The log must not be called while it applies commands.
        if (!machine.isUnused) timer = parts.clock.setTimer(0, snapshot);
      },
    });
    this.#unsubscribe = () => {
      unlisten();
      timer?.cancel();
    };
  }

  /** Whether a client's write must wait for `record`. */
  get isDue(): boolean {
    if (this.#isComplete) return false;
    if (!this.#log.machine.hasRecordedSettings) return true;
    const isLeader = this.#log.status().role === "leader";
    // If 0.3.0 recovered the store, writes continue while its members may still run that release.
    if (this.#isRecovered()) return !isLeader || this.#versions.usable >= IDENTITY_VERSION;
    this.#isComplete = isLeader;
    return false;
  }

  /** Whether no member reports that it cannot apply a store ID. Silent ones are not waited for. */
  async acceptsStoreId(): Promise<boolean> {
    await this.#versions.refresh();
    return this.#versions.membersBelow(IDENTITY_VERSION).length === 0;
  }

  /** Whether this node leads, and every member has just reported that it can apply a batch. */
  async permitsBatches(): Promise<boolean> {
    // Only a leader that has applied its log is certain to know every member.
    if (this.#log.status().role !== "leader") return false;
    await this.#log.read(() => {});
    await this.#versions.refresh();
    const status: ReplicationStatus & Partial<MemberStatus> = this.#log.status();
    const { role, nodeId, voters, learners = [], followers = {} } = status;
    const reported = [nodeId, ...this.#versions.membersBelow(Infinity)];
    const members = [...voters, ...learners, ...Object.keys(followers)];
    const isComplete = role === "leader" && members.every((member) => reported.includes(member));
    return isComplete && this.acceptsBatch();
  }

  /** Whether no member is known to be too old for a batch. One that was is asked again. */
  acceptsBatch(): boolean {
    if (this.#versions.membersBelow(BATCH_VERSION).length === 0) return true;
    void this.#versions.refresh();
    return false;
  }

  /** Records the settings without waiting for silent members. Concurrent calls share one attempt. */
  record(timeoutMs: number): Promise<Recording> {
    return (this.#recording ??= outsideTraces(() => this.#record(timeoutMs)).finally(() => {
      this.#recording = undefined;
    }));
  }

  /** Names the members that keep the settings from being recorded, and so block all writes. */
  explain(): string[] {
    if (this.#log.machine.hasRecordedSettings) return [];
    return this.#versions
      .membersBelow(LOCKS_VERSION)
      .map((member) => unsupportedRelease(`node "${member}"`));
  }

  stop(): void {
    this.#versions.stop();
    this.#unsubscribe();
  }

  /** Whether the log was recovered, and the revision has not been advanced since. */
  #isRecovered(): boolean {
    return eraOf(this.#log.status().term) > this.#log.machine.era;
  }

  /** Only the leader's clock counts, because the entry has the revision. Returns its success. */
  async #advance(options: { readonly timeoutMs?: number } = {}): Promise<boolean> {
    const log = this.#log;
    // A node that is still replaying its log has neither the last revision nor an earlier record.
    await log.read(() => {}, options);
    if (!this.#isRecovered()) return true;
    const revision = nextRevision(log.machine.revision, this.#clock.wallTime());
    const era = eraOf(log.status().term);
    const entry = encodeCommand({ kind: "advance-revision", revision, era });
    return (await log.propose(entry, options)).kind === "committed";
  }

  async #record(timeoutMs: number): Promise<Recording> {
    const { machine } = this.#log;
    await this.#versions.refresh();
    try {
      // A node that is still replaying its log would not see an earlier record.
      await this.#log.read(() => {}, { timeoutMs });
      const mustAdvance = this.#isRecovered() && this.#versions.usable >= IDENTITY_VERSION;
      if (mustAdvance && !(await this.#advance({ timeoutMs }))) return "failed";
    } catch (error) {
      if (error instanceof ReplicationError) return "failed";
      throw error;
    }
    if (machine.hasRecordedSettings) return "recorded";
    // The entry would stop such a member.
    if (this.#versions.membersBelow(LOCKS_VERSION).length > 0) return "unsupported";
    const { kind } = await this.#log.propose(encodeSettingsEntry(machine.settings), { timeoutMs });
    return kind === "committed" ? "recorded" : "failed";
  }
}
