import type { Entry } from "@quorate/replication/internal";
import { type Ballot, isSameBallot } from "../../core/ballot.ts";
import { PromiseCount } from "../../core/promise-count.ts";
import { higherProposal, type Proposal } from "../../core/proposal.ts";
import type { Configuration, StorageIdentity } from "./configuration.ts";
import type { Promised } from "./message.ts";

interface PromiseProgress {
  readonly storageIdentity: StorageIdentity;
  /** The first slot of the node's next chunk, or 0 once the promise is complete. */
  readonly next: number;
}

/**
 * Phase 1 of one ballot, for all slots from a given one: which nodes have promised, and which entry
 * must be proposed in each slot. It continues while its proposer leads, because later slots may
 * have different voters.
 */
export class Phase1 {
  readonly ballot: Ballot;
  readonly #promises = new Map<string, PromiseProgress>();
  readonly #highest = new Map<number, Proposal<Entry>>();
  /** The first slot that this phase covers. All earlier ones are decided. */
  #from: number;
  #lastSlot: number;

  constructor(ballot: Ballot, from: number) {
    this.ballot = ballot;
    this.#from = from;
    this.#lastSlot = from - 1;
  }

  /** The last slot in which any promising node has accepted an entry. */
  get lastSlot(): number {
    return this.#lastSlot;
  }

  /**
   * Whether a promise contains a configuration entry, which may change the voters of later slots.
   */
  get findsConfiguration(): boolean {
    return [...this.#highest.values()].some(({ value }) => value.kind === "configuration");
  }

  /**
   * The first slot to request from a node, or undefined if its promise is complete. A promise from
   * data that `configuration` does not admit is requested again, because the node may have been
   * wiped and added again since.
   */
  cursorOf(node: string, configuration?: Configuration): number | undefined {
    const known = this.#promises.get(node);
    if (!known || configuration?.admits(node, known.storageIdentity) === false) return this.#from;
    const { next } = known;
    return next === 0 ? undefined : Math.max(next, this.#from);
  }

  /**
   * Adds a chunk of a promise. Returns false for a duplicate, an out-of-order chunk or another
   * ballot.
   */
  add(node: string, { ballot, storageIdentity, from, next, accepted }: Promised): boolean {
    if (!isSameBallot(ballot, this.ballot)) return false;
    const known = this.#promises.get(node);
    // Chunks from before and after a wipe do not add up to one promise.
    const isFirst =
      known === undefined || known.storageIdentity.storageId !== storageIdentity.storageId;
    const { next: expected } = isFirst ? { next: 1 } : known;
    // A chunk must start where the previous one ended, or skip only decided slots.
    if (expected === 0 || from < expected || from > Math.max(expected, this.#from)) return false;
    this.#promises.set(node, { storageIdentity, next });
    for (const { slot, ballot: of, entry } of accepted)
      this.#consider(slot, { ballot: of, value: entry });
    return true;
  }

  /** The identity of the data with which a node has promised, if it has. */
  identityOf(node: string): StorageIdentity | undefined {
    return this.#promises.get(node)?.storageIdentity;
  }

  /** Whether a quorum of these voters has promised. */
  hasQuorum(configuration: Configuration): boolean {
    const count = new PromiseCount<never>(configuration.quorums, this.ballot);
    for (const [node, { storageIdentity, next }] of this.#promises) {
      if (next === 0 && configuration.admits(node, storageIdentity))
        count.add(node, this.ballot, undefined);
    }
    return count.isQuorum;
  }

  /** P2c: the only entry that may be proposed in a slot, or undefined if any entry may. */
  entryFor(slot: number): Entry | undefined {
    return this.#highest.get(slot)?.value;
  }

  /** Excludes the slots up to `slot`, which are decided, from this phase. */
  decidedUpTo(slot: number): void {
    this.#from = Math.max(this.#from, slot + 1);
    for (const known of this.#highest.keys()) if (known <= slot) this.#highest.delete(known);
  }

  #consider(slot: number, proposal: Proposal<Entry>): void {
    if (slot < this.#from) return;
    this.#highest.set(slot, higherProposal(this.#highest.get(slot), proposal)!);
    this.#lastSlot = Math.max(this.#lastSlot, slot);
  }
}
