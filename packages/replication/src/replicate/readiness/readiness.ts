import type { Clock } from "@quorate/runtime";
import { ReplicationError } from "../../replication-error.ts";
import { Waiters } from "../../waiters.ts";
import type { Program } from "../definition/definition.ts";
import { describeRenaming } from "../replica/declared-properties.ts";
import type { Replica } from "../replica/replica.ts";
import type { Peers } from "./peers.ts";

interface Parts {
  readonly program: Program;
  readonly replica: Replica;
  readonly clock: Clock;
  readonly peers: () => Peers;
  /** Describes the problems of the log and the connections. */
  readonly explainMember: () => readonly string[];
  /** Undefined without `restoreFrom`. */
  readonly firstRestore: { explain(): string } | undefined;
}

/** Decides whether this node may serve calls and reads, says why not, and waits until it may. */
export class Readiness {
  readonly #parts: Parts;
  readonly #waiters: Waiters;
  readonly #onSettled = (): void => {
    if (--this.#pending === 0 && this.#isStopping) this.notify();
  };
  /** The number of tracked operations that have not settled. */
  #pending = 0;
  #isCaughtUp = false;
  /** Whether the state was already newer than this node's code when the node caught up. */
  #hasStartedOutdated = false;
  /** Whether a trial run of the migration has succeeded on this node. */
  #hasMigrationPassed = false;
  #isStopping = false;
  #stopped: ReplicationError | undefined;
  #migrationFailure: ReplicationError | undefined;

  constructor(parts: Parts) {
    this.#parts = parts;
    this.#waiters = new Waiters(parts.clock);
  }

  /** Whether the replica has applied everything that was committed before this node started. */
  get isCaughtUp(): boolean {
    return this.#isCaughtUp;
  }

  get isStopped(): boolean {
    return this.#stopped !== undefined;
  }

  get isStopping(): boolean {
    return this.#isStopping;
  }

  get hasMigrationFailed(): boolean {
    return this.#migrationFailure !== undefined && this.#isOlder;
  }

  /** Why this node's new properties must not be added, if they seem to replace others. */
  get unversionedRenaming(): string | undefined {
    const { program, replica } = this.#parts;
    const { state, declared = [], newProperties } = replica;
    if (!newProperties || !this.#isCaughtUp) return undefined;
    return describeRenaming(program, state, declared, newProperties);
  }

  /** Whether the state can be trusted, and has the version that this node's code expects. */
  get isUsable(): boolean {
    const { replica, program } = this.#parts;
    return !replica.doubt && replica.version === program.version && !this.#stopped;
  }

  get isReadable(): boolean {
    const { isConverted, newProperties } = this.#parts.replica;
    return this.#isCaughtUp && isConverted && !newProperties && this.isUsable;
  }

  /** Whether the cluster is new, and serves nothing until a backup is installed. */
  get awaitsBackup(): boolean {
    const { replica, firstRestore, peers } = this.#parts;
    return replica.version === 0 && (firstRestore !== undefined || peers().anyAwaitsBackup);
  }

  /** Describes a problem that keeps an earlier release's state from being converted, and its remedy. */
  get upgradeProblem(): string | undefined {
    const { replica, peers } = this.#parts;
    if (replica.isConverted || !this.#isCaughtUp) return undefined;
    if (!replica.doubt || !peers().doAllDoubt) return undefined;
    return (
      `${replica.doubt}. Start one node with the actions and the version that made the call, or ` +
      "call repair() to accept this node's replay"
    );
  }

  /** Whether a batch that is proposed now is likely to be applied. */
  get isReady(): boolean {
    return this.isReadable && !this.#parts.replica.transfer;
  }

  /** Whether waiting is pointless, because only an operator can make this node ready. */
  get isHopeless(): boolean {
    return this.#fatalError() !== undefined;
  }

  /** Whether nodes with older code serve the state, until more voters are upgraded. */
  get isAwaitingRollout(): boolean {
    if (!this.#isCaughtUp || !this.#isOlder || !this.#parts.replica.isConverted) return false;
    const peers = this.#parts.peers();
    return peers.anyRunsVersion(this.#parts.replica.version) && !peers.isMajorityUpgraded;
  }

  /** Whether calls and reads fail without waiting. */
  get isRejecting(): boolean {
    return this.isHopeless || this.isAwaitingRollout || this.upgradeProblem !== undefined;
  }

  get needsTrialMigration(): boolean {
    return this.isAwaitingRollout && !this.#hasMigrationPassed && !this.#migrationFailure;
  }

  /**
   * Whether a rolling deployment may continue. An orchestrator waits for every node, so this also
   * holds for two kinds of node that cannot serve until the deployment continues: an upgraded node
   * whose trial migration has passed, and an old node that was running when the state was migrated.
   */
  get allowsRollout(): boolean {
    const { replica, program } = this.#parts;
    if (!this.#isCaughtUp || this.#isStopping || this.#stopped) return false;
    if (!replica.isConverted) return false;
    if (this.#isOlder) return this.#hasMigrationPassed && !this.#migrationFailure;
    return replica.version > program.version ? !this.#hasStartedOutdated : this.isReadable;
  }

  caughtUp(): void {
    this.#isCaughtUp = true;
    this.#hasStartedOutdated = this.#parts.replica.version > this.#parts.program.version;
    this.notify();
  }

  trialMigrationPassed(): void {
    this.#hasMigrationPassed = true;
  }

  migrationFailed(error: ReplicationError): void {
    this.#migrationFailure = error;
    this.notify();
  }

  /** Rejects new calls and reads, while those in flight continue. */
  beginStop(): void {
    this.#isStopping = true;
    this.notify();
  }

  stop(cause?: Error): void {
    const message = cause ? `the node has stopped: ${cause.message}` : "the node has stopped";
    this.#stopped ??= new ReplicationError("stopped", message, cause && { cause });
    this.notify();
  }

  requireRunning(): void {
    if (this.#stopped) throw this.#stopped;
    if (this.#isStopping) throw new ReplicationError("stopped", "the node is stopping");
  }

  /** Starts an operation that a stop waits for. Throws `stopped` if a stop has begun. */
  accept<Result>(start: () => Promise<Result>): Promise<Result> {
    this.requireRunning();
    return this.track(start());
  }

  /** Same as `accept`, but a node that is not readable yet has no work to finish. */
  acceptRead<Result>(start: () => Promise<Result>): Promise<Result> {
    this.requireRunning();
    return this.isReadable ? this.track(start()) : start();
  }

  /** Makes a stop wait for an operation. Its rejection then counts as handled, so await it. */
  track<Result>(operation: Promise<Result>): Promise<Result> {
    this.#pending++;
    operation.then(this.#onSettled, this.#onSettled);
    return operation;
  }

  /** Whether a stop has begun, and a tracked operation has not settled. */
  get isDraining(): boolean {
    return this.#isStopping && this.#pending > 0;
  }

  /** Re-evaluates the conditions of all waits. */
  notify(): void {
    this.#waiters.notify();
  }

  /** Waits until `isReady`. Resolves to false at the deadline, or as soon as `isRejecting`. */
  async wait(deadlineMs: number): Promise<boolean> {
    await this.until(() => this.isReady || this.isRejecting, deadlineMs);
    return this.isReady;
  }

  /** Resolves once `holds` returns true, the deadline passes, the node stops or `signal` aborts. */
  until(holds: () => boolean, deadlineMs: number, signal?: AbortSignal): Promise<void> {
    return this.#waiters.until(() => holds() || this.isStopped, deadlineMs, signal);
  }

  /** The error for an operation that gave up waiting. `consequence` starts a timeout's message. */
  unavailable(consequence: string): ReplicationError {
    const message = `${consequence}: ${this.describe()}`;
    return this.#fatalError() ?? new ReplicationError("unavailable", message);
  }

  describe(): string {
    return this.explain().join("; ") || "the cluster did not respond in time";
  }

  explain(): string[] {
    const own = this.#fatalError()?.message ?? this.#obstacle();
    const others = this.#stopped ? [] : this.#parts.explainMember();
    return own === undefined ? [...others] : [own, ...others];
  }

  /** Whether the state has an older version than this node's code. */
  get #isOlder(): boolean {
    return this.#parts.replica.version < this.#parts.program.version;
  }

  #fatalError(): ReplicationError | undefined {
    const { replica, program } = this.#parts;
    if (this.#stopped) return this.#stopped;
    if (replica.version > program.version) {
      const versions = `version ${replica.version}, but this node's code has ${program.version}`;
      return new ReplicationError(
        "version-mismatch",
        `the state has ${versions}; upgrade this node`,
      );
    }
    if (this.hasMigrationFailed) return this.#migrationFailure;
    const renaming = this.unversionedRenaming;
    if (renaming) return new ReplicationError("version-mismatch", renaming);
    // A member that is down may return with a state that needs no replay.
    const problem = this.upgradeProblem;
    const isFinal = problem && this.#parts.peers().silent.length === 0;
    return isFinal ? new ReplicationError("out-of-sync", problem) : undefined;
  }

  #obstacle(): string | undefined {
    const { replica, program } = this.#parts;
    if (!this.#isCaughtUp)
      return (
        this.#parts.peers().refusal ??
        "this node has not yet caught up with a majority of the voters"
      );
    const upgrading = this.upgradeProblem;
    if (upgrading !== undefined) return upgrading;
    if (this.awaitsBackup)
      return this.#parts.firstRestore?.explain() ?? "another member is restoring a backup";
    if (replica.version === 0) return "the initial state is being installed";
    if (!replica.isConverted) return "the state of an earlier release is being converted";
    if (this.#isOlder && replica.transfer?.pauseMs !== undefined)
      return `calls wait while the state is migrated from version ${replica.version} to ${program.version}`;
    if (this.#isOlder) {
      return (
        `the state has version ${replica.version}, and is migrated once a majority of the voters ` +
        `run version ${program.version}; until then, use a node with the older code`
      );
    }
    if (replica.newProperties) return "the new properties of the state option are being added";
    return replica.transfer && "actions are suspended while a state is copied to all replicas";
  }
}
