import { type Clock, type FileSystem, pause } from "@quorate/runtime";
import { emitFailure } from "@quorate/runtime/internal";
import { UNFINISHED } from "@quorate/runtime/objects/internal";
import { is, messageOf, required, type Rule } from "@quorate/runtime/options/internal";
import type { ReplicatedLog } from "../../replicated-log.ts";
import type { Peers } from "../readiness/peers.ts";
import type { Readiness } from "../readiness/readiness.ts";
import type { Reads } from "../readiness/reads.ts";
import type { FrozenReplica, Replica } from "../replica/replica.ts";
import { verifyBackup, writeBackup } from "./backup-file.ts";
import { type BackupName, digest, formatName, parseNames } from "./backup-names.ts";
import type { BackupStore } from "./backup-store.ts";

/** Where and how often a cluster writes backups. */
export interface BackupOptions {
  /**
   * A directory, or `s3://BUCKET/PREFIX`. A bucket needs the package
   * `@aws-sdk/client-s3`, and is configured by the `AWS_` environment variables. Each cluster needs
   * its own location.
   */
  readonly to: string;
  /** Time between two backups, in milliseconds. An unchanged state is skipped. @default 3_600_000 */
  readonly intervalMs?: number | undefined;
  /** Number of backups to retain. An older one is deleted once a new one is verified. @default 24 */
  readonly keep?: number | undefined;
}

/** The scheduled backups of this node. Only the leader writes them. */
export interface BackupMetrics {
  /** Backups that this node has written and verified. */
  readonly backups: number;
  readonly failedBackups: number;
  /**
   * The last time at which this node knew that the newest backup had the current state, in
   * milliseconds since 1970. 0 if there is none.
   */
  readonly backupTimestampMs: number;
}

export const BACKUP_OPTIONS_RULE: Rule = is.options<BackupOptions>({
  to: required(is.nonEmptyString),
  intervalMs: is.integer({ min: 100, max: 2 ** 31 - 1 }),
  keep: is.integer({ min: 1, max: 100_000 }),
});

interface Parts {
  readonly log: ReplicatedLog<Replica>;
  readonly readiness: Readiness;
  readonly reads: Reads;
  readonly peers: Peers;
  readonly store: BackupStore;
  readonly fileSystem: FileSystem;
  readonly clock: Clock;
  /** Aborts when the node begins to stop. */
  readonly signal: AbortSignal;
}

/** Interval at which a node checks whether it has become the leader. */
const POLL_MS = 1_000;
/** Time until a failed backup is retried, unless the interval is shorter. */
const RETRY_MS = 30_000;
/** An attempt that has taken this long is reported. */
const STALL_MS = 600_000;

/**
 * Writes backups while this node is the leader. The names in the store are the only record of the
 * schedule, so it continues through restarts and elections.
 */
export class BackupSchedule {
  readonly #parts: Parts;
  readonly #to: string;
  readonly #intervalMs: number;
  readonly #keep: number;
  readonly #metrics = { backups: 0, failedBackups: 0, backupTimestampMs: 0 };
  #problem: string | undefined;
  /** The start of the attempt in progress. */
  #startedMs: number | undefined;

  constructor({ to, intervalMs = 3_600_000, keep = 24 }: BackupOptions, parts: Parts) {
    this.#parts = parts;
    this.#to = to;
    this.#intervalMs = intervalMs;
    this.#keep = keep;
  }

  metrics(): BackupMetrics {
    return { ...this.#metrics };
  }

  explain(): string[] {
    const { log, peers } = this.#parts;
    const { leader } = log.status();
    if (peers.backupProfiles.some(([member, { writes }]) => member === leader && !writes))
      return [
        `no backups are written, because the leader ${leader} does not have the option backups`,
      ];
    const takenMs = this.#parts.clock.now() - (this.#startedMs ?? Infinity);
    if (takenMs < STALL_MS) return this.#problem === undefined ? [] : [this.#problem];
    return [`the backup to ${this.#to} has not finished after ${Math.round(takenMs / 1_000)} s`];
  }

  /** Runs until the node stops. Never rejects. */
  async run(): Promise<void> {
    const { readiness, clock, signal } = this.#parts;
    let dueMs = 0;
    while (!signal.aborted && !readiness.isStopped) {
      if (!this.#isLeader) {
        dueMs = 0;
        this.#problem = undefined;
      } else if (readiness.isReady && clock.now() >= dueMs) {
        dueMs = await readiness.track(this.#attempt());
      }
      await pause(clock, Math.min(POLL_MS, this.#intervalMs / 4), [signal]);
    }
  }

  get #isLeader(): boolean {
    return this.#parts.log.status().role === "leader";
  }

  /** Resolves to the time of the next attempt. */
  async #attempt(): Promise<number> {
    const { clock, signal } = this.#parts;
    const startedMs = clock.now();
    this.#startedMs = startedMs;
    try {
      const waitMs = await this.#backUpIfDue();
      this.#problem = undefined;
      return startedMs + waitMs;
    } catch (error) {
      if (signal.aborted || !this.#isLeader) return 0;
      const problem = `the backup to ${this.#to} failed: ${messageOf(error)}`;
      if (this.#problem === undefined)
        emitFailure("QUORATE_BACKUP_FAILED", problem, { err: error });
      this.#problem = problem;
      this.#metrics.failedBackups++;
      return clock.now() + Math.min(RETRY_MS, this.#intervalMs);
    } finally {
      this.#startedMs = undefined;
    }
  }

  /** Resolves to the time until the next backup is due. */
  async #backUpIfDue(): Promise<number> {
    const { store, reads, peers, log } = this.#parts;
    // Listing before the read ensures that a higher sequence number never has an older state.
    const names = await store.list();
    const existing = parseNames(names);
    const newest = existing.at(-1);
    const contents = await reads.latest(() => log.machine.freeze());
    try {
      const { timeMs } = peers;
      const identity = this.#identify(contents, newest);
      const cluster = digest(log.status().clusterId ?? "");
      // A restore may have passed over the newest backup, which a second restore must not bring back.
      const own = newest?.cluster === cluster ? newest : undefined;
      if (!identity || identity.change === own?.change) {
        this.#metrics.backupTimestampMs = timeMs;
        return this.#intervalMs;
      }
      // A time in the future comes from a wrong clock, and must not postpone the backup.
      const ageMs = timeMs - (own?.createdAtMs ?? -Infinity);
      if (own && ageMs >= 0 && ageMs < this.#intervalMs) {
        this.#metrics.backupTimestampMs = Math.max(
          this.#metrics.backupTimestampMs,
          own.createdAtMs,
        );
        return this.#intervalMs - ageMs;
      }
      if (!this.#isLeader) return 0;
      const { history, lastChange, change } = identity;
      const sequence = (newest?.sequence ?? 0) + 1;
      const name = formatName({
        sequence,
        createdAtMs: timeMs,
        history: digest(history),
        change,
        cluster,
      });
      await store.put(name, (path) =>
        this.#write(path, { ...contents, history, lastChange }, timeMs),
      );
      this.#metrics.backups++;
      this.#metrics.backupTimestampMs = timeMs;
      await this.#prune(names, digest(history));
      return this.#intervalMs;
    } finally {
      contents.release();
    }
  }

  /** Returns undefined for an unchanged initial state. Throws if the store has other data. */
  #identify(
    contents: FrozenReplica,
    newest: BackupName | undefined,
  ): { history: string; lastChange: string; change: string } | undefined {
    const { log } = this.#parts;
    // A state that was stored before these two were recorded has neither.
    const { history = log.status().clusterId ?? "" } = contents;
    const { lastChange = log.machine.isUsed ? history : undefined } = contents;
    if (newest && newest.history !== digest(history)) {
      throw new Error(
        `its newest backup, ${newest.name}, has other data than this cluster, so nothing is ` +
          "written or deleted. If this cluster has lost its data, stop all nodes, move their " +
          "directories aside, and start them with restoreFrom. Otherwise " +
          "move the backups away, or choose another location",
      );
    }
    return lastChange === undefined
      ? undefined
      : { history, lastChange, change: digest(lastChange) };
  }

  async #write(path: string, contents: FrozenReplica, createdAtMs: number): Promise<void> {
    const { fileSystem, signal } = this.#parts;
    const file = await fileSystem.open(path, { create: "new" });
    try {
      await writeBackup(file, contents, createdAtMs, signal);
    } finally {
      contents.release();
      await file.close();
    }
    await verifyBackup(fileSystem, path);
  }

  /** @param names The contents of the store before the new backup was added. */
  async #prune(names: readonly string[], history: string): Promise<void> {
    const { store } = this.#parts;
    const own = parseNames(names).filter((backup) => backup.history === history);
    const surplus = own.slice(0, Math.max(0, own.length + 1 - this.#keep));
    for (const { name } of surplus) await store.remove(name);
    const unfinished = names.filter((name) => name.endsWith(UNFINISHED));
    for (const { name } of parseNames(unfinished.map((each) => each.slice(0, -UNFINISHED.length))))
      await store.remove(name + UNFINISHED);
  }
}
