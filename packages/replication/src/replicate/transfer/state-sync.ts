/**
 * Brings a replica to a state that it can serve: installs the initial state, converts one of an
 * earlier release, migrates one of an older version, and adds new properties.
 */
import { type Clock, pause } from "@quorate/runtime";
import { emitFailure } from "@quorate/runtime/internal";
import type { ReconfigurableNode } from "../../driver/reconfigurable-log.ts";
import { ReplicationError } from "../../replication-error.ts";
import type { Program } from "../definition/definition.ts";
import { nextEpoch, partsOf, placeOf } from "../entries/position.ts";
import type { Peers } from "../readiness/peers.ts";
import type { Readiness } from "../readiness/readiness.ts";
import { declaredOf } from "../replica/declared-properties.ts";
import { initialState, migrate, type VersionedState } from "../replica/migration.ts";
import type { Replica } from "../replica/replica.ts";
import type { EntryWriter } from "../rounds/entry-writer.ts";
import { copyInSlices } from "../state/in-slices.ts";
import { declare } from "./declare.ts";
import type { FirstRestore } from "./first-restore.ts";
import type { StateSender, StateToSend } from "./state-sender.ts";

interface Parts {
  readonly program: Program;
  readonly log: ReconfigurableNode<Replica>;
  readonly readiness: Readiness;
  readonly clock: Clock;
  readonly peers: Peers;
  readonly sender: StateSender;
  readonly writer: EntryWriter;
  /** A random ID, which becomes the store ID if this node creates the store. */
  readonly caller: string;
  /** Undefined without `backups` and `restoreFrom`. */
  readonly firstRestore: FirstRestore | undefined;
}

/** Interval between attempts. */
const RETRY_MS = 200;

export class StateSync {
  readonly #parts: Parts;
  readonly #replica: Replica;
  #nextAttemptMs = 0;

  constructor(parts: Parts) {
    this.#parts = parts;
    this.#replica = parts.log.machine;
  }

  /** Takes the next step, if any is needed. Call it periodically once the replica has caught up. */
  async step(): Promise<void> {
    const { readiness, peers, sender, log, clock } = this.#parts;
    const replica = this.#replica;
    await sender.abortIfAbandoned();
    if (sender.isSending || replica.transfer) return;
    const { phase } = readiness;
    if (phase === "initializing") return this.#sendFirst(this.#initial());
    if (phase === "awaiting-backup") return this.#restoreFirst();
    if (clock.now() < this.#nextAttemptMs) return;
    const { version } = replica;
    switch (phase) {
      case "converting":
        if (!replica.doubt)
          await sender.send(() => (replica.doubt ? undefined : this.#converted()));
        break;
      case "awaiting-rollout":
        // Until a majority runs the new code, the migration is only tried out.
        if (readiness.migration === "untried" && (await this.#migrated()))
          readiness.recordMigration("passed");
        break;
      case "awaiting-migration":
        if (peers.isMajorityUpgraded)
          await sender.send(() => this.#migrated(), peers.migrationPauseMs);
        break;
      case "declaring":
        await declare({ ...this.#parts, replica }, log.status().nodeId);
        break;
      default:
        return;
    }
    if (replica.version === version) this.#nextAttemptMs = clock.now() + RETRY_MS;
  }

  /**
   * Converts this replica's state even if it is in doubt, unless another member can convert its
   * own. Also corrects a time in the log that lies in the future.
   *
   * @throws {ReplicationError} `unavailable`, `outcome-unknown`, `stopped`.
   */
  async repair(deadlineMs: number): Promise<void> {
    const { sender, peers, readiness, clock } = this.#parts;
    const replica = this.#replica;
    await readiness.until(() => readiness.isCaughtUp && replica.version > 0, deadlineMs);
    while (clock.now() < deadlineMs && !readiness.isStopped) {
      await peers.poll();
      const resetsTime = peers.logLeadMs > 0 && peers.areAllClocksKnown;
      if (replica.isConverted && !resetsTime) return;
      const choose = (): StateToSend | undefined =>
        resetsTime && replica.isConverted
          ? {
              ...this.#current(),
              keepsState: true,
              keepsTimers: true,
              timeMs: peers.timeMs,
              epoch: nextEpoch(replica.epoch, peers.timeMs),
            }
          : this.#converted();
      const outcome =
        replica.isConverted || peers.doAllDoubt ? await sender.send(choose) : undefined;
      if (outcome === "unknown") throw this.#unknown("the repair may or may not take effect");
      if (outcome !== "installed") await pause(clock, RETRY_MS);
    }
    throw readiness.unavailable("nothing was repaired");
  }

  /** Installs a backup of the program's version, unless the cluster has been used. */
  async restore(backup: VersionedState, deadlineMs: number): Promise<void> {
    const { readiness, sender, clock } = this.#parts;
    const replica = this.#replica;
    const isAwaited = (): boolean => readiness.phase === "awaiting-backup";
    while (clock.now() < deadlineMs && (isAwaited() || (await readiness.wait(deadlineMs)))) {
      this.requireUnused();
      const outcome = await sender.send(() =>
        isAwaited() || (readiness.isReadable && !replica.isUsed)
          ? this.#restored(backup)
          : undefined,
      );
      if (outcome === "installed") return;
      if (outcome === "unknown") throw this.#unknown("the backup may or may not be restored");
      await pause(clock, RETRY_MS);
    }
    throw readiness.unavailable("the backup was not restored");
  }

  /** @throws {ReplicationError} `not-empty`. */
  requireUnused(): void {
    if (!this.#replica.isUsed) return;
    const message = "a call has changed the cluster's state, or it has already restored a backup";
    throw new ReplicationError(
      "not-empty",
      `${message}; restore into a new cluster, whose nodes start with empty directories`,
    );
  }

  /** Ends the wait of a new cluster for a backup, by installing the initial state. */
  async startEmpty(deadlineMs: number): Promise<void> {
    const { readiness, clock } = this.#parts;
    while (clock.now() < deadlineMs && !readiness.isStopped) {
      this.requireUnused();
      if (readiness.isCaughtUp && this.#replica.version > 0) return;
      if (readiness.isCaughtUp) await this.#sendFirst(this.#initial());
      await pause(clock, RETRY_MS);
    }
    throw this.#unknown("the initial state may or may not be installed");
  }

  /** A node without `backups` and `restoreFrom` leaves this to the members that have one. */
  async #restoreFirst(): Promise<void> {
    const { firstRestore, peers, log } = this.#parts;
    const backup = await firstRestore?.attempt(log.status().nodeId, peers);
    if (backup) await this.#sendFirst(backup === "none" ? this.#initial() : this.#restored(backup));
  }

  async #sendFirst(first: StateToSend): Promise<void> {
    await this.#parts.sender.send(() => (this.#replica.version === 0 ? first : undefined));
  }

  #initial(): StateToSend {
    const { program, peers, caller } = this.#parts;
    return { ...initialState(program, peers.timeMs), storeId: caller };
  }

  #restored(backup: VersionedState): StateToSend {
    const { state, timers, version, declared, storeId = this.#parts.caller, lastChange } = backup;
    const { keys, shape, mark, sequences } = backup;
    const lastEpoch = Math.max(this.#replica.epoch, mark ? partsOf(mark).epoch : 0);
    const origin = {
      epoch: nextEpoch(lastEpoch, this.#parts.peers.timeMs),
      restoredTo: mark && placeOf(mark),
    };
    return {
      state,
      timers,
      keys,
      version,
      declared,
      shape,
      storeId,
      lastChange,
      ...origin,
      ...(sequences?.size && { sequences }),
      isRestored: true,
    };
  }

  #unknown(problem: string): ReplicationError {
    return new ReplicationError(
      "outcome-unknown",
      `${problem}: ${this.#parts.readiness.describe()}`,
    );
  }

  #current(): VersionedState {
    const { state, version, timers, declared, shape } = this.#replica;
    return { state, version, timers: timers.all(), declared, shape };
  }

  /** Returns undefined if another member has converted the state. */
  #converted(): VersionedState | undefined {
    if (this.#replica.isConverted) return undefined;
    const current = this.#current();
    const { program, caller } = this.#parts;
    return { ...current, declared: declaredOf(current, program), storeId: caller };
  }

  async #stateToMigrate(): Promise<VersionedState> {
    const { program, clock } = this.#parts;
    const { frozen, release, ...current } = this.#replica.freeze();
    try {
      if (!program.migrate) return current;
      return { ...current, state: await copyInSlices(clock, current.state, frozen) };
    } finally {
      release();
    }
  }

  /** Returns undefined if there is nothing to migrate, or after reporting a failed migration. */
  async #migrated(): Promise<StateToSend | undefined> {
    const { program, readiness, peers, clock } = this.#parts;
    if (this.#replica.version >= program.version) return undefined;
    const old = await this.#stateToMigrate();
    if (readiness.isStopped) return undefined;
    try {
      const took = (durationMs: number): void => peers.migrationTook(durationMs);
      const {
        mark: _,
        sequences: __,
        ...migrated
      } = await migrate(program, old, peers.timeMs, clock, took);
      const keepsTimers = migrated.timers === old.timers;
      return { ...migrated, keepsState: !program.migrate, keepsTimers };
    } catch (error) {
      emitFailure("QUORATE_MIGRATION_FAILED", (error as ReplicationError).message, { err: error });
      readiness.recordMigration(error as ReplicationError);
      return undefined;
    }
  }
}
