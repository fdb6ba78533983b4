import { type Clock, type FileSystem, pause } from "@quorate/runtime";
import { emitFailure } from "@quorate/runtime/internal";
import { UNFINISHED } from "@quorate/runtime/objects/internal";
import { is, messageOf, required, type Rule } from "@quorate/runtime/options/internal";
import type { ReplicatedLog } from "../../replicated-log.ts";
import { digest } from "../entries/position.ts";
import type { Peers } from "../readiness/peers.ts";
import type { Readiness } from "../readiness/readiness.ts";
import type { Reads } from "../readiness/reads.ts";
import type { FrozenReplica, Replica } from "../replica/replica.ts";
import { verifyBackup, writeBackup } from "./backup-file.ts";
import { type BackupName, formatName, parseNames } from "./backup-names.ts";
import type { BackupStore } from "./backup-store.ts";
import { CHECK_MS, Claim } from "./claim.ts";
import { readLocation } from "./location.ts";

/** Where and how often a cluster writes backups. */
export interface BackupOptions {
  /**
   * A directory, or `s3://BUCKET/PREFIX`. A bucket needs the package
   * `@aws-sdk/client-s3`, and is configured by the `AWS_` environment variables. Each cluster needs
   * its own location. A new cluster restores the newest state from there, if there is any.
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
  /**
   * Whether the files of a history may be deleted. Undefined unless this node is the leader, and has
   * found its cluster's own backup in the location.
   */
  mayDelete: ((history: string) => boolean) | undefined;
  readonly #parts: Parts;
  readonly #to: string;
  readonly #intervalMs: number;
  readonly #keep: number;
  readonly #claim: Claim;
  readonly #metrics = { backups: 0, failedBackups: 0, backupTimestampMs: 0 };
  #problem: string | undefined;
  /** The start of the attempt in progress. */
  #startedMs: number | undefined;
  /** Whether the last attempt found the initial state. A history needs a backup of the first change. */
  #awaitsChange = false;

  constructor({ to, intervalMs = 3_600_000, keep = 24 }: BackupOptions, parts: Parts) {
    this.#parts = parts;
    this.#to = to;
    this.#intervalMs = intervalMs;
    this.#keep = keep;
    this.#claim = new Claim(to, parts);
  }

  metrics(): BackupMetrics {
    return { ...this.#metrics };
  }

  /** On the leader, the time since the newest backup was last known to be current. Otherwise 0. */
  get lagMs(): number {
    const { backupTimestampMs } = this.#metrics;
    return this.#isLeader && backupTimestampMs
      ? Math.max(0, this.#parts.peers.timeMs - backupTimestampMs)
      : 0;
  }

  explain(): string[] {
    const { log, peers } = this.#parts;
    const { leader } = log.status();
    if (peers.backupProfiles.some(([member, { writes }]) => member === leader && !writes))
      return [
        `no backups are written, because the leader ${leader} does not have the option backups`,
      ];
    const takenMs = this.#parts.clock.now() - (this.#startedMs ?? Infinity);
    if (takenMs < STALL_MS)
      return [this.#problem, this.#claim.conflict].filter((line) => line !== undefined);
    return [`the backup to ${this.#to} has not finished after ${Math.round(takenMs / 1_000)} s`];
  }

  /** Runs until the node stops. Never rejects. */
  async run(): Promise<void> {
    const { readiness, clock, signal } = this.#parts;
    let dueMs = 0;
    while (!signal.aborted && !readiness.isStopped) {
      if (!this.#isLeader) {
        dueMs = 0;
        this.#problem = this.mayDelete = undefined;
        this.#claim.reset();
      } else if (readiness.isReady && (clock.now() >= dueMs || this.#hasFirstChange)) {
        dueMs = await readiness.track(this.#attempt());
      }
      await pause(clock, Math.min(POLL_MS, this.#intervalMs / 4), [signal]);
    }
  }

  get #hasFirstChange(): boolean {
    return this.#awaitsChange && this.#parts.log.machine.lineage.lastChange !== undefined;
  }

  get #isLeader(): boolean {
    return this.#parts.log.status().role === "leader";
  }

  /** Resolves to the time of the next attempt. */
  async #attempt(): Promise<number> {
    const { clock, signal } = this.#parts;
    const startedMs = clock.now();
    this.#startedMs = startedMs;
    this.#awaitsChange = false;
    try {
      const waitMs = await this.#backUpIfDue();
      this.#problem = undefined;
      return startedMs + Math.min(waitMs, CHECK_MS);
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
    const names = await this.#claim.list();
    const { backups } = readLocation(names);
    const contents = await reads.latest(() => log.machine.freeze());
    try {
      const { timeMs } = peers;
      this.mayDelete = undefined;
      const lineage = this.#lineageOf(contents, backups.at(-1));
      if (!this.#isLeader) return 0;
      if (!lineage) {
        this.#awaitsChange = true;
        this.#metrics.backupTimestampMs = timeMs;
        return this.#intervalMs;
      }
      const storeId = digest(lineage.storeId);
      const change = digest(lineage.lastChange);
      const history = digest(log.status().clusterId ?? "");
      const mayDelete = await this.#claim.renew(names, history, change);
      const isPrunable = (backup: BackupName): boolean =>
        backup.storeId === storeId && mayDelete(backup.history);
      // A restore may have passed over the newest backup, which a second restore must not bring back.
      const own = backups.findLast((backup) => backup.history === history);
      if (own) this.mayDelete = mayDelete;
      const waitMs = own && this.#waitAfter(own, change, timeMs);
      if (waitMs) {
        await this.#prune(names, isPrunable);
        return waitMs;
      }
      // A crash may have left files that take the room for this backup. A failure to remove them
      // must not prevent it, and is reported afterwards.
      await this.#prune(names, isPrunable).catch(() => {});
      const sequence = (parseNames(names).at(-1)?.sequence ?? 0) + 1;
      const name = formatName({ sequence, createdAtMs: timeMs, storeId, change, history });
      await store.put(name, (path) => this.#write(path, { ...contents, ...lineage }, timeMs));
      this.mayDelete = mayDelete;
      this.#metrics.backups++;
      this.#metrics.backupTimestampMs = timeMs;
      await this.#prune([...names, name], isPrunable);
      return this.#intervalMs;
    } finally {
      contents.release();
    }
  }

  /** Returns the time until the backup after `own` is due, and records how current `own` is. */
  #waitAfter(own: BackupName, change: string, timeMs: number): number {
    const metrics = this.#metrics;
    if (change === own.change) {
      metrics.backupTimestampMs = timeMs;
      return this.#intervalMs;
    }
    // A time in the future comes from a wrong clock, and must not postpone the backup.
    const ageMs = timeMs - own.createdAtMs;
    if (ageMs < 0 || ageMs >= this.#intervalMs) return 0;
    metrics.backupTimestampMs = Math.max(metrics.backupTimestampMs, own.createdAtMs);
    return this.#intervalMs - ageMs;
  }

  /** Returns undefined for an unchanged initial state. Throws if `newest` is of another store. */
  #lineageOf(
    contents: FrozenReplica,
    newest: BackupName | undefined,
  ): { storeId: string; lastChange: string } | undefined {
    const { log } = this.#parts;
    // A state that was stored before these two were recorded has neither.
    const { storeId = log.status().clusterId ?? "" } = contents;
    const { lastChange = log.machine.isUsed ? storeId : undefined } = contents;
    if (newest && newest.storeId !== digest(storeId)) {
      throw new Error(
        `its newest backup, ${newest.name}, has the store ID ${newest.storeId} and this cluster ` +
          `has ${digest(storeId)}, so nothing is written or deleted. To restore that backup, stop ` +
          "all nodes and start them with empty directories. Otherwise move the backups away, or " +
          "choose another location",
      );
    }
    return lastChange === undefined ? undefined : { storeId, lastChange };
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

  /** Removes the unfinished backups among `names`, and all but the newest `keep` of the others. */
  async #prune(names: readonly string[], isPrunable: (of: BackupName) => boolean): Promise<void> {
    const { store } = this.#parts;
    const unfinished = names
      .filter((name) => name.endsWith(UNFINISHED))
      .map((name) => name.slice(0, -UNFINISHED.length));
    for (const { name } of parseNames(unfinished).filter(isPrunable))
      await store.remove(name + UNFINISHED);
    for (const { name } of parseNames(names).filter(isPrunable).slice(0, -this.#keep))
      await store.remove(name);
  }
}
