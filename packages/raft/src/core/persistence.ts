import { Durability, DurableWrite, type Entries } from "@quorate/replication/internal";
import type { LogPosition } from "@quorate/replication/driver";
import type { PromisingMessage } from "./message.ts";
import type { RaftLog } from "./raft-log.ts";

/** Figure 2, "persistent state on all servers", except for the log. */
export interface HardState {
  readonly term: number;
  readonly votedFor: string | undefined;
}

/** A change to persist. Writes must take effect completely, in the order of their `sequence`. */
export class Write extends DurableWrite {
  /** The term and vote, if they changed. They must be durable no later than the entries. */
  readonly hardState: HardState | undefined;
  /** Index of the first of `entries`. Existing entries from this index on are dropped first. */
  readonly firstIndex: number;
  readonly entries: Entries;
  /**
   * If set, the log is emptied and continues after this position, before `entries` are appended.
   */
  readonly resetTo: LogPosition | undefined;

  constructor(fields: Omit<Write, "persisted">) {
    super(fields.sequence);
    this.hardState = fields.hardState;
    this.firstIndex = fields.firstIndex;
    this.entries = fields.entries;
    this.resetTo = fields.resetTo;
  }
}

/** Tracks the changes to the term, the vote and the log since the last write. */
export class Persistence extends Durability<PromisingMessage> {
  readonly #log: RaftLog;
  #hardStateChanged = false;
  #resetTo: LogPosition | undefined;
  #unwrittenFrom: number;

  /** All of `log` must already be on disk. */
  constructor(log: RaftLog) {
    super();
    this.#log = log;
    this.#unwrittenFrom = log.lastIndex + 1;
  }

  protected override get hasChanged(): boolean {
    return (
      this.#hardStateChanged ||
      this.#resetTo !== undefined ||
      this.#unwrittenFrom <= this.#log.lastIndex
    );
  }

  protected override get changedFrom(): number {
    return this.#unwrittenFrom;
  }

  hardStateChanged(): void {
    this.#hardStateChanged = true;
  }

  /** Marks the entries from `index` on as unwritten. */
  logChangedFrom(index: number): void {
    this.#unwrittenFrom = Math.min(this.#unwrittenFrom, index);
  }

  logReset(base: LogPosition): void {
    this.#resetTo = base;
    this.#unwrittenFrom = base.index + 1;
  }

  /** Returns all changes since the last write, or undefined if there are none. */
  takeWrite({ term, votedFor }: HardState): Write | undefined {
    if (!this.hasChanged) return undefined;
    const write = new Write({
      sequence: this.issue(),
      hardState: this.#hardStateChanged ? { term, votedFor } : undefined,
      firstIndex: this.#unwrittenFrom,
      entries: this.#log.slice(this.#unwrittenFrom),
      resetTo: this.#resetTo,
    });
    this.#hardStateChanged = false;
    this.#resetTo = undefined;
    this.#unwrittenFrom = this.#log.lastIndex + 1;
    return write;
  }
}

/** Whether `next` makes `message` redundant: an acknowledgement covers all lower indexes. */
export function isSupersededBy(message: PromisingMessage, next: PromisingMessage): boolean {
  return (
    message.type === "append-accepted" &&
    next.type === "append-accepted" &&
    message.term === next.term &&
    message.matchIndex <= next.matchIndex
  );
}
