import { type ReplicatedLog, ReplicationError } from "@quorate/replication";
import { VersionGate } from "@quorate/replication/internal";
import type { Clock, Timer } from "@quorate/runtime";
import { unsupportedRelease } from "@quorate/runtime/internal";
import { outsideTraces } from "@quorate/runtime/tracing/internal";
import type { Transport } from "@quorate/transport";
import {
  COMMAND_VERSIONS,
  encodeSettingsEntry,
  LOCKS_VERSION,
  SETTINGS_VERSION,
} from "./command-versions.ts";
import type { KvStateMachine } from "./kv-state-machine.ts";

/** `unsupported`: a member runs 0.2.0. `failed`: the log was unavailable, so retry. */
type Recording = "recorded" | "unsupported" | "failed";

/**
 * Records a node's options in the log, once per store: as soon as every member has reported its
 * version, or else before the first write of a client. That also migrates the data of 0.2.0.
 */
export class SettingsRecorder {
  readonly #versions: VersionGate;
  readonly #log: ReplicatedLog<KvStateMachine>;
  readonly #unsubscribe: () => void;
  #recording: Promise<Recording> | undefined;

  /** @throws {TransportError} `already-handled`. */
  constructor(
    log: ReplicatedLog<KvStateMachine> & { takeSnapshot?(): Promise<void> },
    parts: { readonly transport: Transport; readonly clock: Clock; readonly protocol: string },
  ) {
    const { machine } = log;
    this.#log = log;
    this.#versions = new VersionGate({
      ...parts,
      log,
      versions: COMMAND_VERSIONS,
      record: {
        agreed: () => {
          if (machine.settings.enforcesLocks) return LOCKS_VERSION;
          return machine.hasRecordedSettings ? SETTINGS_VERSION : 0;
        },
        isNew: () => machine.isUnused,
        propose: async (version) =>
          version >= LOCKS_VERSION && log.propose(encodeSettingsEntry(machine.settings)),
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

  async #record(timeoutMs: number): Promise<Recording> {
    const { machine } = this.#log;
    await this.#versions.refresh();
    try {
      // A node that is still replaying its log would not see an earlier record.
      await this.#log.read(() => {}, { timeoutMs });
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
