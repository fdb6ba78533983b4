import { compareBallots, isSameBallot } from "../../core/ballot.ts";
import type { Message, Nack } from "./message.ts";
import type { Member, Role } from "./member.ts";
import { Phase1 } from "./phase1.ts";

/** A prepare from this slot requests no entries. It only restarts the acceptor's election timer. */
const BEYOND_ANY_LOG = 2 ** 52;

/** Runs phase 1 for all slots that are not known to be decided. */
export class Candidate implements Role {
  readonly name = "candidate";
  readonly #member: Member;
  readonly #phase1: Phase1;
  #remainingMs: number;
  #sincePrepareMs = 0;
  /**
   * The nodes whose promise may be in transit, with the time since the first and the last call of
   * `arriving` for each.
   */
  readonly #arrivals = new Map<string, { sinceFirstMs: number; sinceLastMs: number }>();

  constructor(member: Member, phase1: Phase1) {
    this.#member = member;
    this.#phase1 = phase1;
    this.#remainingMs = member.randomElectionTimeoutMs();
  }

  /** Phase 1a. */
  start(): void {
    const { ballot } = this.#phase1;
    this.#member.promiseItself(ballot, this.#phase1.cursorOf(this.#member.id)!);
    this.#prepare();
  }

  /** Retransmits the prepare to nodes that have not promised, since either message may be lost. */
  tick(elapsedMs: number): void {
    this.#remainingMs -= elapsedMs;
    if (this.#remainingMs <= 0) return this.#member.become.preVote();
    for (const arrival of this.#arrivals.values()) {
      arrival.sinceFirstMs += elapsedMs;
      arrival.sinceLastMs += elapsedMs;
    }
    this.#sincePrepareMs += elapsedMs;
    if (this.#sincePrepareMs >= this.#member.options.heartbeatMs) this.#prepare();
  }

  /**
   * Extends the campaign while a frame that may be a promise has been arriving for `forMs`.
   * `sinceFirstMs - forMs` is the time spent on earlier frames that brought no promise. Once that
   * reaches an election timeout, the sender gets no further extension.
   */
  arriving(from: string, forMs: number): void {
    const { configuration, options } = this.#member;
    if (!configuration.has(from) || this.#phase1.cursorOf(from) === undefined) return;
    const sinceFirstMs = this.#arrivals.get(from)?.sinceFirstMs ?? 0;
    if (sinceFirstMs - forMs >= options.electionTimeoutMs) return;
    this.#arrivals.set(from, { sinceFirstMs, sinceLastMs: 0 });
    this.#remainingMs = Math.max(this.#remainingMs, options.electionTimeoutMs);
  }

  receive(from: string, message: Message): void {
    if (message.type === "nack") return this.#handleNack(message);
    if (message.type !== "promise" || !this.#phase1.add(from, message)) return;
    this.#arrivals.delete(from);
    this.#remainingMs = Math.max(this.#remainingMs, this.#member.options.electionTimeoutMs);
    if (this.#phase1.hasQuorum(this.#member.configuration)) {
      return this.#member.become.lead(this.#phase1);
    }
    if (message.next > 0) {
      const { ballot } = this.#phase1;
      this.#member.outbox.send(from, { type: "prepare", ballot, from: message.next });
    }
  }

  /** Called after slots were learned as decided. Phase 1 no longer needs to cover them. */
  learned(): void {
    this.#phase1.decidedUpTo(this.#member.acceptor.decided);
    // The frames so far held those slots and the promise follows them, so the wait starts again.
    for (const arrival of this.#arrivals.values()) arrival.sinceFirstMs = 0;
  }

  #handleNack({ ballot, promised }: Nack): void {
    this.#member.observe(promised);
    const isOutbid = isSameBallot(ballot, this.#phase1.ballot);
    if (isOutbid && compareBallots(promised, ballot) !== 0) this.#member.become.follow(undefined);
  }

  #isArriving(node: string): boolean {
    const sinceLastMs = this.#arrivals.get(node)?.sinceLastMs ?? Infinity;
    return sinceLastMs < this.#member.options.electionTimeoutMs / 2;
  }

  /**
   * Requests the missing promises, except those in transit. While one is in transit, nodes with
   * nothing to send are prepared from `BEYOND_ANY_LOG`, so that they do not start a campaign.
   */
  #prepare(): void {
    this.#sincePrepareMs = 0;
    const { outbox, id, configuration } = this.#member;
    const isWaiting = configuration.nodes.some((node) => this.#isArriving(node));
    for (const node of configuration.nodes) {
      const cursor = this.#isArriving(node) ? undefined : this.#phase1.cursorOf(node);
      const from = cursor ?? (isWaiting ? BEYOND_ANY_LOG : undefined);
      if (node === id || from === undefined) continue;
      outbox.send(node, { type: "prepare", ballot: this.#phase1.ballot, from });
    }
  }
}
