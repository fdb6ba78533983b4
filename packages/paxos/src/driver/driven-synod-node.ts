import {
  Engine,
  type Persisted,
  startTicking,
  trySend,
  warnOfFailure,
} from "@quorate/replication/internal";
import type { Clock, Random, Timer } from "@quorate/runtime";
import { Listeners } from "@quorate/runtime/internal";
import { is } from "@quorate/runtime/options/internal";
import { describeMetrics } from "@quorate/runtime/metrics/internal";
import type { Transport, Unsubscribe } from "@quorate/transport";
import type { AcceptorState } from "../core/acceptor-state.ts";
import { formatBallot } from "../core/ballot.ts";
import type { Write } from "../core/persistence.ts";
import type { Message } from "../core/synod/message.ts";
import { decodeMessage, encodeMessage } from "../core/synod/message-codec.ts";
import { SynodCore } from "../core/synod/synod-core.ts";
import type { ValidatedSynodOptions } from "../options.ts";
import { PaxosError, type PaxosErrorCode, validate } from "../paxos-error.ts";
import type { SynodStorage } from "../storage/synod-storage.ts";
import { Admission } from "./admission.ts";
import { failureChannel, messageChannel } from "./channels.ts";
import type { SynodMetrics, SynodNode, SynodStatus } from "./synod-node.ts";
import { Waiters } from "./waiters.ts";
import { SYNOD_METRICS } from "../metric-tables.ts";

const TICKS_PER_RETRANSMIT = 4;
const WAIT_RULES = { signal: is.abortSignal };

interface Dependencies {
  readonly transport: Transport;
  readonly storage: SynodStorage;
  readonly clock: Clock;
  readonly random: Random;
}

type SynodEngine = Engine<
  Message<Uint8Array>,
  Write<AcceptorState<Uint8Array>>,
  Persisted,
  SynodCore<Uint8Array>
>;

/** Connects a `SynodCore` to its callers, the transport and the storage. */
export class DrivenSynodNode implements SynodNode {
  readonly #options: ValidatedSynodOptions;
  readonly #dependencies: Dependencies;
  readonly #protocol: string;
  readonly #waiters: Waiters<Uint8Array>;
  readonly #failureListeners = new Listeners<[error: PaxosError]>();
  readonly #counters = { sent: 0, dropped: 0, received: 0, refused: 0 };
  #engine: SynodEngine | undefined;
  /** The callers' copy of the chosen value. The core sends its own copy to other nodes. */
  #chosen: Uint8Array | undefined;
  #admission: Admission | undefined;
  #failure: PaxosError | undefined;
  #starting: Promise<void> | undefined;
  #stopping: Promise<void> | undefined;
  #unsubscribe: Unsubscribe | undefined;
  #ticker: Timer | undefined;

  constructor(options: ValidatedSynodOptions, dependencies: Dependencies) {
    this.#options = options;
    this.#dependencies = dependencies;
    this.#protocol = `quorate/paxos/${options.name}`;
    this.#waiters = new Waiters(options.maxWaiting);
  }

  start(): Promise<void> {
    this.#starting ??= this.#start();
    return this.#starting;
  }

  async #start(): Promise<void> {
    const { storage, transport, random, clock } = this.#dependencies;
    const { identity, state } = await storage.load(this.#options.quorums);
    if (this.#stopping) {
      await storage.close();
      throw this.#stoppedError();
    }
    const admission: Admission = new Admission(
      {
        transport,
        protocol: `${this.#protocol}/admission`,
        storage,
        clock,
        retransmitMs: this.#options.retransmitMs,
        quorums: () => this.#options.quorums,
        isInitial: (node) => this.#options.quorums.nodes.includes(node),
        votes: () => engine.core.acceptor !== undefined,
        outvoted: (error) => this.#fail(error.code, error),
        changed: (next) => engine.input((core) => core.setIdentity(next)),
        failed: (cause) => this.#fail("storage-failed", cause),
      },
      identity,
    );
    this.#admission = admission;
    const nodeRandom = random.fork(`paxos/${this.#options.name}/${transport.nodeId}`);
    const engine: SynodEngine = new Engine({
      core: new SynodCore(this.#options, admission.identity, state, nodeRandom),
      send: (to, message) => admission.whenTrusted(to, () => this.#send(to, message)),
      persist: (write) => storage.persist(write),
      ready: () => this.#publishChosen(),
      failed: (code, cause) => this.#fail(code, cause),
    });
    this.#engine = engine;
    try {
      this.#unsubscribe = transport.onMessage(this.#protocol, (from, bytes) => {
        if (admission.trusts(from)) this.#receive(engine, from, bytes);
      });
      admission.start();
    } catch (error) {
      // Typically another Synod with the same name uses this transport. Release the directory.
      await this.stop();
      throw error;
    }
    const stepMs = Math.max(1, this.#options.retransmitMs / TICKS_PER_RETRANSMIT);
    this.#ticker = startTicking(clock, stepMs, (elapsedMs) => {
      engine.input((core) => core.tick(elapsedMs));
    });
  }

  stop(): Promise<void> {
    this.#stopping ??= this.#shutDown();
    return this.#stopping;
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.stop();
  }

  async propose(
    value: Uint8Array,
    options?: { readonly signal?: AbortSignal },
  ): Promise<Uint8Array> {
    validate.argument("value", value, is.bytes);
    const { signal } = validate.options("propose", options, WAIT_RULES);
    const { maxValueBytes } = this.#options;
    if (value.length > maxValueBytes) {
      throw new PaxosError(
        "too-large",
        `the value has ${value.length} bytes, more than maxValueBytes (${maxValueBytes})`,
      );
    }
    if (this.chosen) return this.chosen;
    const engine = this.#requireRunning();
    const chosen = this.#waiters.wait(signal);
    engine.input((core) => core.propose(copyOf(value)));
    return chosen;
  }

  async whenChosen(options?: { readonly signal?: AbortSignal }): Promise<Uint8Array> {
    const { signal } = validate.options("whenChosen", options, WAIT_RULES);
    if (this.chosen) return this.chosen;
    this.#requireRunning().input((core) => core.learnActively());
    return this.#waiters.wait(signal);
  }

  get chosen(): Uint8Array | undefined {
    const chosen = this.#engine?.core.chosen;
    this.#chosen ??= chosen && copyOf(chosen.value);
    return this.#chosen;
  }

  onFailure(listener: (error: PaxosError) => void): () => void {
    validate.argument("listener", listener, is.function);
    return this.#failureListeners.add(listener);
  }

  status(): SynodStatus {
    const core = this.#engine?.core;
    const isRunning = core && !this.#stopping;
    return {
      nodeId: this.#dependencies.transport.nodeId,
      phase: isRunning ? core.proposer.phase : "stopped",
      ballot: isRunning ? core.proposer.ballot : undefined,
      votes: core?.acceptor !== undefined || this.#admission?.isPresumedVoter === true,
      promised: core?.acceptor?.state.promised,
      isChosen: core?.chosen !== undefined,
    };
  }

  explain(): string[] {
    if (this.#failure) return [`the node has stopped: ${this.#failure.message}`];
    const mismatch = this.#admission?.mismatch();
    return [...(mismatch ? [mismatch] : []), ...explain(this.status(), this.#admission?.explain())];
  }

  metrics(): SynodMetrics {
    const { sent, dropped, received, refused } = this.#counters;
    const metrics = {
      messagesSent: sent,
      messagesDropped: dropped,
      messagesReceived: received,
      messagesRefused: refused,
      waiting: this.#waiters.size,
    };
    return describeMetrics(metrics, (writer) =>
      writer.table("quorate_synod", SYNOD_METRICS, metrics),
    );
  }

  #receive(engine: SynodEngine, from: string, bytes: Uint8Array): void {
    let message: Message<Uint8Array>;
    try {
      message = decodeMessage(bytes);
    } catch (error) {
      if (!(error instanceof PaxosError)) throw error;
      this.#counters.refused++;
      return;
    }
    this.#counters.received++;
    if (messageChannel.hasSubscribers) {
      messageChannel.publish({ nodeId: this.#dependencies.transport.nodeId, from, message });
    }
    engine.input((core) => core.receive(from, message));
  }

  #send(to: string, message: Message<Uint8Array>): void {
    const { transport } = this.#dependencies;
    const isSent = trySend(transport, to, this.#protocol, encodeMessage(message));
    this.#counters[isSent ? "sent" : "dropped"]++;
  }

  #publishChosen(): void {
    const { chosen } = this;
    if (chosen) this.#waiters.resolveAll(chosen);
  }

  #requireRunning(): SynodEngine {
    if (this.#stopping) throw this.#stoppedError();
    if (!this.#engine)
      throw new PaxosError("not-started", "the node is not started; await start() first");
    return this.#engine;
  }

  #stoppedError(): PaxosError {
    return new PaxosError("stopped", "the node is not running", { cause: this.#failure });
  }

  /** Stops the node after a fatal error and notifies the failure listeners. */
  #fail(code: PaxosErrorCode, cause: unknown): void {
    if (this.#failure || this.#stopping) return;
    const reason = cause instanceof Error ? cause.message : String(cause);
    this.#failure = new PaxosError(code, reason, { cause });
    const { nodeId } = this.#dependencies.transport;
    failureChannel.publish({ nodeId, error: this.#failure });
    this.#stopping = this.#shutDown().catch(() => {});
    if (this.#failureListeners.size === 0) warnOfFailure(nodeId, this.#failure);
    this.#failureListeners.emit(this.#failure);
  }

  async #shutDown(): Promise<void> {
    this.#ticker?.cancel();
    this.#unsubscribe?.();
    this.#waiters.rejectAll(this.#stoppedError());
    // A start in progress notices the stop and closes the storage itself.
    if (!this.#engine) return this.#starting?.catch(() => {});
    await Promise.all([this.#engine.stop(), this.#admission?.stop()]);
    await this.#dependencies.storage.close();
  }
}

/** Copies bytes and keeps their class. `Buffer`'s own `slice` would share the memory. */
function copyOf(value: Uint8Array): Uint8Array {
  return Uint8Array.prototype.slice.call(value);
}

/** Returns human-readable reasons why the node does not know the chosen value yet. */
function explain(
  { nodeId, phase, ballot, votes, isChosen }: SynodStatus,
  admissionWait: string | undefined,
): string[] {
  if (phase === "stopped") return [`${nodeId} is not running`];
  if (isChosen) return [];
  const reasons: string[] = [];
  if (admissionWait) reasons.push(admissionWait);
  else if (!votes)
    reasons.push(`${nodeId} does not vote: its data was lost, or it is not an acceptor`);
  if (phase === "idle") reasons.push(`${nodeId} has not proposed or learned a value`);
  if (phase === "backoff")
    reasons.push(`${nodeId} was preempted by a higher ballot and will retry`);
  if (ballot && phase === "prepare") {
    reasons.push(`ballot ${formatBallot(ballot)} waits for a phase-1 quorum to promise`);
  }
  if (ballot && phase === "accept") {
    reasons.push(`ballot ${formatBallot(ballot)} waits for a phase-2 quorum to accept`);
  }
  return reasons;
}
