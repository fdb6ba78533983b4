import type { Clock } from "@quorate/runtime";
import { ReplicationError } from "../../replication-error.ts";
import { Waiters } from "../../waiters.ts";
import { defer } from "../history/action-history.ts";
import {
  allowsRollout,
  describePhase,
  errorOf,
  type Facts,
  type MigrationOutcome,
  type Phase,
  phaseOf,
  SERVICE,
} from "./phase.ts";

interface Parts extends Pick<Facts, "program" | "replica" | "peers" | "firstRestore"> {
  readonly clock: Clock;
  /** Describes the problems of the log and the connections. */
  readonly explainMember: () => readonly string[];
}

const OTHER_CODE: ReadonlySet<Phase> = new Set<Phase>([
  "superseded",
  "outdated",
  "migration-failed",
  "awaiting-rollout",
  "reshaped",
]);

/**
 * Records the events on which a node's `Phase` depends, and lets its parts wait for a condition.
 *
 * Stopping is not a phase. From `beginStop` until `stop`, new calls and reads are rejected, while
 * those in flight continue as the phase allows.
 */
export class Readiness {
  readonly #facts: Facts;
  readonly #explainMember: Parts["explainMember"];
  readonly #waiters: Waiters;
  readonly #onSettled = (): void => {
    if (--this.#pending === 0 && this.#isStopping) this.notify();
  };
  /** The number of tracked operations that have not settled. */
  #pending = 0;
  #isStopping = false;

  constructor({ program, replica, peers, firstRestore, clock, explainMember }: Parts) {
    this.#facts = {
      program,
      replica,
      peers,
      firstRestore,
      versionAtCatchUp: undefined,
      migration: "untried",
      stopError: undefined,
    };
    this.#explainMember = explainMember;
    this.#waiters = new Waiters(clock);
    replica.observe({ advanced: () => this.notify() });
  }

  get phase(): Phase {
    return phaseOf(this.#facts);
  }

  /** Whether a batch that is proposed now is likely to be applied. */
  get isReady(): boolean {
    return SERVICE[this.phase] === "serves-all";
  }

  get isReadable(): boolean {
    const service = SERVICE[this.phase];
    return service === "serves-all" || service === "serves-reads";
  }

  /** Whether the replica is intact, and is not served only because this node's code does not fit. */
  get hasOtherCode(): boolean {
    return OTHER_CODE.has(this.phase) && this.#facts.replica.isConverted;
  }

  /** Whether calls and reads fail without waiting. */
  get isRejecting(): boolean {
    const service = SERVICE[this.phase];
    return service === "rejects" || service === "fails";
  }

  /** Whether waiting is pointless, because only an operator can make this node ready. */
  get isHopeless(): boolean {
    return SERVICE[this.phase] === "fails";
  }

  /** Whether a rolling deployment may continue to the next node. */
  get allowsRollout(): boolean {
    return !this.#isStopping && allowsRollout(this.phase, this.#facts);
  }

  /** Whether the replica has applied everything that was committed before this node started. */
  get isCaughtUp(): boolean {
    return this.#facts.versionAtCatchUp !== undefined;
  }

  caughtUp(): void {
    this.#facts.versionAtCatchUp = this.#facts.replica.version;
    this.notify();
  }

  get migration(): MigrationOutcome {
    return this.#facts.migration;
  }

  recordMigration(outcome: MigrationOutcome): void {
    this.#facts.migration = outcome;
    this.notify();
  }

  get isStopping(): boolean {
    return this.#isStopping;
  }

  /** Rejects new calls and reads, while those in flight continue. */
  beginStop(): void {
    this.#isStopping = true;
    this.notify();
  }

  get isStopped(): boolean {
    return this.#facts.stopError !== undefined;
  }

  stop(cause?: Error): void {
    const message = cause ? `the node has stopped: ${cause.message}` : "the node has stopped";
    this.#facts.stopError ??= new ReplicationError("stopped", message, cause && { cause });
    this.notify();
  }

  requireRunning(): void {
    if (this.#facts.stopError) throw this.#facts.stopError;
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

  /** Calls `callback` asynchronously once the state is readable, unless the node stops first. */
  whenReadable(callback: () => void): void {
    const run = (): void => {
      if (this.isReadable) callback();
      else if (!this.isStopped) this.whenReadable(callback);
    };
    void this.until(() => this.isReadable, Infinity).then(() => defer(run));
  }

  /** The error for an operation that gave up waiting. `consequence` starts a timeout's message. */
  unavailable(consequence: string): ReplicationError {
    return (
      errorOf(this.phase, this.#facts) ??
      new ReplicationError("unavailable", `${consequence}: ${this.describe()}`)
    );
  }

  describe(): string {
    return this.explain().join("; ") || "the cluster did not respond in time";
  }

  explain(): string[] {
    const own = describePhase(this.phase, this.#facts);
    const others = this.isStopped ? [] : this.#explainMember();
    return own === undefined ? [...others] : [own, ...others];
  }
}
