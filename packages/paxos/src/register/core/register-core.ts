import type { Persisted } from "@quorate/replication/internal";
import type { BackoffOptions, Random } from "@quorate/runtime";
import { isPending, MAX_HELD_REQUESTS } from "../../core/admission-rules.ts";
import type { Ballot } from "../../core/ballot.ts";
import { BallotSource } from "../../core/ballot-source.ts";
import type { Identity } from "../../core/identity.ts";
import { Persistence, type Write } from "../../core/persistence.ts";
import type { QuorumSystem } from "../../core/quorum/quorum-system.ts";
import { Collector, type CollectorOptions } from "./collector.ts";
import { unanimousQuorumsOf, quorumsOf } from "./config-quorums.ts";
import { ForgottenKeys } from "./forgotten-keys.ts";
import type { Frame } from "./frame.ts";
import { FrameOutbox, type OutgoingFrame } from "./frame-outbox.ts";
import type { Item, PromisingReply } from "./item.ts";
import { KeyStates } from "./key-states.ts";
import type { Operation } from "./operation.ts";
import type { RegisterOutcome } from "./outcome.ts";
import { RegisterAcceptor } from "./register-acceptor.ts";
import { type RegisterConfig, voterOf } from "./register-config.ts";
import { RegisterProposer, type RegisterProposerOptions } from "./register-proposer.ts";
import type { KeyState, RegisterRecord } from "./register-record.ts";

/** Options for `RegisterCore`. The caller validates them. */
export interface RegisterCoreOptions
  extends BackoffOptions, CollectorOptions, RegisterProposerOptions {
  /** Delay before an unanswered message is resent, in ms. */
  readonly retransmitMs: number;
  /** Memory for the states of recently used keys. */
  readonly cacheBytes: number;
  /** Maximum number of bytes that wait for the disk. */
  readonly maxPendingBytes: number;
}

/** The durable state of a node, apart from its keys. */
export interface RecoveredRegister {
  readonly identity: Identity;
  readonly config: RegisterConfig;
  readonly forgotten: Ballot;
}

/** The effects that a core has produced since the last call of `ready`. */
export interface RegisterReady {
  /** Send these now, in order, without waiting for `write`. */
  readonly messages: readonly OutgoingFrame[];
  /** Persist this, then pass the proof to `persisted`. The last record of each key wins. */
  readonly write: Write<RegisterRecord> | undefined;
  /** Read the states of these keys and pass them to `loaded`. */
  readonly reads: readonly string[];
  /** Operations that have finished. */
  readonly settled: readonly {
    readonly operation: Operation;
    readonly outcome: RegisterOutcome<unknown>;
  }[];
}

/** Maximum number of requests that wait for a disk read. */
const MAX_PARKED = 20_000;

/**
 * The proposers and acceptors of all keys on one node, as a synchronous state machine without I/O.
 * Its inputs are operations, frames, completed reads and writes, and elapsed time. `ready` returns
 * the resulting effects.
 *
 * Source: Rystsov, "CASPaxos: Replicated State Machines without logs", 2018.
 *
 * @throws {PaxosError} `invariant-broken` from any input. The node must then stop.
 */
export class RegisterCore {
  readonly #outbox: FrameOutbox;
  readonly #persistence = new Persistence<RegisterRecord, PromisingReply>();
  readonly #states: KeyStates;
  readonly #forgotten: ForgottenKeys;
  readonly #acceptor: RegisterAcceptor;
  readonly #proposer: RegisterProposer;
  readonly #collector: Collector;
  /** Requests that arrived before this node's admission. Holding them saves a retransmission. */
  readonly #held: (readonly [from: string, item: Item])[] = [];
  #identity: Identity;
  #config: RegisterConfig;
  #quorums: QuorumSystem;
  #unanimous: QuorumSystem;
  #votes: boolean;
  #settled: { operation: Operation; outcome: RegisterOutcome<unknown> }[] = [];
  #nowMs = 0;

  constructor(options: RegisterCoreOptions, recovered: RecoveredRegister, random: Random) {
    const { identity, config, forgotten } = recovered;
    this.#identity = identity;
    this.#config = config;
    this.#quorums = quorumsOf(config);
    this.#unanimous = unanimousQuorumsOf(config);
    this.#votes = voterOf(config, identity) !== undefined;
    this.#outbox = new FrameOutbox(identity.node);
    this.#states = new KeyStates(options.cacheBytes);
    this.#forgotten = new ForgottenKeys(forgotten);
    this.#forgotten.raise(config.forgotten);
    const ballots = new BallotSource(identity);
    ballots.observe(this.#forgotten.highest);
    this.#acceptor = new RegisterAcceptor({
      states: this.#states,
      forgotten: this.#forgotten,
      persistence: this.#persistence,
      ballots,
      reply: (to, reply) => this.#outbox.send(to, reply),
      notEmpty: (key) => this.#collector.remove(key),
      emptied: (key, by) => this.#collector.add(key, by === identity.node, this.#nowMs),
      maxParked: MAX_PARKED,
      maxPendingBytes: options.maxPendingBytes,
    });
    let sequence = 0;
    this.#proposer = new RegisterProposer(options, {
      incarnation: identity.incarnation,
      ballots,
      random: random.fork("backoff"),
      options,
      quorums: () => this.#quorums,
      unanimous: () => this.#unanimous,
      nextMark: () => ({ incarnation: identity.incarnation, sequence: ++sequence }),
      send: (to, request) => this.#outbox.send(to, request),
      broadcast: (request) => this.#outbox.broadcast(request, this.#quorums.nodes),
      settle: (operation, outcome) => this.#settle(operation, outcome),
    });
    this.#collector = new Collector(options, random.fork("collector"), (operation) =>
      this.#proposer.submit(operation),
    );
  }

  get identity(): Identity {
    return this.#identity;
  }

  get quorums(): QuorumSystem {
    return this.#quorums;
  }

  get config(): RegisterConfig {
    return this.#config;
  }

  /** Whether this node is an acceptor of the configuration. */
  get votes(): boolean {
    return this.#votes;
  }

  /** Whether the current configuration is durable. */
  get isSettled(): boolean {
    return this.#acceptor.isSettled;
  }

  /** This acceptor's garbage-collection fence; see `ForgottenKeys`. */
  get forgotten(): Ballot {
    return this.#forgotten.highest;
  }

  get proposer(): Pick<RegisterProposer, "operations" | "busyKeys" | "promisedKeys"> {
    return this.#proposer;
  }

  get collector(): Pick<Collector, "waiting" | "collected"> {
    return this.#collector;
  }

  /** Bytes that are being written or are queued for the next write. */
  get pendingBytes(): number {
    return this.#persistence.pendingBytes;
  }

  get keysInMemory(): number {
    return this.#states.size;
  }

  /** The core's clock: the sum of all `tick` calls. */
  get nowMs(): number {
    return this.#nowMs;
  }

  /** Starts an operation, or rejects it as `overloaded`. */
  submit(operation: Operation): void {
    if (this.#proposer.submit(operation)) return;
    this.#settled.push({ operation, outcome: { kind: "rejected", reason: "overloaded" } });
  }

  /** Cancels an operation. */
  abort(operation: Operation): void {
    this.#proposer.abort(operation);
  }

  /** Settles all operations in flight as `stopped`. */
  stop(): void {
    this.#proposer.stop();
  }

  /**
   * Handles a frame. Items of another epoch are dropped. A sender that is behind gets this node's
   * configuration, and one that is ahead gets an `epoch` frame, which requests the newer one.
   */
  receive(from: string, frame: Frame): void {
    if (frame.kind === "config") return this.adopt(frame.config);
    const { epoch } = this.#config;
    if (frame.epoch < epoch) {
      return this.#outbox.control(from, { kind: "config", config: this.#config });
    }
    if (frame.epoch > epoch) return this.#outbox.control(from, { kind: "epoch", epoch });
    if (frame.kind === "epoch") return;
    for (const item of frame.items) this.#receive(from, item);
  }

  /** Adopts a decided configuration, unless its epoch is not newer than the current one. */
  adopt(config: RegisterConfig): void {
    if (config.epoch <= this.#config.epoch) return;
    const before = voterOf(this.#config, this.#identity);
    const now = voterOf(config, this.#identity);
    this.#config = config;
    this.#quorums = quorumsOf(config);
    this.#unanimous = unanimousQuorumsOf(config);
    this.#votes = now !== undefined;
    this.#held.length = 0;
    // This node has just become an acceptor, so any keys from an earlier membership are stale.
    if (now && now.joined !== before?.joined) this.#acceptor.reset();
    const { forgotten } = config;
    if (this.#forgotten.raise(forgotten)) {
      this.#persistence.record({ kind: "forgotten", ballot: forgotten });
    }
    this.#acceptor.waitFor(this.#persistence.record({ kind: "config", config }));
    this.#acceptor.dropParked();
    this.#outbox.clear();
    this.#proposer.reconfigured();
  }

  /** Applies a change to this node's admission. */
  setIdentity(identity: Identity): void {
    this.#identity = identity;
    this.#votes = voterOf(this.#config, identity) !== undefined;
    for (const [from, item] of this.#held.splice(0)) this.#receive(from, item);
  }

  /** Sends the current configuration to `nodes`. */
  announce(nodes: Iterable<string>): void {
    const frame: Frame = { kind: "config", config: this.#config };
    for (const node of nodes) this.#outbox.control(node, frame);
  }

  /** Handles the result of a disk read; see `RegisterReady.reads`. */
  loaded(key: string, state: KeyState): void {
    this.#acceptor.loaded(key, state);
  }

  /** Queues the tombstones found at startup for garbage collection. */
  collectLater(keys: Iterable<string>): void {
    for (const key of keys) this.#collector.add(key, false, this.#nowMs);
  }

  /** Whether any operation or collection needs `tick` to be called. */
  get awaitsTime(): boolean {
    return this.#proposer.operations > 0 || this.#collector.waiting > 0;
  }

  /** Advances time. Returns false if nothing was waiting for it. */
  tick(elapsedMs: number): boolean {
    const { awaitsTime } = this;
    this.#nowMs += elapsedMs;
    this.#proposer.tick(elapsedMs, this.#nowMs);
    if (this.#votes) this.#collector.tick(this.#nowMs);
    this.#states.shrink(this.#persistence.proof.sequence);
    return awaitsTime;
  }

  /** Reports that a write and all earlier writes are durable. */
  persisted(proof: Persisted): void {
    this.#persistence.persisted(proof);
  }

  /** Takes the effects produced since the last call. */
  ready(): RegisterReady {
    this.#persistence.release((to, message) => this.#outbox.send(to, message));
    // Items for this node skip the network, but wait for the disk like any other.
    for (let own = this.#outbox.takeOwn(); own.length > 0; own = this.#outbox.takeOwn()) {
      for (const item of own) this.#receive(this.#identity.node, item);
    }
    const settled = this.#settled;
    if (settled.length > 0) this.#settled = [];
    return {
      messages: this.#outbox.take(this.#config.epoch, this.#quorums.nodes),
      write: this.#persistence.takeWrite(),
      reads: this.#acceptor.takeReads(),
      settled,
    };
  }

  #receive(from: string, item: Item): void {
    switch (item.type) {
      case "prepare":
      case "accept":
      case "query":
      case "forget":
        if (this.#votes) this.#acceptor.receive(from, item);
        else if (item.type === "prepare" || item.type === "query") this.#hold(from, item);
        return undefined;
      case "promise":
      case "accepted":
      case "answer":
      case "forgotten":
      case "nack":
        return this.#proposer.receive(from, item);
    }
  }

  #hold(from: string, item: Item): void {
    if (!isPending(this.#identity) || this.#held.length >= MAX_HELD_REQUESTS) return;
    this.#held.push([from, item]);
  }

  #settle(operation: Operation, outcome: RegisterOutcome<unknown>): void {
    if (operation.kind === "collect") {
      const isDone = outcome.kind === "committed" && outcome.result === true;
      return this.#collector.finished(operation, isDone, this.#nowMs);
    }
    this.#settled.push({ operation, outcome });
  }
}
