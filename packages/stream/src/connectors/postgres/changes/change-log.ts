import type { Batch } from "../../../core/sources/batch.ts";
import type { PostgresChange } from "./change.ts";
import { EPOCH_MS, type Message, type Relation } from "./pgoutput.ts";
import { type ChangesPosition, formatLsn, parseLsn, positionLost } from "./position.ts";
import { Relations, type Types } from "./relations.ts";

export interface ChangesBatch extends Batch<PostgresChange> {
  /** The batch's last point between two transactions, and the number of its records before that. */
  readonly committed?: { readonly lsn: bigint; readonly records: number } | undefined;
}

/**
 * Turns a slot's messages into the changes that follow a position.
 *
 * The messages start where the slot is, which can be before the position. That part is skipped,
 * but must end with the position's last transaction. This detects a server that was restored from
 * a copy of its disk, which has the same system ID, timeline and slot.
 */
export class ChangeLog {
  /** The highest LSN that the server has reached between two transactions. */
  lsn: bigint;
  isInTransaction = false;
  /** The commit time of the latest transaction. */
  timeMs = 0;
  readonly relations: Relations;
  readonly #start: ChangesPosition;
  readonly #startLsn: bigint;
  /** The commit LSN of `#start.last`, or -1. */
  readonly #lastLsn: bigint;
  /** Whether the slot has yet to resend `#start.last`, the last transaction delivered before. */
  #isLastExpected: boolean;
  /** The start of the current transaction, or between transactions, of the latest one. */
  #begin: Extract<Message, { kind: "begin" }> | undefined;
  /** The number of that transaction's change messages so far, including skipped ones. */
  #messages = 0;
  /** The number of the current transaction's messages that precede the start position. */
  #skipped = 0;
  /** The latest `relation` message, until the next change. */
  #defined: Relation | undefined;
  #changes: PostgresChange[] = [];
  #committed: ChangesBatch["committed"];

  constructor(start: ChangesPosition, slotLsn: bigint, types: Types) {
    this.lsn = slotLsn;
    this.#start = start;
    this.#startLsn = parseLsn(start.lsn);
    this.#lastLsn = start.last ? parseLsn(start.last.lsn) : -1n;
    this.#isLastExpected = this.#lastLsn >= slotLsn;
    this.relations = new Relations(start, types);
  }

  /** Whether the messages have yet to confirm the start position. */
  get isReplaying(): boolean {
    return this.#isLastExpected || this.lsn < this.#startLsn;
  }

  /** Returns the changes since the last call, and the position after them. */
  take(): ChangesBatch & { readonly position: ChangesPosition } {
    const records = this.#changes;
    const committed = this.isInTransaction
      ? this.#committed
      : { lsn: this.lsn, records: records.length };
    this.#committed = undefined;
    this.#changes = [];
    if (this.isReplaying) return { records, position: this.#start };
    const last = this.#begin && {
      lsn: formatLsn(this.#begin.commitLsn),
      timeUs: this.#begin.timeUs,
      messages: Math.max(this.#messages, this.#skipped),
    };
    const { tables } = this.relations;
    const position = { ...this.#start, tables, lsn: formatLsn(this.lsn), ...(last && { last }) };
    return { records, position, committed };
  }

  /** @throws {StreamError} `position-lost` or `invalid-record` */
  add(message: Message): void {
    switch (message.kind) {
      case "begin":
        this.#committed = { lsn: this.lsn, records: this.#changes.length };
        this.#skipped = this.#deliveredOf(message.commitLsn, message.timeUs);
        this.#reach(message.commitLsn);
        this.#begin = message;
        this.timeMs = EPOCH_MS + Math.floor(message.timeUs / 1_000);
        this.#messages = 0;
        this.isInTransaction = true;
        break;
      case "commit":
        this.isInTransaction = false;
        this.#reach(message.endLsn);
        break;
      case "keepalive":
        if (!this.isInTransaction) this.#reach(message.lsn);
        break;
      case "type":
        this.relations.defineType(message.oid, message.baseName);
        break;
      case "relation":
        this.relations.define(message);
        this.#defined = message;
        break;
      case "origin":
        break;
      case "truncate":
        if (!this.#countChange()) break;
        for (const { oid, name: table } of this.relations.tables) {
          if (message.oids.includes(oid))
            this.#changes.push({ table, op: "truncate", timeMs: this.timeMs });
        }
        break;
      default:
        // A row of a partition has its root's OID, and follows the definitions of both.
        if (this.#defined && this.#defined.oid !== message.oid)
          this.relations.definePartition(message.oid, this.#defined);
        if (this.#countChange()) this.relations.convert(message, this.timeMs, this.#changes);
    }
  }

  /** Returns whether the change follows the start position. */
  #countChange(): boolean {
    this.#defined = undefined;
    return ++this.#messages > this.#skipped;
  }

  /** Returns how many messages of a transaction precede the start position. */
  #deliveredOf(commitLsn: bigint, timeUs: number): number {
    const { last } = this.#start;
    if (commitLsn < this.#lastLsn) return Infinity;
    if (commitLsn === this.#lastLsn && timeUs === last?.timeUs) {
      this.#isLastExpected = false;
      return last.messages;
    }
    if (this.#isLastExpected || commitLsn < this.#startLsn) throw this.#diverged();
    return 0;
  }

  #reach(lsn: bigint): void {
    if (this.#isLastExpected && lsn > this.#lastLsn) throw this.#diverged();
    if (lsn > this.lsn) this.lsn = lsn;
  }

  #diverged(): Error {
    const reason = `its transactions up to ${this.#start.lsn} differ from those that were read, as after a restore`;
    return positionLost(this.#start.slot, reason);
  }
}
