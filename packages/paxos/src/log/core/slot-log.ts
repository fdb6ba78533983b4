import {
  BoundedLog,
  Entries,
  type Entry,
  invariant,
  LOG_START,
} from "@quorate/replication/internal";
import type { LogPosition } from "@quorate/replication/driver";
import type { Ballot } from "../../core/ballot.ts";

/** The entry accepted in one slot, and the ballot in which it was accepted. */
export interface AcceptedSlot {
  readonly slot: number;
  readonly ballot: Ballot;
  readonly entry: Entry;
}

/**
 * The entries that an acceptor has accepted since its last snapshot. Slots may be empty. The slots
 * up to `base` are decided and compacted.
 */
export class SlotLog extends BoundedLog {
  #ballots: (Ballot | undefined)[] = [];

  constructor(base: LogPosition = LOG_START, accepted: readonly AcceptedSlot[] = []) {
    super(base);
    for (const { slot, ballot, entry } of accepted) this.put(slot, ballot, Entries.of([entry]));
  }

  /** The ballot in which the slot's entry was accepted, or undefined if the slot is empty. */
  ballotAt(slot: number): Ballot | undefined {
    return this.#ballots[slot - this.firstIndex];
  }

  /** Stores entries in the slots from `first` on, except in those that are compacted. */
  put(first: number, ballot: Ballot, entries: Entries): void {
    const from = Math.max(first, this.firstIndex);
    const stored = entries.slice(from - first);
    if (stored.length === 0) return;
    const start = from - this.firstIndex;
    while (this.#ballots.length < start) this.#ballots.push(undefined);
    for (let at = start; at < start + stored.length; at++) this.#ballots[at] = ballot;
    this.set(from, stored);
  }

  /** Returns the entries from `from` to `to`, inclusive. All of them must be in memory. */
  slice(from: number, to: number): Entries {
    const entries = this.inMemory(from, to);
    const isComplete = entries.length === Math.max(0, to - from + 1);
    invariant(isComplete, `slots ${from} to ${to} are not all in memory`);
    return entries;
  }

  /**
   * Returns the last slot, up to `last`, such that the entries starting at `from` fit in
   * `maxBytes`. The result is at least `from`.
   */
  reach(from: number, last: number, maxBytes: number): number {
    return this.reachWithin(from, last, maxBytes);
  }

  /** Returns the accepted slots from `from` to `to` that are in memory. */
  accepted(from: number, to: number = this.lastIndex): AcceptedSlot[] {
    const first = Math.max(from, this.firstInMemory);
    const length = Math.min(to, this.lastIndex) - first + 1;
    return this.asAccepted(
      first,
      Array.from({ length }, (_, at) => this.entryAt(first + at)),
    );
  }

  /** Pairs entries that start at slot `first` with their slots and ballots. Skips empty slots. */
  asAccepted(first: number, entries: readonly (Entry | undefined)[]): AcceptedSlot[] {
    const accepted: AcceptedSlot[] = [];
    for (const [at, entry] of entries.entries()) {
      const ballot = this.ballotAt(first + at);
      if (entry && ballot) accepted.push({ slot: first + at, ballot, entry });
    }
    return accepted;
  }

  /** Discards the decided slots up to `base`. Later slots keep their entries. */
  trimTo(base: LogPosition): void {
    const count = base.index - this.base.index;
    if (count <= 0) return;
    this.#ballots = this.#ballots.slice(count);
    this.cutUpTo(base);
  }
}
