import {
  type ConfiguredLog,
  decodeMembers,
  type Entry,
  LOG_START,
  type Members,
  payloadOf,
} from "@quorate/replication/internal";
import type { LogPosition } from "@quorate/replication/driver";
import type { ExploredWrite } from "../explored-algorithm.ts";
import { isSame } from "../is-same.ts";
import { ExploredDisk } from "./explored-disk.ts";

/** Consecutive entries. It shares no code with the logs that it is compared to. */
class PlainLog {
  base: LogPosition = LOG_START;
  #entries: Entry[] = [];

  get lastIndex(): number {
    return this.base.index + this.#entries.length;
  }

  get last(): LogPosition {
    return { index: this.lastIndex, term: this.termAt(this.lastIndex)! };
  }

  entryAt(index: number): Entry | undefined {
    return this.#entries[index - this.base.index - 1];
  }

  termAt(index: number): number | undefined {
    return index === this.base.index ? this.base.term : this.entryAt(index)?.term;
  }

  has({ index, term }: LogPosition): boolean {
    return this.termAt(index) === term;
  }

  slice(from: number): Entry[] {
    return this.#entries.slice(Math.max(0, from - this.base.index - 1));
  }

  /** Replaces the entries from `first` on. */
  put(first: number, entries: readonly Entry[]): void {
    if (first <= this.base.index || first > this.lastIndex + 1) {
      throw new Error(`a write at index ${first} does not continue the log on disk`);
    }
    this.#entries.splice(first - this.base.index - 1, Infinity, ...entries);
  }

  resetTo(base: LogPosition, entries: Entry[] = []): void {
    this.base = base;
    this.#entries = entries;
  }
}

/** The disk of an algorithm whose log has no gaps, and whose snapshots list the members. */
export abstract class GaplessDisk<Write extends ExploredWrite> extends ExploredDisk<Write> {
  readonly log: PlainLog = new PlainLog();
  #compactedTo: LogPosition = LOG_START;

  entryAt(index: number): Entry | undefined {
    return this.log.entryAt(index);
  }

  contradicts(index: number, { term, kind }: Entry): boolean {
    if (index <= this.snapshot.index) return false;
    const stored = this.log.has(this.snapshot) ? this.log.termAt(index) : undefined;
    return stored === undefined ? kind === "configuration" : stored !== term;
  }

  override compact(base: LogPosition): void {
    this.#compactedTo = base;
  }

  /** Returns the arguments for the core's log. A snapshot replaces a log that does not contain it. */
  protected recoverLog(): [LogPosition, Entry[], Members | undefined] {
    const { log, snapshot, members } = this;
    const base = this.#compactedTo;
    if (!log.has(snapshot)) log.resetTo(snapshot);
    else if (log.has(base)) log.resetTo(base, log.slice(base.index + 1));
    return [log.base, log.slice(0), members && decodeMembers(members)];
  }

  protected mismatchInLog(snapshot: LogPosition, log: ConfiguredLog): string | undefined {
    if (!isSame(snapshot, this.snapshot) || !log.has(snapshot)) return "snapshot";
    const entries = this.log.has(snapshot) ? this.log.slice(snapshot.index + 1) : [];
    if (!isSame(log.slice(snapshot.index + 1), entries)) return "entries";
    const configuration = entries.findLast(({ kind }) => kind === "configuration");
    const hasMembers = (index: number, bytes: Uint8Array | undefined): boolean =>
      isSame(log.membersAt(index), bytes && decodeMembers(bytes));
    const latest = configuration ? payloadOf(configuration) : this.members;
    return hasMembers(snapshot.index, this.members) && hasMembers(log.lastIndex, latest)
      ? undefined
      : "members";
  }
}
