import { Backoff, type BackoffOptions, type Random } from "@quorate/runtime";
import { backoffBoundMs } from "@quorate/runtime/internal";
import { AcceptCount } from "../../core/accept-count.ts";
import { type Ballot, compareBallots, isSameBallot } from "../../core/ballot.ts";
import type { AcceptorState } from "../../core/acceptor-state.ts";
import type { BallotSource } from "../../core/ballot-source.ts";
import { PromiseCount } from "../../core/promise-count.ts";
import type { Proposal } from "../../core/proposal.ts";
import { NOBODY, type NodeSet, withNode } from "../../core/quorum/node-set.ts";
import type { QuorumSystem } from "../../core/quorum/quorum-system.ts";
import { Attempts } from "./attempts.ts";
import { type Cell, emptied, type Mark } from "./cell.ts";
import { decideBatch, type Settlement } from "./decide-batch.ts";
import { KeptState } from "./kept-state.ts";
import type { Accepted, Answer, Nack, Promised, Reply, Request } from "./item.ts";
import { KeyCollection } from "./key-collection.ts";
import type { Operation } from "./operation.ts";
import type { RegisterOutcome } from "./outcome.ts";
import { QueryTally } from "./query-tally.ts";
import { RewriteTally } from "./rewrite-tally.ts";

/** The dependencies that all key proposers of a node share. */
export interface KeyProposerParts {
  readonly incarnation: number;
  readonly ballots: BallotSource;
  readonly random: Random;
  readonly options: BackoffOptions & { readonly retransmitMs: number };
  /** Returns the quorums of the current configuration. */
  readonly quorums: () => QuorumSystem;
  /** Returns the quorums that need every acceptor. */
  readonly unanimous: () => QuorumSystem;
  readonly nextMark: () => Mark;
  /** Allocates a request ID that routes replies to `proposer`, and releases the ID `replaced`. */
  readonly route: (proposer: KeyProposer, replaced: number) => number;
  /** Retransmits a request to one acceptor. */
  readonly send: (to: string, request: Request) => void;
  readonly broadcast: (request: Request) => void;
  readonly settle: (operation: Operation, outcome: RegisterOutcome<unknown>) => void;
  /** Called when the proposer has no operations left. */
  readonly idle: (proposer: KeyProposer) => void;
}

/** The result of phase 1, which entitles the proposer to propose a value. */
interface Promises {
  readonly ballot: Ballot;
  /** The highest-ballot proposal that the quorum had accepted. */
  readonly highest: Proposal<Cell> | undefined;
}

type Phase =
  | { readonly name: "idle" }
  | { readonly name: "query"; readonly tally: QueryTally }
  | {
      readonly name: "prepare";
      readonly quorums: QuorumSystem;
      readonly promises: PromiseCount<Cell>;
      refused: NodeSet;
      forgotten: number;
    }
  | {
      readonly name: "accept";
      readonly quorums: QuorumSystem;
      readonly proposal: Proposal<Cell>;
      readonly accepts: AcceptCount;
      /** Promises for the next ballot, which are piggybacked on the acceptances. */
      readonly next: PromiseCount<Cell> | undefined;
      readonly settlements: readonly Settlement[];
      refused: NodeSet;
    }
  | { readonly name: "collect"; readonly collection: KeyCollection }
  | { readonly name: "backoff"; remainingMs: number };

const IDLE = { name: "idle" } as const;
const NO_OPERATIONS: readonly Operation[] = [];
/** Maximum number of operations in one ballot. The rest wait for the next. */
const MAX_BATCH = 256;
/** Maximum number of times that the retransmission delay doubles. */
const MAX_DOUBLINGS = 4;

/**
 * The proposer and the operation queue of one key. It runs one ballot at a time, for all operations
 * that queued up during the previous one. If the last acceptances carried promises for the next
 * ballot, it skips phase 1 (CASPaxos, §2.2.1).
 */
export class KeyProposer {
  readonly key: string;
  readonly #parts: KeyProposerParts;
  /** The request ID of the current batch, which routes replies to this proposer. */
  #id = 0;
  /** Operations that wait for the next ballot. */
  #queue: Operation[] = [];
  #batch: readonly Operation[] = NO_OPERATIONS;
  #phase: Phase = IDLE;
  /** The promised next ballot and the last accepted proposal. Valid only if `isReady`. */
  #kept: KeptState | undefined;
  #isReady = false;
  /**
   * The batch's proposals that changed the cell. While undefined, its writes have had no effect.
   */
  #attempts: Attempts<readonly Settlement[]> | undefined;
  #backoff: Backoff | undefined;
  /** Present once a batch with a `copy` has backed off in the current epoch. */
  #rewrites: RewriteTally | undefined;
  /** The number of rejected ballots of the current batch, in the current epoch. */
  #rejections = 0;
  #sinceSentMs = 0;
  #resent = 0;

  constructor(key: string, parts: KeyProposerParts) {
    this.key = key;
    this.#parts = parts;
  }

  get phase(): Phase["name"] {
    return this.#phase.name;
  }

  get id(): number {
    return this.#id;
  }

  /** Whether the next write needs only one round trip. */
  get isReady(): boolean {
    return this.#isReady;
  }

  /** The size of the value cached with the promise. */
  get keptBytes(): number {
    return this.#kept?.capacityBytes ?? 0;
  }

  submit(operation: Operation): void {
    if (this.#phase === IDLE) this.#start([operation]);
    else this.#queue.push(operation);
  }

  receive(from: string, reply: Reply): void {
    if (this.#phase.name === "collect") return this.#phase.collection.receive(from, reply);
    switch (reply.type) {
      case "promise":
        return this.#promised(from, reply);
      case "accepted":
        return this.#accepted(from, reply);
      case "answer":
        return this.#answered(from, reply);
      case "forgotten":
        return undefined;
      case "nack":
        return this.#rejected(from, reply);
    }
  }

  /** Advances time: ends a backoff, or retransmits to acceptors that have not responded. */
  tick(elapsedMs: number): void {
    const phase = this.#phase;
    if (phase.name === "backoff") {
      phase.remainingMs -= elapsedMs;
      if (phase.remainingMs <= 0) this.#prepare();
      return;
    }
    this.#sinceSentMs += elapsedMs;
    // Back off exponentially, because retransmissions make a slow acceptor slower.
    if (this.#sinceSentMs < backoffBoundMs(this.#parts.options.retransmitMs, this.#resent)) return;
    // The missing acceptors may be down. If the others have rejected the ballot or disagree about
    // the query, only a new ballot can succeed without them.
    const isRefused = (phase.name === "prepare" || phase.name === "accept") && phase.refused !== 0;
    if (isRefused) this.#retry();
    else if (phase.name === "query" && phase.tally.isQuorum) this.#prepare();
    else this.#retransmit();
  }

  /** Cancels the operations that match `isCanceled`. */
  cancel(
    isCanceled: (operation: Operation) => boolean,
    reason: "timeout" | "aborted" | "stopped",
  ): void {
    if (this.#queue.some(isCanceled)) {
      const canceled = this.#queue.filter(isCanceled);
      this.#queue = this.#queue.filter((operation) => !isCanceled(operation));
      for (const operation of canceled) this.#settleAs(operation, reason, false);
    }
    if (!this.#batch.some(isCanceled)) return;
    const canceled = this.#batch.filter(isCanceled);
    this.#batch = this.#batch.filter((operation) => !isCanceled(operation));
    const isProposed = this.#attempts !== undefined;
    for (const operation of canceled) {
      this.#settleAs(operation, reason, isProposed && operation.kind === "write");
    }
    if (this.#batch.length === 0) this.#finish();
  }

  /** Handles a configuration change: restarts the current batch with the new quorums. */
  reconfigured(): void {
    this.#rewrites = undefined;
    this.#isReady = false;
    if (this.#phase === IDLE) return;
    if (this.#phase.name === "collect") return this.#collected(false);
    this.#rejections = 0;
    if (this.#phase.name === "query") this.#query();
    else this.#prepare();
  }

  #start(batch: readonly Operation[]): void {
    this.#batch = batch;
    if (this.#batch.every(({ kind }) => kind === "read")) return this.#query();
    const kept = this.#isReady ? this.#kept?.state : undefined;
    this.#isReady = false;
    this.#id = this.#parts.route(this, this.#id);
    if (this.#batch[0]?.kind === "collect") return this.#collect();
    if (!kept) return this.#prepare();
    const promises = { ballot: kept.promised, highest: kept.accepted };
    // A cached promise always comes with a cell, so `forgotten` is not used.
    this.#propose(promises, 0, this.#parts.quorums());
  }

  /** Takes up to `MAX_BATCH` queued operations. A collection always runs alone. */
  #takeBatch(): readonly Operation[] {
    const queue = this.#queue;
    const at = queue.findIndex(({ kind }) => kind === "collect");
    const count = at === -1 ? queue.length : Math.max(1, at);
    return queue.splice(0, Math.min(count, MAX_BATCH));
  }

  #query(): void {
    this.#id = this.#parts.route(this, this.#id);
    this.#phase = { name: "query", tally: new QueryTally(this.#parts.quorums()) };
    this.#sinceSentMs = this.#resent = 0;
    this.#parts.broadcast({ type: "query", id: this.#id, key: this.key });
  }

  /** Phase 1a. */
  #prepare(): void {
    const quorums = this.#parts.quorums();
    const promises = new PromiseCount<Cell>(quorums, this.#parts.ballots.next());
    this.#phase = { name: "prepare", quorums, promises, refused: NOBODY, forgotten: 0 };
    this.#sinceSentMs = this.#resent = 0;
    const { ballot } = promises;
    this.#parts.broadcast({ type: "prepare", id: this.#id, key: this.key, ballot });
  }

  #promised(from: string, { ballot, accepted, forgotten }: Promised): void {
    const phase = this.#phase;
    if (phase.name !== "prepare" || !phase.promises.add(from, ballot, accepted)) return;
    phase.forgotten = Math.max(phase.forgotten, forgotten);
    if (phase.promises.isQuorum) this.#propose(phase.promises, phase.forgotten, phase.quorums);
  }

  /**
   * Phase 2a: applies the batch to the value that is or may be chosen, and proposes the result.
   * `forgotten` is the highest round that any acceptor of the quorum has garbage-collected.
   */
  #propose({ ballot, highest }: Promises, forgotten: number, quorums: QuorumSystem): void {
    const cell = highest?.value;
    const trace = this.#attempts?.trace(cell, forgotten);
    if (trace?.kind === "lost-track") return this.#lostTrack();
    if (trace?.kind === "applied") return this.#accept(ballot, cell!, trace.results, quorums);
    const decided = decideBatch(cell, this.#batch, this.#parts.nextMark, forgotten);
    if (!decided.cell && !this.#attempts) {
      // A quorum has no value and has just promised to reject earlier ballots, so nothing was
      // chosen. A cached promise would not prove this, but promises are cached only with a cell.
      return this.#settle(decided.settlements);
    }
    // Propose even an unchanged cell: an earlier attempt is void only once another is chosen.
    const proposed = decided.cell ?? emptied(forgotten);
    if (decided.cell && decided.cell !== cell) {
      const { sequence } = decided.cell.marks[0]!;
      this.#attempts ??= new Attempts(this.#parts.incarnation);
      this.#attempts.add(cell, ballot.round, sequence, decided.settlements);
    }
    this.#accept(ballot, proposed, decided.settlements, quorums);
  }

  #accept(
    ballot: Ballot,
    cell: Cell,
    settlements: readonly Settlement[],
    quorums: QuorumSystem,
  ): void {
    const { ballots, broadcast } = this.#parts;
    // After a rejection the key is contended, and a promise for the next ballot would only obstruct
    // the other proposers.
    const isUncontended = this.#rejections === 0;
    const next = isUncontended ? new PromiseCount<Cell>(quorums, ballots.next()) : undefined;
    const proposal = { ballot, value: cell };
    const accepts = new AcceptCount(quorums, ballot);
    this.#phase = {
      name: "accept",
      quorums,
      proposal,
      accepts,
      next,
      settlements,
      refused: NOBODY,
    };
    this.#sinceSentMs = this.#resent = 0;
    const { key } = this;
    broadcast({ type: "accept", id: this.#id, key, proposal, next: next?.ballot });
  }

  #accepted(from: string, { ballot, promisedNext }: Accepted): void {
    const phase = this.#phase;
    if (phase.name !== "accept" || !phase.accepts.add(from, ballot)) return;
    const { next, proposal } = phase;
    // The acceptor's promise for the next ballot implies that it last accepted this proposal.
    if (next && promisedNext) next.add(from, next.ballot, proposal);
    if (!phase.accepts.isQuorum) return;
    if (next?.isQuorum) this.#keep({ promised: next.ballot, accepted: proposal });
    this.#settle(phase.settlements);
  }

  #keep(state: AcceptorState<Cell>): void {
    this.#isReady = true;
    if (this.#kept) this.#kept.set(state);
    else this.#kept = new KeptState(state);
  }

  #answered(from: string, { accepted }: Answer): void {
    if (this.#phase.name !== "query") return this.#countRewrite(from, accepted);
    const { tally } = this.#phase;
    tally.add(from, accepted);
    const { agreed } = tally;
    if (agreed) {
      const mark = this.#parts.nextMark;
      this.#settle(decideBatch(agreed.cell, this.#batch, mark, 0).settlements);
    } else if (!tally.mayAgree) {
      this.#prepare();
    }
  }

  /**
   * Handles a reply to the query that `#retry` sends for a `copy`. A copy may never win a ballot
   * against a busy writer. It commits without one once the accepted ballot has risen on a quorum,
   * because the other writer has then rewritten the key in this epoch.
   */
  #countRewrite(from: string, accepted: Proposal<Cell> | undefined): void {
    if (accepted) this.#rewrites?.add(from, accepted.ballot);
    if (!this.#rewrites?.isQuorum) return;
    const copies = this.#batch.filter(isCopy);
    this.#batch = this.#batch.filter((operation) => !isCopy(operation));
    for (const copy of copies) this.#parts.settle(copy, { kind: "committed", result: undefined });
    if (this.#batch.length === 0) this.#finish();
  }

  #rejected(from: string, { ballot, promised }: Nack): void {
    this.#parts.ballots.observe(promised);
    const phase = this.#phase;
    if (phase.name !== "prepare" && phase.name !== "accept") return;
    const current = phase.name === "prepare" ? phase.promises.ballot : phase.proposal.ballot;
    if (!isSameBallot(ballot, current) || compareBallots(promised, current) <= 0) return;
    const { quorums } = phase;
    phase.refused = withNode(phase.refused, quorums.nodes, from);
    const left = (2 ** quorums.nodes.length - 1) & ~phase.refused;
    const isPossible =
      phase.name === "prepare" ? quorums.isPhase1Quorum(left) : quorums.isPhase2Quorum(left);
    if (!isPossible) this.#retry();
  }

  /**
   * Retries a rejected ballot. The first retry is immediate, because this node's ballots may simply
   * be low. Further rejections indicate contention and back off.
   */
  #retry(): void {
    const { options, random } = this.#parts;
    if (++this.#rejections === 1) return this.#prepare();
    const { minBackoffMs, maxBackoffMs } = options;
    this.#backoff ??= new Backoff({ minBackoffMs, maxBackoffMs }, random);
    this.#phase = { name: "backoff", remainingMs: this.#backoff.next() };
    if (!this.#batch.some(isCopy)) return;
    this.#rewrites ??= new RewriteTally(this.#parts.quorums());
    this.#parts.broadcast({ type: "query", id: this.#id, key: this.key });
  }

  /** Ends a batch whose earlier proposals may or may not be chosen. Reads are safe to retry. */
  #lostTrack(): void {
    const readers = this.#batch.filter(({ kind }) => kind === "read");
    for (const operation of this.#batch) {
      if (operation.kind === "read") continue;
      this.#parts.settle(operation, { kind: "unknown", reason: "lost-track" });
    }
    this.#queue.unshift(...readers);
    this.#finish();
  }

  #collect(): void {
    const collection = new KeyCollection(this.key, this.#id, this.#parts, {
      sent: () => (this.#sinceSentMs = this.#resent = 0),
      finished: (isDone) => this.#collected(isDone),
    });
    this.#phase = { name: "collect", collection };
    collection.start();
  }

  /** Finishes a collection. `isDone` is false if it must be retried. */
  #collected(isDone: boolean): void {
    const [operation] = this.#batch;
    if (operation) this.#parts.settle(operation, { kind: "committed", result: isDone });
    this.#finish();
  }

  #settle(settlements: readonly Settlement[]): void {
    for (const { operation, outcome } of settlements) {
      if (this.#batch.includes(operation)) this.#parts.settle(operation, outcome);
    }
    this.#finish();
  }

  #finish(): void {
    // An idle proposer must not reference finished operations. It lives in V8's old generation, and
    // would keep them alive until the next major collection.
    this.#phase = IDLE;
    this.#batch = NO_OPERATIONS;
    this.#attempts = undefined;
    this.#backoff = undefined;
    this.#rewrites = undefined;
    this.#rejections = 0;
    if (this.#queue.length > 0) this.#start(this.#takeBatch());
    else this.#parts.idle(this);
  }

  #settleAs(
    operation: Operation,
    reason: "timeout" | "aborted" | "stopped",
    mayTakeEffect: boolean,
  ): void {
    const rejected = reason === "timeout" ? "unavailable" : reason;
    this.#parts.settle(
      operation,
      mayTakeEffect ? { kind: "unknown", reason } : { kind: "rejected", reason: rejected },
    );
  }

  #retransmit(): void {
    this.#sinceSentMs = 0;
    this.#resent = Math.min(this.#resent + 1, MAX_DOUBLINGS);
    const phase = this.#phase;
    if (phase.name === "collect") return phase.collection.retransmit();
    const { send, quorums } = this.#parts;
    const { key } = this;
    const id = this.#id;
    for (const node of quorums().nodes) {
      if (phase.name === "query" && !phase.tally.has(node)) send(node, { type: "query", id, key });
      if (phase.name === "prepare" && !phase.promises.has(node)) {
        send(node, { type: "prepare", id, key, ballot: phase.promises.ballot });
      }
      if (phase.name === "accept" && !phase.accepts.has(node)) {
        const { proposal, next } = phase;
        send(node, { type: "accept", id, key, proposal, next: next?.ballot });
      }
    }
  }
}

function isCopy({ kind }: Operation): boolean {
  return kind === "copy";
}
