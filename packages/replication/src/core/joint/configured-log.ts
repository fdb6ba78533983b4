import { invariant } from "../../replication-error.ts";
import { BoundedLog } from "../bounded-log.ts";
import type { ByteReader } from "../byte-reader.ts";
import { Entries } from "../entries.ts";
import { type Entry, type EntryKind, LOG_START, type LogPosition, payloadOf } from "../entry.ts";
import { Configuration, decodeMembers, type Members } from "./configuration.ts";

/** A configuration and the index from which it applies. */
interface Configured {
  /** Index of the configuration entry, or of the log's base if the entry came with a snapshot. */
  readonly index: number;
  readonly configuration: Configuration;
}

/**
 * A log without gaps, whose terms never decrease. It tracks its configuration entries, and can
 * search for a match with another log.
 */
export class ConfiguredLog extends BoundedLog {
  /** In log order. Empty while the initial voters apply. */
  #configured: Configured[] = [];

  /** @param members The members at `base`, unless they are the initial voters. */
  constructor(base: LogPosition = LOG_START, entries: Iterable<Entry> = [], members?: Members) {
    super(base);
    this.#configure(members);
    for (const entry of entries) this.append(entry);
  }

  /** The latest configuration, committed or not. Undefined if there is none. */
  get configured(): Configured | undefined {
    return this.#configured.at(-1);
  }

  /** The members at an index that has not been compacted. Undefined for the initial voters. */
  membersAt(index: number): Members | undefined {
    return this.#configured.findLast((each) => each.index <= index)?.configuration.members;
  }

  /**
   * Whether the latest configuration is uncommitted and follows a joint one with `id` among its old
   * voters. If `id` is no longer a voter, its removal is therefore still in progress.
   */
  isRemoving(id: string, commitIndex: number): boolean {
    const index = this.configured?.index ?? 0;
    return index > commitIndex && (this.membersAt(index - 1)?.outgoing?.includes(id) ?? false);
  }

  has(position: LogPosition): boolean {
    return this.termAt(position.index) === position.term;
  }

  /** The entries `from` to `to` inclusive, as far as they are in memory. */
  slice(from: number, to: number = this.lastIndex): Entries {
    return this.inMemory(from, to);
  }

  /** The last index for which the entries from `from` on fit in `maxBytes`. At least `from`. */
  reach(from: number, maxBytes: number): number {
    return this.reachWithin(from, this.lastIndex, maxBytes);
  }

  /** Appends a copy of an entry. */
  append(entry: Entry): void {
    this.appendNew(entry.term, entry.kind, payloadOf(entry));
  }

  /** Appends a new entry, whose payload is a copy of `head` and then `body`. */
  appendNew(term: number, kind: EntryKind, body?: Uint8Array, head?: Uint8Array): void {
    this.push(term, kind, body, head);
    if (kind === "configuration") this.#addConfiguration(this.lastIndex);
  }

  /** Appends entries, and may retain their buffers. */
  appendAll(entries: Entries): void {
    let index = this.lastIndex + 1;
    this.set(index, entries);
    for (const cursor = entries.cursor(); cursor.next(); index++) {
      if (cursor.kind === "configuration") this.#addConfiguration(index);
    }
  }

  /** Drops the entries after `index`. */
  truncateAfter(index: number): void {
    invariant(index >= this.base.index, `cannot truncate before the base ${this.base.index}`);
    this.cutAfter(index);
    while ((this.configured?.index ?? 0) > index) this.#configured.pop();
  }

  /** Drops the entries up to and including `index`, which becomes the base. */
  compactTo(index: number): void {
    const term = this.termAt(index);
    invariant(term !== undefined, `cannot compact to ${index}, which the log does not hold`);
    this.cutUpTo({ index, term });
    while ((this.#configured[1]?.index ?? Number.POSITIVE_INFINITY) <= index) {
      this.#configured.shift();
    }
  }

  /** Replaces all entries with a snapshot that ends at `base` and has the given `members`. */
  resetTo(base: LogPosition, members?: Members): void {
    this.cutAfter(this.base.index);
    this.cutUpTo(base);
    this.#configure(members);
  }

  /** The last position up to `position.index` whose term is at most `position.term`. */
  lastPossibleMatch(position: LogPosition): LogPosition {
    let index = Math.min(position.index, this.lastIndex);
    while (index > this.base.index && this.termAt(index)! > position.term) index--;
    return { index, term: this.termAt(index) ?? 0 };
  }

  #addConfiguration(index: number): void {
    const configuration = new Configuration(decodeMembers(payloadOf(this.entryAt(index)!)));
    this.#configured.push({ index, configuration });
  }

  #configure(members: Members | undefined): void {
    const { index } = this.base;
    this.#configured = members ? [{ index, configuration: new Configuration(members) }] : [];
  }
}

/**
 * Reads and validates the entries that end a message.
 *
 * @throws {ReplicationError} `corrupt`.
 */
export function readEntries(reader: ByteReader): Entries {
  return Entries.parse(reader.rest(), decodeMembers);
}
