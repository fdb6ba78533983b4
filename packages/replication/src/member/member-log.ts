import type { Clock } from "@quorate/runtime";
import { Listeners } from "@quorate/runtime/internal";
import { is } from "@quorate/runtime/options/internal";
import { checkOpenSession, NO_OPTIONS, checkPropose, checkRead } from "../call-arguments.ts";
import type { NodeMetrics } from "../driver/consensus-node.ts";
import { warnOfFailure } from "../driver/failure.ts";
import type { MemberStatus } from "../driver/member-status.ts";
import { DEFAULT_TIMEOUT_MS } from "../driver/node-options.ts";
import {
  type MembershipChange,
  type ReconfigurableNode,
  type ReconfigureOptions,
  RECONFIGURE_RULES,
  validatedChange,
} from "../driver/reconfigurable-log.ts";
import type { Outcome, RejectedOutcome } from "../outcome.ts";
import type {
  OpenSessionOptions,
  ProposeOptions,
  ReadOptions,
  ReadResult,
  WaitOptions,
} from "../replicated-log.ts";
import { ReplicationError, validate } from "../replication-error.ts";
import type { StateMachine } from "../state-machine.ts";
import { Waiters } from "../waiters.ts";

/** Maximum number of calls that wait for the node to start. Further ones fail immediately. */
const MAX_WAITING_CALLS = 10_000;
const NO_LEADER: RejectedOutcome = { kind: "rejected", reason: "not-leader" };

/**
 * The log of a member: a stable wrapper around its consensus node, which is replaced if the member
 * loses its data and joins again. An empty member cannot start that node before it knows whether it
 * creates a cluster or joins one. While it waits, this behaves like a follower without a leader:
 * linearizable reads and calls with `forward` wait, and other proposals are rejected.
 */
export class MemberLog<S extends StateMachine> implements ReconfigurableNode<S> {
  readonly #clock: Clock;
  readonly #leaderListeners = new Listeners<[leader: string | undefined, term: number]>();
  readonly #failureListeners = new Listeners<[error: ReplicationError]>();
  readonly #waitingCalls: Waiters;
  #node: ReconfigurableNode<S>;
  /**
   * Why the member waits for a cluster. Set from `wait` until the end of `run`, or until `stop`.
   */
  #waitReason: string | undefined;
  #failure: ReplicationError | undefined;
  #isStopped = false;

  /** @param unstarted A node that is never started. It provides the status until `run`. */
  constructor(unstarted: ReconfigurableNode<S>, clock: Clock) {
    this.#node = unstarted;
    this.#clock = clock;
    this.#waitingCalls = new Waiters(clock);
  }

  /** Holds calls back until the next `run` has finished. */
  wait(reason: string): void {
    if (!this.#isStopped) this.#waitReason = reason;
  }

  /** Starts `node` in place of the previous one. The caller handles its failures. */
  async run(node: ReconfigurableNode<S>): Promise<void> {
    await this.#node.stop();
    if (this.#isStopped)
      throw new ReplicationError("stopped", "the node was stopped while starting");
    this.#node = node;
    node.onLeader((leader, term) => this.#leaderListeners.emit(leader, term));
    await node.start();
    this.#endWait();
  }

  /** Stops the log permanently and notifies the failure listeners. */
  fail(error: ReplicationError): void {
    if (this.#isStopped) return;
    this.#failure = error;
    this.stop().catch(() => {});
    if (this.#failureListeners.size === 0) warnOfFailure(this.status().nodeId, error);
    this.#failureListeners.emit(error);
  }

  /** Does nothing, because the member starts its log. */
  async start(): Promise<void> {}

  stop(): Promise<void> {
    this.#isStopped = true;
    this.#endWait();
    return this.#node.stop();
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.stop();
  }

  get machine(): S {
    return this.#node.machine;
  }

  /** @internal */
  get isEncrypted(): boolean {
    return this.#node.isEncrypted === true;
  }

  propose(command: Uint8Array, options: ProposeOptions = NO_OPTIONS): Promise<Outcome> {
    return this.#waitReason
      ? this.#proposeLater(command, options)
      : this.#node.propose(command, options);
  }

  async openSession(options: OpenSessionOptions = {}): Promise<Outcome<number>> {
    if (!this.#waitReason) return this.#node.openSession(options);
    checkOpenSession(options);
    const rest = options.forward && (await this.#afterWait(options));
    return rest ? this.#node.openSession(rest) : NO_LEADER;
  }

  read<A>(query: (state: S) => A, options: ReadOptions = {}): Promise<ReadResult<A>> {
    return this.#waitReason ? this.#readLater(query, options) : this.#node.read(query, options);
  }

  async reconfigure(
    change: MembershipChange,
    options?: ReconfigureOptions,
  ): Promise<Outcome<readonly string[]>> {
    if (!this.#waitReason) return this.#node.reconfigure(change, options);
    validatedChange(change);
    validate.options("reconfigure", options, RECONFIGURE_RULES);
    return NO_LEADER;
  }

  async transferLeadership(to?: string): Promise<string> {
    if (this.#waitReason) throw new ReplicationError("unavailable", this.#waitReason);
    return this.#node.transferLeadership(to);
  }

  async takeSnapshot(): Promise<void> {
    if (!this.#waitReason) await this.#node.takeSnapshot();
  }

  status(): MemberStatus {
    const status = this.#node.status();
    return this.#waitReason && status.role === "stopped" ? { ...status, role: "follower" } : status;
  }

  storageIdOf(node: string): number | undefined {
    return this.#node.storageIdOf?.(node);
  }

  hasStoredTerm(): boolean {
    return this.#node.hasStoredTerm?.() ?? true;
  }

  hasUncommittedConfiguration(): boolean {
    return this.#node.hasUncommittedConfiguration?.() ?? false;
  }

  metrics(): NodeMetrics {
    return this.#node.metrics();
  }

  explain(): string[] {
    if (this.#failure) return [`the node has stopped: ${this.#failure.message}`];
    return this.#waitReason ? [this.#waitReason] : this.#node.explain();
  }

  onLeader(listener: (leader: string | undefined, term: number) => void): () => void {
    validate.argument("listener", listener, is.function);
    return this.#leaderListeners.add(listener);
  }

  onFailure(listener: (error: ReplicationError) => void): () => void {
    validate.argument("listener", listener, is.function);
    return this.#failureListeners.add(listener);
  }

  async #proposeLater(command: Uint8Array, options: ProposeOptions): Promise<Outcome> {
    checkPropose(command, options);
    // The caller may reuse its buffer and its session object.
    const copy = new Uint8Array(command);
    const session = options.session && { session: { ...options.session } };
    const rest = options.forward && (await this.#afterWait({ ...options, ...session }));
    return rest ? this.#node.propose(copy, rest) : NO_LEADER;
  }

  async #readLater<A>(query: (state: S) => A, options: ReadOptions): Promise<ReadResult<A>> {
    checkRead(query, options);
    if (options.consistency === "stale") return { index: 0, value: query(this.machine) };
    const rest = await this.#afterWait(options);
    options.signal?.throwIfAborted();
    if (rest) return this.#node.read(query, rest);
    throw new ReplicationError("unavailable", `cannot read: ${this.#waitReason}`);
  }

  /**
   * Waits for `#waitReason` to clear, and resolves to the options with the time that is left.
   * Resolves to `undefined` if the call times out or aborts first, or too many calls are waiting.
   */
  async #afterWait<Options extends WaitOptions>(options: Options): Promise<Options | undefined> {
    const { signal, timeoutMs = DEFAULT_TIMEOUT_MS } = options;
    signal?.throwIfAborted();
    if (this.#waitingCalls.size >= MAX_WAITING_CALLS) return undefined;
    const deadlineMs = this.#clock.now() + timeoutMs;
    await this.#waitingCalls.until(() => !this.#waitReason, deadlineMs, signal);
    if (this.#waitReason) return undefined;
    return { ...options, timeoutMs: Math.max(1, deadlineMs - this.#clock.now()) };
  }

  #endWait(): void {
    this.#waitReason = undefined;
    this.#waitingCalls.notify();
  }
}
