/**
 * Brings a replica to a state that it can serve: installs the initial state, migrates an older
 * one, and repairs one that is out of sync.
 *
 * A repair copies the state of a source, a member whose state is trusted (`Replica.isTrusted`), in
 * one of two ways. A transfer goes through the log, replaces the state of all replicas, and
 * suspends calls (`StateSender`). A download goes to one replica, while the others keep serving
 * (`StateStream`).
 */
import { type Clock, pause } from "@quorate/runtime";
import { emitFailure } from "@quorate/runtime/internal";
import type { Transport, Unsubscribe } from "@quorate/transport";
import type { ReconfigurableNode } from "../driver/reconfigurable-log.ts";
import { parseObject } from "../parse-object.ts";
import { ReplicationError } from "../replication-error.ts";
import type { Checkpoints } from "./checkpoints.ts";
import type { Program } from "./definition.ts";
import { initialState, migrate, type VersionedState } from "./migration.ts";
import type { Peers } from "./peers.ts";
import type { Readiness } from "./readiness.ts";
import { progressOf, type Replica } from "./replica.ts";
import { SourceOrder } from "./source-order.ts";
import { STALLED_TRANSFER_MS, type StateSender, type StateToSend } from "./state-sender.ts";
import { StateStream } from "./state-stream.ts";
import { copyInSlices } from "./state/in-slices.ts";
import type { StopRecordFile } from "./stop-record.ts";
import {
  membersWithAllServedCalls,
  memberWithNewerState,
  type ReplicaReport,
  type Survey,
} from "./survey.ts";

interface Parts {
  readonly program: Program;
  readonly log: ReconfigurableNode<Replica>;
  readonly transport: Transport;
  readonly readiness: Readiness;
  readonly clock: Clock;
  readonly peers: Peers;
  readonly sender: StateSender;
  readonly stopFile: StopRecordFile;
  readonly checkpoints: Checkpoints;
  /** The longest delay that leaves a waiting call enough time to finish. */
  readonly maxDelayMs: number;
}

/**
 * The request has two flags: to hold batches after a transfer, and to download the state instead.
 * The response is a `SOURCE`, followed by a `ReplicaReport` as JSON.
 */
const REPAIR_PROTOCOL = "quorate.replicate/repair";
const SOURCE = { untrusted: 0, trusted: 1, unavailable: 2, downloadable: 3 };
export const REQUEST_TIMEOUT_MS = 1_000;
/** Interval between rounds of requests to the other members. */
const POLL_INTERVAL_MS = 200;
/**
 * After a repair, its source waits this many times the repair's duration before it serves another,
 * because repairs suspend actions.
 */
const REST_FACTOR = 4;
/** After this many failed downloads, a replica requests a transfer through the log. */
const MAX_FAILED_DOWNLOADS = 2;

/** The result of a search for a source. It is empty if a member sends its state through the log. */
interface Search {
  /** A member whose state can be downloaded. */
  readonly source?: string;
  /** Present if no member has a trusted state. */
  readonly survey?: Survey;
}

export class StateSync {
  readonly stop: Unsubscribe;
  readonly #parts: Parts;
  readonly #replica: Replica;
  readonly #stream: StateStream;
  readonly #sources = new SourceOrder(REQUEST_TIMEOUT_MS);
  /** `step` starts no migration and no search for a source before this time. */
  #nextPollMs = 0;
  /** As a source, this node starts no transfer on request before this time. */
  #restUntilMs = 0;
  /** The longest rest after a repair that fails. */
  #maxFailedRestMs = STALLED_TRANSFER_MS;
  /** Whether a state was installed during the last repair that this node served. */
  #hasRepaired = false;
  /** When this replica's state was last replaced, by any means. */
  #replacedAtMs = -Infinity;
  /** The number of calls of `diverged`. A repair does not reset it. */
  #divergences = 0;
  #wasAskedForRepair = false;
  /** Whether this replica was still untrusted after it had suspended calls for a new version. */
  #needsSource = false;
  /** Downloads that have failed since the state was last replaced. */
  #failedDownloads = 0;
  /** The trial migration in progress, which concurrent callers share. */
  #trial: Promise<void> | undefined;

  constructor(parts: Parts) {
    const { transport, log } = parts;
    this.#parts = parts;
    this.#replica = log.machine;
    this.#stream = new StateStream(parts);
    const unsubscribe = transport.onRequest(REPAIR_PROTOCOL, (_from, [hold, downloads]) =>
      Buffer.concat([
        Uint8Array.of(this.#handleRepairRequest(hold === 1, downloads === 1)),
        this.#encodeReport(),
      ]),
    );
    this.stop = () => {
      unsubscribe();
      this.#stream.stop();
    };
  }

  /** Takes the next step, if any is needed. Call it periodically once the replica has caught up. */
  async step(): Promise<void> {
    const { program, readiness, peers, sender, clock } = this.#parts;
    const replica = this.#replica;
    await sender.abortIfAbandoned();
    // Wait for an open transfer, unless it is held for a migration or will not repair this replica.
    if (sender.isSending || (replica.transfer?.isHeld === false && !this.#isLeftBehind)) return;
    // Version 0 means that no state has been installed yet.
    if (replica.version === 0) {
      const initial = initialState(program, peers.timeMs);
      return void (await sender.send(() => (replica.version === 0 ? initial : undefined)));
    }
    if (readiness.isReadable || readiness.hasMigrationFailed) return;
    if (replica.version > program.version || clock.now() < this.#nextPollMs) return;
    this.#nextPollMs = clock.now() + POLL_INTERVAL_MS;
    // The state is older than the code, or untrusted, or both. Until a majority runs the new code,
    // the migration is only tried out, on another member's state if this one is not intact.
    const isOlder = replica.version < program.version;
    if (this.#isLeftBehind) await this.#requestRepair(false);
    else if (isOlder && !peers.isMajorityUpgraded) {
      await this.#runTrialMigration();
      if (readiness.needsTrialMigration) await this.#requestRepair(false);
    } else if (isOlder && (replica.isTrusted || this.#mayAvoidCopy)) {
      await sender.send(() => this.#nextVersion(), peers.migrationPauseMs);
    } else if (!replica.isTrusted && !this.#isBackingOff) await this.#requestRepair(isOlder);
  }

  /** Whether any member has sent a repair request, so that one may need this state at a stop. */
  get wasAskedForRepair(): boolean {
    return this.#wasAskedForRepair;
  }

  /** Installs this replica's state on all replicas, if it is trusted. */
  async sendTrustedState(hold: boolean): Promise<void> {
    await this.#parts.sender.send(() =>
      this.#replica.isTrusted ? this.#currentState(hold) : undefined,
    );
  }

  /** Call this when the replica goes out of sync for a reason that may be a difference in code. */
  diverged(): void {
    this.#divergences++;
  }

  /** Call this whenever the state is replaced. */
  replaced(): void {
    this.#replacedAtMs = this.#parts.clock.now();
    this.#maxFailedRestMs = STALLED_TRANSFER_MS;
    this.#failedDownloads = 0;
    this.#sources.resetDeadline();
    // The trial needs an intact state. Under load, this one may diverge at the next checkpoint.
    this.#runTrialMigration().catch((error: unknown) => this.#parts.readiness.stop(error as Error));
  }

  /**
   * Whether to delay the next repair. A replica whose code differs diverges again after each
   * repair, so from the second divergence on, the delay doubles each time, up to `maxDelayMs`.
   */
  get #isBackingOff(): boolean {
    const { checkpoints, clock, maxDelayMs } = this.#parts;
    if (this.#divergences < 2 || !checkpoints.mayCodeDiffer) return false;
    return (
      clock.now() - this.#replacedAtMs <
      Math.min(maxDelayMs, POLL_INTERVAL_MS * 2 ** this.#divergences)
    );
  }

  /**
   * Whether an untrusted replica may become trusted without another member's state. It has not
   * diverged, so it lacks only a checkpoint for the calls of the older version, and that may still
   * arrive once calls are suspended. This is tried until `#needsSource` shows that it has failed.
   */
  get #mayAvoidCopy(): boolean {
    return !this.#replica.divergence && !this.#needsSource;
  }

  /**
   * Whether this replica is out of sync during a migration that may change only the version
   * (`keepsState`). Such a transfer carries no state, so the replica downloads one without waiting.
   */
  get #isLeftBehind(): boolean {
    const { program } = this.#parts;
    const { transfer, divergence, version } = this.#replica;
    if (transfer?.pauseMs === undefined || !divergence || !this.#prefersDownload) return false;
    return version < program.version && !program.migrate;
  }

  /**
   * Whether a difference in code explains why this replica needs a state. An action that is not
   * deterministic would put it out of sync again as soon as it replayed the calls after a download.
   */
  get #prefersDownload(): boolean {
    const { peers, program } = this.#parts;
    const { divergence, version } = this.#replica;
    const isExplained = version < program.version || divergence?.isForeign || peers.hasOtherSource;
    return isExplained && this.#failedDownloads < MAX_FAILED_DOWNLOADS;
  }

  /**
   * Returns the state for the program's version, or undefined to cancel the transfer. Called while
   * calls are suspended.
   *
   * @param source The member to download the state from, if this replica's is not trusted.
   */
  async #nextVersion(source?: string): Promise<StateToSend | undefined> {
    const { program } = this.#parts;
    const replica = this.#replica;
    if (source !== undefined && !replica.isTrusted) {
      if (program.migrate) return this.#migrated(await this.#download(source));
      await this.#adopt(source);
    }
    const { isTrusted, unverifiedCalls } = replica;
    this.#needsSource = !isTrusted;
    const migrated = await this.#migrated(await this.#stateToMigrate(0));
    const keepsState = !program.migrate && unverifiedCalls === 0;
    return migrated && keepsState ? { ...migrated, keepsState } : migrated;
  }

  /** Tries the migration on this replica's state, without the calls that it has deferred. */
  async #runTrialMigration(): Promise<void> {
    const { readiness } = this.#parts;
    if (!readiness.needsTrialMigration) return;
    this.#trial ??= Promise.all([this.#fitsUnchanged(), this.#stateToMigrate(Infinity)])
      .then(([fits, own]) => (fits ? readiness.trialMigrationPassed() : this.#tryMigration(own)))
      .finally(() => (this.#trial = undefined));
    await this.#trial;
  }

  /**
   * Whether the program has no `migrate`, and accepts the current state as it is. A success counts
   * even if that state is not intact. A failure must be confirmed on an intact one.
   */
  async #fitsUnchanged(): Promise<boolean> {
    const { program, peers, clock } = this.#parts;
    if (program.migrate) return false;
    return migrate(program, this.#currentState(false), peers.timeMs, clock).then(
      Boolean,
      () => false,
    );
  }

  /** Runs the migration and discards its result, so that the first upgraded node finds a failure. */
  async #tryMigration(old: VersionedState | undefined): Promise<void> {
    if (await this.#migrated(old)) this.#parts.readiness.trialMigrationPassed();
  }

  /**
   * Installs this replica's state on all replicas, whether or not it is trusted, and corrects a
   * time in the log that lies in the future.
   *
   * @throws {ReplicationError} `out-of-sync` if another member has a newer state, or this one is
   * missing calls of an older version.
   */
  async imposeOwnState(deadlineMs: number): Promise<boolean> {
    const { sender, peers, readiness } = this.#parts;
    const replica = this.#replica;
    await peers.poll();
    const survey = replica.isTrusted ? undefined : (await this.#findSource(false, false)).survey;
    // Without a survey, a trusted member is sending its state.
    if (!survey) await readiness.until(() => replica.isTrusted, deadlineMs);
    const newer = survey && !replica.isTrusted && memberWithNewerState(survey, replica.intactIndex);
    if (newer) {
      throw new ReplicationError(
        "out-of-sync",
        `repair() would lose calls, because ${newer} has a newer state than this node, whose own ` +
          `is intact up to log index ${replica.intactIndex}; call repair() on ${newer} instead`,
      );
    }
    if (survey && replica.lostCall) {
      const { action, index } = replica.lostCall;
      throw new ReplicationError(
        "out-of-sync",
        `repair() would lose calls, because the action ${JSON.stringify(action)} at log index ` +
          `${index} fails with this code on the state of version ${replica.version}. Start the ` +
          "code of that version and stop it with stop(), and then start this code again",
      );
    }
    const outcome = await sender.send(() => {
      if (replica.version === 0 || (!survey && !replica.isTrusted)) return undefined;
      replica.runDeferred();
      const resetsTime = peers.logLeadMs > 0 && peers.areAllClocksKnown;
      return { ...this.#currentState(false), ...(resetsTime && { timeMs: peers.timeMs }) };
    });
    return outcome === "installed";
  }

  /** Installs a backup of the program's version, unless the cluster has been used. */
  async restore(backup: VersionedState, deadlineMs: number): Promise<void> {
    const { readiness, sender, clock } = this.#parts;
    const replica = this.#replica;
    while (clock.now() < deadlineMs && (await readiness.wait(deadlineMs))) {
      if (replica.isUsed) {
        const message = "the cluster has already applied a call or restored a backup";
        throw new ReplicationError("not-empty", `${message}; restore into a new cluster`);
      }
      const outcome = await sender.send(() =>
        readiness.isReadable && !replica.isUsed ? { ...backup, isRestored: true } : undefined,
      );
      if (outcome === "installed") return;
      if (outcome === "unknown") {
        const message = `the backup may or may not be restored: ${readiness.describe()}`;
        throw new ReplicationError("outcome-unknown", message);
      }
      await pause(clock, POLL_INTERVAL_MS);
    }
    throw readiness.unavailable("the backup was not restored");
  }

  #currentState(hold: boolean): StateToSend {
    const { state, version, timers } = this.#replica;
    return { state, version, timers: timers.all(), hold };
  }

  /**
   * Returns the state for `migrate`, if it is intact.
   *
   * @param discardedIndex The log index up to which deferred calls are left out.
   */
  async #stateToMigrate(discardedIndex: number): Promise<VersionedState | undefined> {
    const { program, clock } = this.#parts;
    if (!this.#replica.isTrustedWithout(discardedIndex)) return undefined;
    const { state, frozen, version, timers, release } = this.#replica.freeze();
    try {
      return {
        version,
        timers,
        state: program.migrate ? await copyInSlices(clock, state, frozen) : state,
      };
    } finally {
      release();
    }
  }

  async #download(source: string): Promise<VersionedState | undefined> {
    const image = await this.#stream.download(source);
    if (!image) this.#downloadFailed(source);
    return (
      image && { state: image.state, timers: image.timers, version: progressOf(image).version }
    );
  }

  async #adopt(source: string): Promise<boolean> {
    const isAdopted = await this.#stream.adopt(source);
    if (!isAdopted && !this.#replica.isTrusted) this.#downloadFailed(source);
    return isAdopted;
  }

  #downloadFailed(source: string): void {
    this.#failedDownloads++;
    this.#sources.failed(source);
  }

  /** Returns undefined if there is nothing to migrate, or after reporting a failed migration. */
  async #migrated(old: VersionedState | undefined): Promise<StateToSend | undefined> {
    const { program, readiness, peers, clock } = this.#parts;
    if (!old || old.version >= program.version || readiness.isStopped) return undefined;
    try {
      const took = (durationMs: number): void => peers.migrationTook(durationMs);
      const migrated = await migrate(program, old, peers.timeMs, clock, took);
      return { ...migrated, keepsTimers: migrated.timers === old.timers };
    } catch (error) {
      emitFailure("QUORATE_MIGRATION_FAILED", (error as ReplicationError).message, { err: error });
      readiness.migrationFailed(error as ReplicationError);
      return undefined;
    }
  }

  /**
   * Gets a trusted state from another member. If none has one, this node migrates its own, provided
   * that it has every call that a client can have seen (`membersWithAllServedCalls`).
   *
   * @param hold Whether calls stay suspended after a transfer, so that a migration can follow.
   */
  async #requestRepair(hold: boolean): Promise<void> {
    const { log, readiness, sender, peers } = this.#parts;
    const { index } = this.#replica;
    const { survey, source } = await this.#findSource(hold, this.#prefersDownload);
    const migrators = survey ? membersWithAllServedCalls(survey) : [];
    readiness.searchedForSource(survey && migrators.length === 0 ? { index, survey } : undefined);
    if (source !== undefined) await this.#useSource(source);
    else if (migrators.includes(log.status().nodeId)) {
      const choose = async (): Promise<StateToSend | undefined> =>
        this.#migrated(await this.#stateToMigrate(index));
      await sender.send(choose, peers.migrationPauseMs);
    }
  }

  /** Downloads the state of `source`, to adopt it, to migrate it or to try the migration on it. */
  async #useSource(source: string): Promise<void> {
    const { program, readiness, sender, peers, clock } = this.#parts;
    const startedMs = clock.now();
    if (this.#replica.version >= program.version || this.#isLeftBehind) {
      if (!(await this.#adopt(source))) return;
      // A download costs its source as much as a snapshot, so the source gets a rest here too.
      this.#nextPollMs = clock.now() + REST_FACTOR * (clock.now() - startedMs);
    } else if (peers.isMajorityUpgraded) {
      // Calls wait for this download, so the member with the fastest link should begin first.
      await this.#stream.sample(source);
      if (this.#replica.transfer || this.#replica.version >= program.version) return;
      await sender.send(() => this.#nextVersion(source), peers.migrationPauseMs);
    } else if (readiness.needsTrialMigration)
      await this.#tryMigration(await this.#download(source));
  }

  /** Asks the members for their state, until one of them offers it. */
  async #findSource(hold: boolean, downloads: boolean): Promise<Search> {
    const { log, transport, clock } = this.#parts;
    const { voters, learners } = log.status();
    const unreachable: string[] = [];
    const reports = new Map<string, ReplicaReport | undefined>();
    for (const node of this.#sources.arrange([...voters, ...learners])) {
      const response = await transport
        .request(node, REPAIR_PROTOCOL, Uint8Array.of(Number(hold), Number(downloads)), {
          timeoutMs: REQUEST_TIMEOUT_MS,
        })
        .catch(() => undefined);
      const report = response && (parseObject(response.subarray(1)) as ReplicaReport | undefined);
      if (response?.[0] === SOURCE.downloadable) return { source: node };
      if (response?.[0] === SOURCE.trusted) {
        if (report?.isResting) this.#sources.resetDeadline();
        else this.#sources.offered(node, clock.now());
        return {};
      }
      if (response?.[0] !== SOURCE.untrusted) unreachable.push(node);
      reports.set(node, report);
    }
    return { survey: { unreachable, reports } };
  }

  #encodeReport(): Uint8Array {
    const { intactIndex, deferredCallers, version } = this.#replica;
    const { record } = this.#parts.stopFile;
    const isResting = this.#hasRepaired && this.#parts.clock.now() < this.#restUntilMs;
    const report: ReplicaReport = {
      intactIndex,
      deferredCallers,
      stop: record?.stateVersion === version ? record : undefined,
      ...(isResting && { isResting }),
    };
    return Buffer.from(JSON.stringify(report));
  }

  /**
   * Handles a repair request, and returns a `SOURCE`. `trusted` does not promise a transfer: none
   * starts during another one, or during the pause after a repair, so the requester keeps polling.
   */
  #handleRepairRequest(hold: boolean, downloads: boolean): number {
    const { clock, readiness, sender } = this.#parts;
    const replica = this.#replica;
    this.#wasAskedForRepair = true;
    if (!readiness.isCaughtUp || readiness.isStopping) return SOURCE.unavailable;
    if (!replica.isTrusted) return SOURCE.untrusted;
    if (downloads) return SOURCE.downloadable;
    const startedMs = clock.now();
    if (!sender.isSending && !replica.transfer && startedMs >= this.#restUntilMs) {
      this.sendTrustedState(hold).then(
        () => {
          this.#hasRepaired = this.#replacedAtMs >= startedMs;
          this.#restUntilMs = clock.now() + this.#restAfter(clock.now() - startedMs);
        },
        (error: unknown) => readiness.stop(error as Error),
      );
    }
    return SOURCE.trusted;
  }

  /**
   * A failed repair may have lasted as long as an outage, which says nothing about the cost of the
   * next. Its rest therefore has a limit, which doubles for as long as repairs keep failing.
   */
  #restAfter(durationMs: number): number {
    const fullMs = REST_FACTOR * durationMs;
    if (this.#hasRepaired) return fullMs;
    const restMs = Math.min(fullMs, this.#maxFailedRestMs);
    this.#maxFailedRestMs = Math.max(this.#maxFailedRestMs, 2 * restMs);
    return restMs;
  }
}
