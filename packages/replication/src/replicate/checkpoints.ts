import type { Clock } from "@quorate/runtime";
import { outsideTraces } from "@quorate/runtime/tracing/internal";
import type { ReplicatedLog } from "../replicated-log.ts";
import { type Checkpoint, CODE_NOTICE, encodeEntry } from "./entry.ts";
import type { Peers } from "./peers.ts";
import type { Readiness } from "./readiness.ts";
import type { Replica } from "./replica.ts";

interface Parts {
  readonly log: ReplicatedLog<Replica>;
  readonly readiness: Readiness;
  readonly peers: Peers;
  readonly clock: Clock;
  readonly alwaysConfirms: boolean;
  /** The longest delay that leaves a waiting call enough time to finish. */
  readonly maxDelayMs: number;
}

/** A follower writes a checkpoint after this long without one, as when the leader is out of sync. */
const FOLLOWER_CHECKPOINT_MS = 500;
/** Time in which a healthy member of any release writes a checkpoint. */
export const CHECKPOINT_WAIT_MS: number = 2 * FOLLOWER_CHECKPOINT_MS;
/** Members may run different code for this long after a `CODE_NOTICE`. */
const DEPLOYMENT_STEP_MS = 600_000;

/**
 * Writes this node's checkpoints, and decides whether its results wait for one (confirming).
 *
 * A checkpoint is a log entry with the hashes of calls. The first one to cover a call verifies it,
 * and puts every replica with other hashes out of sync. A notice (`CODE_NOTICE`) is an entry that a
 * restarted node commits, because its code may have changed. It makes all nodes confirm results.
 */
export class Checkpoints {
  readonly #parts: Parts;
  readonly #replica: Replica;
  readonly #hasRestarted: boolean;
  #noticeAtMs = -Infinity;
  #owesNotice = false;
  /** The first unverified call, and when `step` first saw it. */
  #oldest = { index: Infinity, sinceMs: 0 };
  /** The number of pending calls of `verify`. */
  #waits = 0;
  #isWriting = false;
  #isClosed = false;

  constructor(parts: Parts) {
    this.#parts = parts;
    this.#replica = parts.log.machine;
    this.#hasRestarted = parts.log.status().lastIndex > 0;
  }

  get mayCodeDiffer(): boolean {
    const { clock, peers } = this.#parts;
    const isRecent = clock.now() - this.#noticeAtMs < DEPLOYMENT_STEP_MS;
    return peers.hasOtherSource || (isRecent && !peers.isAlone);
  }

  get isConfirming(): boolean {
    return this.#parts.alwaysConfirms || this.mayCodeDiffer;
  }

  /** Whether this node, as the leader, writes the checkpoint of every call without delay. */
  get writesFirst(): boolean {
    return this.isConfirming && this.#parts.readiness.isReadable && !this.#isClosed;
  }

  /** Same as `ReplicaObserver.advanced`. */
  advanced(): void {
    if (this.#isUrgent) this.#startWriting();
  }

  /** Same as `ReplicaObserver.codeMayDiffer`. */
  noticed(): void {
    this.#noticeAtMs = this.#parts.clock.now();
    if (this.#parts.readiness.isCaughtUp) this.verify(() => {});
  }

  /**
   * Schedules another notice if this node has ever seen one, because a divergence suggests that the
   * deployment is not over.
   */
  diverged(): void {
    this.#owesNotice = this.#noticeAtMs > -Infinity;
  }

  /**
   * Announces a restart, and resolves to whether the node may now serve and write checkpoints.
   * Results of the calls before the notice may have been returned without confirmation, so the
   * members that ran those calls get the first turn to write their checkpoint.
   */
  async announce(): Promise<boolean> {
    const { peers, readiness, clock, maxDelayMs } = this.#parts;
    const replica = this.#replica;
    if (peers.isAlone || !(this.#hasRestarted || replica.isUsed)) return true;
    if (!(await this.#commit(CODE_NOTICE))) return false;
    const { index } = replica;
    // Calls in the restored snapshot need not wait: it holds the hashes of the code that ran them.
    while (replica.isTrusted && replica.unverifiedIndex <= replica.restoredIndex) {
      if (!(await this.#commit(replica.checkpoint(replica.restoredIndex)))) return false;
    }
    const waitMs = Math.max(CHECKPOINT_WAIT_MS, peers.isAnyServing ? maxDelayMs : 0);
    await readiness.until(
      () => !replica.isTrusted || replica.unverifiedIndex > index,
      clock.now() + waitMs,
    );
    return true;
  }

  /** Same as `Replica.whenVerified`, and writes the checkpoints that it takes. */
  verify(done: (isTrue: boolean) => void): void {
    this.#waits++;
    this.#replica.whenVerified((isTrue) => {
      this.#waits--;
      done(isTrue);
    });
    this.advanced();
  }

  /** Resolves to whether a result that was computed from the current state may be returned. */
  async confirm(deadlineMs: number, signal?: AbortSignal): Promise<boolean> {
    if (!this.isConfirming) return true;
    let outcome: boolean | undefined;
    this.verify((isTrue) => (outcome = isTrue));
    await this.#parts.readiness.until(() => outcome !== undefined, deadlineMs, signal);
    return outcome === true;
  }

  /** Same as `confirm`, for as long as this node has a leader, however busy it is. */
  async confirmWhileConnected(signal: AbortSignal): Promise<boolean> {
    if (!this.isConfirming) return true;
    const { log, readiness, clock } = this.#parts;
    let outcome: boolean | undefined;
    this.verify((isTrue) => (outcome = isTrue));
    const isDecided = (): boolean => outcome !== undefined || signal.aborted || readiness.isStopped;
    do await readiness.until(isDecided, clock.now() + CHECKPOINT_WAIT_MS, signal);
    while (!isDecided() && log.status().leader !== undefined);
    return outcome === true;
  }

  /** Call this periodically once the node has caught up. */
  async step(): Promise<void> {
    const { log, clock, maxDelayMs } = this.#parts;
    if (this.#owesNotice) this.#owesNotice = !(await this.#commit(CODE_NOTICE));
    if (!this.#canWrite) return;
    const index = this.#replica.unverifiedIndex;
    if (index !== this.#oldest.index) this.#oldest = { index, sinceMs: clock.now() };
    const waitedMs = clock.now() - this.#oldest.sinceMs;
    const isOverdue = waitedMs >= Math.min(FOLLOWER_CHECKPOINT_MS, maxDelayMs);
    if (isOverdue || this.#isUrgent || log.status().role === "leader") this.#startWriting();
  }

  /** Writes no further checkpoint, and waits for the one in flight. */
  close(deadlineMs: number): Promise<void> {
    this.#isClosed = true;
    return this.#parts.readiness.until(() => !this.#isWriting, deadlineMs);
  }

  /**
   * Whether to write a checkpoint without delay. A follower leaves it to the leader if it can,
   * because the first checkpoint wins and the follower may be the node with edited code.
   */
  get #isUrgent(): boolean {
    const { log, peers, readiness } = this.#parts;
    const isAwaited = this.#waits > 0 || (readiness.isCaughtUp && !!this.#replica.transfer);
    if (!(isAwaited || this.writesFirst) || !this.#canWrite) return false;
    const { role, leader } = log.status();
    return role === "leader" || (isAwaited && !peers.writesFirst(leader));
  }

  get #canWrite(): boolean {
    return (
      !this.#isClosed &&
      this.#replica.unverifiedCalls > 0 &&
      this.#replica.isTrusted &&
      !this.#parts.readiness.isStopped
    );
  }

  #startWriting(): void {
    if (this.#isWriting) return;
    this.#isWriting = true;
    outsideTraces(() => this.#write()).catch((error: unknown) =>
      this.#parts.readiness.stop(error as Error),
    );
  }

  /** After a failure, the next `step` retries. */
  async #write(): Promise<void> {
    // The replica may be in the middle of `apply`.
    await Promise.resolve();
    while (this.#canWrite && (await this.#commit(this.#replica.checkpoint()))) {
      if (!this.#isUrgent) break;
    }
    this.#isWriting = false;
    if (this.#isClosed) this.#parts.readiness.notify();
  }

  /** Resolves to whether the local replica has applied the entry. */
  async #commit(entry: Checkpoint): Promise<boolean> {
    const { log, readiness, clock } = this.#parts;
    // A checkpoint that commits after its timeout still counts, but a notice would be repeated.
    const outcome = await log.propose(encodeEntry(entry), {
      forward: true,
      ...(entry !== CODE_NOTICE && { timeoutMs: CHECKPOINT_WAIT_MS }),
    });
    if (outcome.kind !== "committed") return false;
    const isApplied = (): boolean => this.#replica.index >= outcome.index;
    await readiness.until(isApplied, clock.now() + this.#parts.maxDelayMs + CHECKPOINT_WAIT_MS);
    return isApplied();
  }
}
