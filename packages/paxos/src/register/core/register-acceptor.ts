import { accept, type AcceptorState, promise } from "../../core/acceptor-state.ts";
import type { Ballot } from "../../core/ballot.ts";
import type { BallotSource } from "../../core/ballot-source.ts";
import type { Persistence } from "../../core/persistence.ts";
import type { Cell } from "./cell.ts";
import { type ForgottenKeys, mayForget } from "./forgotten-keys.ts";
import type { Accept, Forget, Nack, Prepare, PromisingReply, Query, Request } from "./item.ts";
import { KeyEntry, type KeyStates } from "./key-states.ts";
import type { KeyState, RegisterRecord } from "./register-record.ts";

/** The dependencies of a `RegisterAcceptor`. */
export interface RegisterAcceptorParts {
  readonly states: KeyStates;
  readonly forgotten: ForgottenKeys;
  readonly persistence: Persistence<RegisterRecord, PromisingReply>;
  /** Observes every ballot received, so that this node's next ballot is high enough. */
  readonly ballots: BallotSource;
  /** Sends a reply that depends only on durable state. */
  readonly reply: (to: string, reply: PromisingReply | Nack) => void;
  /** Called when a proposal of node `by` leaves a tombstone, which must be collected later. */
  readonly emptied: (key: string, by: string) => void;
  /** Called when a tombstone is replaced by a value or removed. */
  readonly notEmpty: (key: string) => void;
  /** Maximum number of requests that wait for a disk read. Further requests are dropped. */
  readonly maxParked: number;
  /** Requests that need a write are dropped while this many bytes wait for the disk. */
  readonly maxPendingBytes: number;
}

/** Approximate size of a record without its key and value. */
const RECORD_OVERHEAD_BYTES = 256;

/** A request that waits for its key to be read from disk. */
interface Parked {
  readonly from: string;
  readonly request: Request;
}

/** An acceptor for many keys, which applies the single-decree rules to each key. */
export class RegisterAcceptor {
  readonly #parts: RegisterAcceptorParts;
  readonly #parked = new Map<string, Parked[]>();
  #parkedCount = 0;
  #reads: string[] = [];
  /** Keys whose disk reads were in flight during a reset. */
  readonly #outdatedReads = new Set<string>();
  /** The sequence number of the write that persists the last reset. */
  #resetIn = 0;
  /** The sequence number of the write that persists the current configuration. */
  #configWrittenIn = 0;

  constructor(parts: RegisterAcceptorParts) {
    this.#parts = parts;
  }

  /** Withholds promises and acceptances until write `sequence` is durable. */
  waitFor(sequence: number): void {
    this.#configWrittenIn = sequence;
  }

  /** Whether the current configuration is durable. */
  get isSettled(): boolean {
    return this.#configWrittenIn <= this.#parts.persistence.proof.sequence;
  }

  receive(from: string, request: Request): void {
    const entry = this.#parts.states.get(request.key) ?? this.#knownAbsent(request.key);
    if (entry) this.#handle(from, request, entry);
    else this.#park(from, request);
  }

  /** Handles the result of a disk read that `takeReads` requested. */
  loaded(key: string, state: KeyState): void {
    const parked = this.#parked.get(key) ?? [];
    this.#parked.delete(key);
    this.#parkedCount -= parked.length;
    const isOutdated = this.#outdatedReads.delete(key);
    const entry = new KeyEntry(isOutdated ? undefined : state, 0);
    this.#parts.states.add(key, entry);
    for (const { from, request } of parked) this.#handle(from, request, entry);
  }

  /** Takes the keys that must be read from disk. */
  takeReads(): readonly string[] {
    const reads = this.#reads;
    if (reads.length > 0) this.#reads = [];
    return reads;
  }

  /**
   * Discards all keys. Called when this node joins as an acceptor, because the other members may
   * have deleted and garbage-collected the values that it accepted in an earlier membership.
   */
  reset(): void {
    this.#parts.states.clear();
    for (const key of this.#parked.keys()) this.#outdatedReads.add(key);
    this.#resetIn = this.#parts.persistence.record({ kind: "reset" });
  }

  /** Drops the waiting requests after a configuration change. Their senders retry them. */
  dropParked(): void {
    for (const parked of this.#parked.values()) parked.length = 0;
    this.#parkedCount = 0;
  }

  /** Until a reset is durable, the disk still has the old keys and must not be read. */
  #knownAbsent(key: string): KeyEntry | undefined {
    const { persistence, states } = this.#parts;
    if (this.#resetIn <= persistence.proof.sequence) return undefined;
    const entry = new KeyEntry(undefined, this.#resetIn);
    states.add(key, entry);
    return entry;
  }

  #park(from: string, request: Request): void {
    if (this.#parkedCount >= this.#parts.maxParked) return;
    this.#parkedCount++;
    const parked = this.#parked.get(request.key);
    if (parked) {
      parked.push({ from, request });
      return;
    }
    this.#parked.set(request.key, [{ from, request }]);
    this.#reads.push(request.key);
  }

  #handle(from: string, request: Request, entry: KeyEntry): void {
    const { persistence, maxPendingBytes } = this.#parts;
    // This node's own requests are dropped too: thousands may reach phase 2 at the same time.
    if (request.type !== "query" && persistence.pendingBytes >= maxPendingBytes) return undefined;
    switch (request.type) {
      case "prepare":
        return this.#prepare(from, request, entry);
      case "accept":
        return this.#accept(from, request, entry);
      case "query":
        return this.#query(from, request, entry);
      case "forget":
        return this.#forget(from, request, entry);
    }
  }

  #prepare(from: string, { id, key, ballot }: Prepare, entry: KeyEntry): void {
    const { forgotten, ballots } = this.#parts;
    ballots.observe(ballot);
    const state = forgotten.stateOf(entry.state);
    const next = promise(state, ballot);
    if (!next) return this.#reject(from, id, ballot, state);
    this.#update(key, entry, state, next);
    const { round } = forgotten.highest;
    this.#reply(from, entry, {
      type: "promise",
      id,
      ballot,
      accepted: next.accepted,
      forgotten: round,
    });
  }

  #accept(from: string, { id, key, proposal, next }: Accept, entry: KeyEntry): void {
    const { forgotten, ballots } = this.#parts;
    const { ballot } = proposal;
    ballots.observe(next ?? ballot);
    // A duplicate accept succeeds, although the original also promised a higher ballot.
    const isRepeated = entry.hasAccepted(ballot);
    // Unless this is a duplicate, the accepted value is replaced and need not be copied.
    const state = forgotten.stateOf(isRepeated ? entry.state : entry.outline);
    const accepted = isRepeated ? state : accept(state, proposal);
    if (!accepted) return this.#reject(from, id, ballot, state);
    const promised = next ? promise(accepted, next) : undefined;
    this.#update(key, entry, state, promised ?? accepted);
    if (accepted !== state) this.#trackTombstone(from, key, state, proposal.value);
    this.#reply(from, entry, {
      type: "accepted",
      id,
      ballot,
      promisedNext: promised !== undefined,
    });
  }

  /** Reports only durable state, because the reader treats a quorum of equal replies as chosen. */
  #query(from: string, { id }: Query, entry: KeyEntry): void {
    const accepted = entry.state?.accepted;
    this.#reply(from, entry, { type: "answer", id, accepted });
  }

  #forget(from: string, { id, key, ballot }: Forget, entry: KeyEntry): void {
    const { forgotten, persistence, states } = this.#parts;
    const { state } = entry;
    if (state && mayForget(state, ballot)) {
      if (forgotten.raise(ballot)) persistence.record({ kind: "forgotten", ballot });
      const bytes = RECORD_OVERHEAD_BYTES + key.length;
      const writtenIn = persistence.record({ kind: "key", key, state: undefined }, bytes);
      states.update(entry, undefined, writtenIn);
      this.#parts.notEmpty(key);
    }
    this.#reply(from, entry, { type: "forgotten", id, ballot });
  }

  #update(
    key: string,
    entry: KeyEntry,
    state: AcceptorState<Cell>,
    next: AcceptorState<Cell>,
  ): void {
    if (next === state) return;
    const { persistence, states } = this.#parts;
    const bytes = RECORD_OVERHEAD_BYTES + key.length + (next.accepted?.value.value?.length ?? 0);
    states.update(entry, next, persistence.record({ kind: "key", key, state: next }, bytes));
  }

  #trackTombstone(from: string, key: string, before: AcceptorState<Cell>, cell: Cell): void {
    if (cell.value === undefined) this.#parts.emptied(key, from);
    else if (before.accepted && !before.accepted.value.value) this.#parts.notEmpty(key);
  }

  /** Replies immediately if the key's state is durable, and otherwise once it is. */
  #reply(to: string, { writtenIn }: KeyEntry, reply: PromisingReply): void {
    const { persistence } = this.#parts;
    const isDurable = Math.max(writtenIn, this.#configWrittenIn) <= persistence.proof.sequence;
    if (isDurable) this.#parts.reply(to, reply);
    else persistence.promise(to, reply);
  }

  #reject(to: string, id: number, ballot: Ballot, { promised }: AcceptorState<Cell>): void {
    this.#parts.reply(to, { type: "nack", id, ballot, promised });
  }
}
