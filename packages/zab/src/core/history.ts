import {
  type ConfiguredLog,
  Durability,
  DurableWrite,
  type Entries,
  invariant,
  type Members,
} from "@quorate/replication/internal";
import type { PromisingMessage, Recency, Zxid } from "./message.ts";

/** A node's persistent variables, as it finds them on disk. */
export interface StoredHistory {
  readonly acceptedEpoch: number;
  readonly currentEpoch: number;
  /** The last transaction in the newest snapshot. */
  readonly snapshot: Zxid;
  readonly log: ConfiguredLog;
}

/**
 * A change to persist. A crash may leave any prefix of it, in the order of these fields. A node
 * whose `currentEpoch` were stored before its entries would claim a history that it does not have.
 */
export class Write extends DurableWrite {
  readonly acceptedEpoch: number;
  /** The history is cut after this zxid. */
  readonly after: Zxid;
  /** Whether a snapshot that ends at `after` has replaced the history. */
  readonly isReplaced: boolean;
  readonly entries: Entries;
  readonly currentEpoch: number;

  constructor(fields: Omit<Write, "persisted">) {
    super(fields.sequence);
    this.acceptedEpoch = fields.acceptedEpoch;
    this.after = fields.after;
    this.isReplaced = fields.isReplaced;
    this.entries = fields.entries;
    this.currentEpoch = fields.currentEpoch;
  }
}

/**
 * The persistent variables `acceptedEpoch`, `currentEpoch` and `log` (f.p, f.a and h_f in the
 * paper), and their changes since the last write.
 */
export class History extends Durability<PromisingMessage> implements Recency {
  /** Append to it directly. Use `truncateAfter` and `replaceWith` for other changes. */
  readonly log: ConfiguredLog;
  #acceptedEpoch: number;
  #currentEpoch: number;
  /** The transactions after this one have not been written. */
  #written: Zxid;
  /** Whether anything other than an append has happened since the last write was taken. */
  #isAltered = false;
  #isReplaced = false;

  constructor({ acceptedEpoch, currentEpoch, log }: StoredHistory) {
    super();
    this.log = log;
    this.#acceptedEpoch = acceptedEpoch;
    this.#currentEpoch = currentEpoch;
    this.#written = log.last;
  }

  /** The node acknowledges nothing of an earlier epoch. */
  get acceptedEpoch(): number {
    return this.#acceptedEpoch;
  }

  get currentEpoch(): number {
    return this.#currentEpoch;
  }

  get last(): Zxid {
    return this.log.last;
  }

  /** Whether the log has the accepted epoch's initial history, and only its proposals after it. */
  get isSynchronized(): boolean {
    return this.#currentEpoch === this.#acceptedEpoch;
  }

  protected override get hasChanged(): boolean {
    return this.#isAltered || this.#written.index < this.log.lastIndex;
  }

  protected override get changedFrom(): number {
    return this.#written.index + 1;
  }

  accept(epoch: number): void {
    invariant(epoch > this.#acceptedEpoch, `epoch ${epoch} would be accepted again`);
    this.#acceptedEpoch = epoch;
    this.#isAltered = true;
  }

  /** Makes the accepted epoch the current one. */
  markSynchronized(): void {
    this.#isAltered ||= !this.isSynchronized;
    this.#currentEpoch = this.#acceptedEpoch;
  }

  truncateAfter(index: number): void {
    this.log.truncateAfter(index);
    if (index < this.#written.index) this.#written = this.log.last;
    this.#isAltered = true;
  }

  /** Discards the log for a snapshot that ends at `last`. */
  replaceWith(last: Zxid, members: Members | undefined): void {
    this.log.resetTo(last, members);
    this.#written = last;
    this.#isReplaced = true;
    this.#isAltered = true;
  }

  takeWrite(): Write | undefined {
    if (!this.hasChanged) return undefined;
    const write = new Write({
      sequence: this.issue(),
      acceptedEpoch: this.#acceptedEpoch,
      after: this.#written,
      isReplaced: this.#isReplaced,
      entries: this.log.slice(this.#written.index + 1),
      currentEpoch: this.#currentEpoch,
    });
    this.#written = this.log.last;
    this.#isAltered = false;
    this.#isReplaced = false;
    return write;
  }
}
