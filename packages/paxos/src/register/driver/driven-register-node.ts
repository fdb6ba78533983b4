import { setMaxListeners } from "node:events";
import { Engine, type Persisted, startTicking, warnOfFailure } from "@quorate/replication/internal";
import type { Clock, Random, Timer } from "@quorate/runtime";
import { Listeners } from "@quorate/runtime/internal";
import { describeValue, is, type OptionRules } from "@quorate/runtime/options/internal";
import { describeMetrics } from "@quorate/runtime/metrics/internal";
import type { Transport, Unsubscribe } from "@quorate/transport";
import type { Write } from "../../core/persistence.ts";
import { requireNodes } from "../../core/quorum/quorum-system.ts";
import { Admission } from "../../driver/admission.ts";
import { failureChannel } from "../../driver/channels.ts";
import { PaxosError, type PaxosErrorCode, validate } from "../../paxos-error.ts";
import type { Frame } from "../core/frame.ts";
import type { Current, Decision } from "../core/operation.ts";
import type { RegisterOutcome, Versioned } from "../core/outcome.ts";
import type { RegisterConfig } from "../core/register-config.ts";
import { RegisterCore, type RegisterReady } from "../core/register-core.ts";
import type { KeyState, RegisterRecord } from "../core/register-record.ts";
import type { Version } from "../core/version.ts";
import type {
  CallOptions,
  CompareAndSetResult,
  Expected,
  RegisterMetrics,
  RegisterNode,
  RegisterStatus,
} from "../register-node.ts";
import type { ValidatedRegisterOptions } from "../register-options.ts";
import type { RegisterStorage } from "../storage/register-storage.ts";
import { Call } from "./call.ts";
import { ChangeDeadline } from "./change-deadline.ts";
import { comparing, copying, deleting, getting, setting, updating } from "./decisions.ts";
import { explainRegister } from "./explain-register.ts";
import { FrameLink } from "./frame-link.ts";
import { KeyCopy } from "./key-copy.ts";
import { MemberChange, type MemberChangeParts } from "./member-change.ts";
import { serveMembers } from "./member-service.ts";
import { REGISTER_METRICS } from "../../metric-tables.ts";

const CALL_RULES: OptionRules<CallOptions> = {
  signal: is.abortSignal,
  timeoutMs: is.number({ min: 1, max: Infinity }),
};
const NO_OPTIONS: CallOptions = {};
const TICKS_PER_RETRANSMIT = 4;
const MAX_BYTES_PER_CHARACTER = 3;
const ENCODER = new TextEncoder();

interface Dependencies {
  readonly transport: Transport;
  readonly storage: RegisterStorage;
  readonly clock: Clock;
  readonly random: Random;
}

type RegisterEngine = Engine<Frame, Write<RegisterRecord>, Persisted, RegisterCore>;

/** Connects a `RegisterCore` to its callers, the transport and the storage. */
export class DrivenRegisterNode implements RegisterNode {
  readonly #options: ValidatedRegisterOptions;
  readonly #dependencies: Dependencies;
  readonly #link: FrameLink;
  readonly #failureListeners = new Listeners<[error: PaxosError]>();
  #engine: RegisterEngine | undefined;
  #admission: Admission | undefined;
  #failure: PaxosError | undefined;
  #starting: Promise<void> | undefined;
  #stopping: Promise<void> | undefined;
  #unsubscribe: readonly Unsubscribe[] = [];
  #ticker: Timer | undefined;
  #change: MemberChange | undefined;
  /** The copy of the current joint configuration, which the next `changeMembers` resumes. */
  #copy: KeyCopy | undefined;
  /** Ends the wait of `stop` for operations in flight. */
  #endDrain: (() => void) | undefined;

  constructor(options: ValidatedRegisterOptions, dependencies: Dependencies) {
    this.#options = options;
    this.#dependencies = dependencies;
    this.#link = new FrameLink(dependencies.transport, this.#protocol);
  }

  start(): Promise<void> {
    this.#starting ??= this.#start();
    return this.#starting;
  }

  async #start(): Promise<void> {
    const { storage, transport, random, clock } = this.#dependencies;
    const loaded = await storage.load();
    if (this.#stopping) {
      await storage.close();
      throw new PaxosError("stopped", "the node was stopped while it was starting");
    }
    const admission: Admission = new Admission(
      {
        transport,
        protocol: `${this.#protocol}/admission`,
        storage,
        clock,
        retransmitMs: this.#options.retransmitMs,
        quorums: () => engine.core.quorums,
        // Only initial members have 0 instead of a storage ID.
        isInitial: (node) =>
          engine.core.config.members.some((each) => each.node === node && each.storageId === 0),
        pinned: (node) => {
          const { members, next = [] } = engine.core.config;
          return [...members, ...next].find((each) => each.node === node)?.storageId;
        },
        votes: () => engine.core.votes,
        outvoted: (error) => this.#fail(error.code, error),
        changed: (next) => engine.input((core) => core.setIdentity(next)),
        failed: (cause) => this.#fail("storage-failed", cause),
      },
      loaded.identity,
    );
    this.#admission = admission;
    const nodeRandom = random.fork(`register/${this.#options.name}/${transport.nodeId}`);
    const engine: RegisterEngine = new Engine({
      core: new RegisterCore(
        this.#options,
        { ...loaded, identity: admission.identity },
        nodeRandom,
      ),
      send: (to, message) => admission.whenTrusted(to, () => this.#link.send(to, message)),
      persist: (write) => storage.persist(write),
      ready: (ready) => {
        this.#carryOut(engine, ready);
        admission.update();
        if (this.#copy?.config.epoch !== engine.core.config.epoch) this.#copy = undefined;
        this.#ensureTicking(engine);
        if (engine.core.proposer.operations === 0) this.#endDrain?.();
      },
      failed: (code, cause) => this.#fail(code, cause),
    });
    this.#engine = engine;
    engine.input((core) => core.collectLater(loaded.empty));
    const { core } = engine;
    const receive = (from: string, frame: Frame): void => {
      if (admission.trusts(from)) engine.input((each) => each.receive(from, frame));
    };
    try {
      this.#unsubscribe = [
        this.#link.listen(receive, {
          hasCapacity: () => core.pendingBytes < this.#options.maxPendingBytes,
        }),
        serveMembers(transport, this.#memberProtocol, { core, storage, admission }),
      ];
      admission.start();
    } catch (error) {
      // Typically another register with the same name uses this transport. Release the directory.
      await this.stop();
      throw error;
    }
  }

  /** Ticks from an input until nothing waits for time, so that an idle node has no timer. */
  #ensureTicking(engine: RegisterEngine): void {
    const stepMs = Math.max(1, this.#options.retransmitMs / TICKS_PER_RETRANSMIT);
    this.#ticker ??= startTicking(this.#dependencies.clock, stepMs, (elapsedMs) => {
      engine.tick(elapsedMs);
      if (engine.core.awaitsTime) return;
      this.#ticker?.cancel();
      this.#ticker = undefined;
    });
  }

  stop(): Promise<void> {
    this.#stopping ??= this.#shutDown();
    return this.#stopping;
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.stop();
  }

  async get(key: string, options?: CallOptions): Promise<RegisterOutcome<Versioned | undefined>> {
    return this.#call(this.#validKey(key), "read", getting, options);
  }

  async set(
    key: string,
    value: Uint8Array,
    options?: CallOptions,
  ): Promise<RegisterOutcome<Version>> {
    this.#validKey(key);
    validate.argument("value", value, is.bytes);
    if (this.#isTooLarge(value)) return { kind: "rejected", reason: "too-large" };
    return this.#call(key, "write", setting(value), options);
  }

  async compareAndSet(
    key: string,
    expected: Expected,
    value: Uint8Array | undefined,
    options?: CallOptions,
  ): Promise<RegisterOutcome<CompareAndSetResult>> {
    this.#validKey(key);
    if (value !== undefined) {
      validate.argument("value", value, is.bytes);
      if (this.#isTooLarge(value)) return { kind: "rejected", reason: "too-large" };
    }
    return this.#call(key, "write", comparing(expected, value), options);
  }

  async update(
    key: string,
    change: (current: Uint8Array | undefined) => Uint8Array | null | undefined,
    options?: CallOptions,
  ): Promise<RegisterOutcome<Versioned | undefined>> {
    validate.argument("change", change, is.function);
    const decide = updating(change, this.#options.maxValueBytes);
    return this.#call(this.#validKey(key), "write", decide, options);
  }

  async delete(key: string, options?: CallOptions): Promise<RegisterOutcome<boolean>> {
    return this.#call(this.#validKey(key), "write", deleting, options);
  }

  async changeMembers(
    members: readonly string[],
    options?: CallOptions,
  ): Promise<RegisterOutcome<readonly string[]>> {
    requireNodes(members, "members");
    const { signal, timeoutMs } = validate.options("changeMembers", options, CALL_RULES);
    const engine = this.#requireStarted();
    if (this.#change) return { kind: "rejected", reason: "overloaded" };
    // Each concurrent write adds a listener, which would cause a warning on the caller's signal.
    const own = new AbortController();
    setMaxListeners(Infinity, own.signal);
    const abort = (): void => own.abort();
    if (signal?.aborted) abort();
    signal?.addEventListener("abort", abort);
    const deadline = new ChangeDeadline(this.#dependencies.clock, timeoutMs);
    const parts = this.#memberChangeParts(engine, deadline, own.signal);
    this.#change = new MemberChange(parts, [...members]);
    try {
      return await this.#change.run();
    } finally {
      this.#change = undefined;
      signal?.removeEventListener("abort", abort);
    }
  }

  onFailure(listener: (error: PaxosError) => void): () => void {
    validate.argument("listener", listener, is.function);
    return this.#failureListeners.add(listener);
  }

  status(): RegisterStatus {
    const core = this.#engine?.core;
    const names = (members: RegisterConfig["members"]): string[] => members.map(({ node }) => node);
    const next = core?.config.next;
    return {
      nodeId: this.#dependencies.transport.nodeId,
      isRunning: core !== undefined && !this.#stopping,
      epoch: core?.config.epoch ?? 0,
      members: core ? names(core.config.members) : this.#options.members,
      nextMembers: next && names(next),
      votes: core?.votes === true || this.#admission?.isPresumedVoter === true,
    };
  }

  explain(): string[] {
    if (this.#failure) return [`the node has stopped: ${this.#failure.message}`];
    const mismatch = this.#admission?.mismatch();
    return [
      ...(mismatch ? [mismatch] : []),
      ...explainRegister(this.status(), this.metrics(), this.#admission?.explain()),
      ...(this.#change?.explain() ?? []),
    ];
  }

  metrics(): RegisterMetrics {
    const { sent, dropped, received, refused } = this.#link;
    const core = this.#engine?.core;
    const disk = core && this.#dependencies.storage.metrics();
    const metrics = {
      framesSent: sent,
      framesDropped: dropped,
      framesReceived: received,
      framesRefused: refused,
      operations: core?.proposer.operations ?? 0,
      busyKeys: core?.proposer.busyKeys ?? 0,
      promisedKeys: core?.proposer.promisedKeys ?? 0,
      keysInMemory: core?.keysInMemory ?? 0,
      keysOnDisk: disk?.keys ?? 0,
      indexBytes: disk?.indexBytes ?? 0,
      logRecords: disk?.records ?? 0,
      keysToCollect: core?.collector.waiting ?? 0,
      keysCollected: core?.collector.collected ?? 0,
    };
    return describeMetrics(metrics, (writer) =>
      writer.table("quorate_register", REGISTER_METRICS, metrics),
    );
  }

  get #protocol(): string {
    return `quorate/paxos/register/${this.#options.name}`;
  }

  get #memberProtocol(): string {
    return `${this.#protocol}/members`;
  }

  #call<R>(
    key: string,
    kind: "read" | "write" | "copy",
    decide: (current: Current) => Decision<R>,
    options?: CallOptions,
  ): RegisterOutcome<R> | Promise<RegisterOutcome<R>> {
    const { signal, timeoutMs = this.#options.timeoutMs } =
      options === undefined ? NO_OPTIONS : validate.options("an operation", options, CALL_RULES);
    const engine = this.#requireStarted();
    if (this.#stopping) return { kind: "rejected", reason: "stopped" };
    if (kind !== "read" && engine.core.pendingBytes >= this.#options.maxPendingBytes) {
      return { kind: "rejected", reason: "overloaded" };
    }
    if (signal?.aborted) return { kind: "rejected", reason: "aborted" };
    const call = new Call(key, kind, decide, engine.core.nowMs + timeoutMs, signal);
    const outcome = call.outcome(() => engine.input((core) => core.abort(call)));
    engine.input((core) => core.submit(call));
    return outcome;
  }

  /** Settles finished calls and starts disk reads. A synchronous read completes in this turn. */
  #carryOut(
    engine: RegisterEngine,
    { reads, settled }: Pick<RegisterReady, "reads" | "settled">,
  ): void {
    for (const { operation, outcome } of settled) (operation as Call<unknown>).settle(outcome);
    for (const key of reads) this.#read(engine, key);
  }

  #read(engine: RegisterEngine, key: string): void {
    const state = this.#dependencies.storage.read(key);
    const loaded = (found: KeyState): void => engine.input((core) => core.loaded(key, found));
    if (!(state instanceof Promise)) return loaded(state);
    state.then(loaded, (error: unknown) => this.#fail("storage-failed", error));
  }

  #memberChangeParts(
    engine: RegisterEngine,
    deadline: ChangeDeadline,
    signal: AbortSignal,
  ): MemberChangeParts {
    const { transport, clock } = this.#dependencies;
    return {
      transport,
      protocol: this.#memberProtocol,
      clock,
      maxOperations: this.#options.maxOperations,
      config: () => engine.core.config,
      admission: this.#admission!,
      deadline,
      copyOf: (config) => {
        if (this.#copy?.config.epoch !== config.epoch) this.#copy = new KeyCopy(config);
        return this.#copy;
      },
      write: async (key, decide) => this.#call(key, "write", decide, { signal }),
      // A shorter timeout would only queue the same values again on a slow link.
      rewrite: async (key) =>
        this.#call(key, "copy", copying, { signal, timeoutMs: deadline.remainingMs }),
      adopt: (config, nodes) =>
        engine.input((core) => {
          core.adopt(config);
          core.announce(new Set(nodes));
        }),
      cancellation: () => {
        if (this.#stopping) return "stopped";
        if (signal.aborted) return "aborted";
        return deadline.hasExpired ? "timeout" : undefined;
      },
    };
  }

  #validKey(key: string): string {
    validate.argument("key", key, is.string);
    const { maxKeyBytes } = this.#options;
    const isShort =
      key.length * MAX_BYTES_PER_CHARACTER <= maxKeyBytes ||
      ENCODER.encode(key).length <= maxKeyBytes;
    if (key !== "" && isShort && key.isWellFormed()) return key;
    const rule = `key must be a well-formed string of 1 to ${maxKeyBytes} bytes in UTF-8`;
    throw new PaxosError("invalid-option", `${rule}, not ${describeValue(key)}`);
  }

  #isTooLarge(value: Uint8Array): boolean {
    return value.length > this.#options.maxValueBytes;
  }

  #requireStarted(): RegisterEngine {
    if (this.#engine) return this.#engine;
    throw new PaxosError("not-started", "the node is not started; await start() first");
  }

  /** Stops the node after a fatal error and notifies the failure listeners. */
  #fail(code: PaxosErrorCode, cause: unknown): void {
    this.#endDrain?.();
    if (this.#failure || this.#stopping) return;
    const reason = cause instanceof Error ? cause.message : String(cause);
    this.#failure = new PaxosError(code, reason, { cause });
    const { nodeId } = this.#dependencies.transport;
    failureChannel.publish({ nodeId, error: this.#failure });
    this.#stopping = this.#shutDown().catch(() => {});
    if (this.#failureListeners.size === 0) warnOfFailure(nodeId, this.#failure);
    this.#failureListeners.emit(this.#failure);
  }

  /** Resolves when no operation is in flight, the node fails, or `drainTimeoutMs` has passed. */
  async #drain(): Promise<void> {
    const drained = new Promise<void>((resolve) => (this.#endDrain = resolve));
    const { clock } = this.#dependencies;
    const deadline = clock.setTimer(this.#options.drainTimeoutMs, () => this.#endDrain?.());
    await drained;
    deadline.cancel();
  }

  async #shutDown(): Promise<void> {
    const engine = this.#engine;
    // A start in progress notices the stop and closes the storage itself.
    if (!engine) return this.#starting?.catch(() => {});
    const mayDrain = !this.#failure && this.#options.drainTimeoutMs > 0;
    if (mayDrain && engine.core.proposer.operations > 0) await this.#drain();
    this.#ticker?.cancel();
    for (const unsubscribe of this.#unsubscribe) unsubscribe();
    engine.core.stop();
    this.#carryOut(engine, { settled: engine.core.ready().settled, reads: [] });
    await Promise.all([engine.stop(), this.#admission?.stop()]);
    await this.#dependencies.storage.close();
  }
}
