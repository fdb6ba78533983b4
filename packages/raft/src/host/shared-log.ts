import { type Entries, type Entry, inRuns } from "@quorate/replication/internal";
import type { FileSystem, Random } from "@quorate/runtime";
import { LogCleaner } from "@quorate/wal/internal";
import { openWal, type Wal, WalError } from "@quorate/wal";
import type { Write } from "../core/persistence.ts";
import type { HardStateRecord } from "../storage/hard-state-record.ts";
import type { FoundRecords } from "../storage/recovered-state.ts";
import { toReplicationError } from "../storage/wal-storage.ts";
import { replayGroups, type ReplayedGroup, type ReplayedLog } from "./replay-groups.ts";
import { GroupPlaces } from "./group-places.ts";
import {
  decodeRecord,
  encodeBriefly,
  encodeRecord,
  type SharedRecord,
} from "./shared-log-record.ts";

/** Entries share a record up to this size, because reading one of them reads them all. */
const MAX_RUN_BYTES = 2 ** 20;

export interface SharedLogOptions {
  readonly directory: string;
  /** Size of one segment file, the unit in which space is reclaimed. @default 8 MiB */
  readonly segmentBytes?: number;
  /**
   * Cleaning starts when the log holds more than twice its live records plus this many, or more
   * than twice its live bytes plus `segmentBytes`. Opening the log reads every record, so a larger
   * value makes that slower.
   *
   * @default 5_000
   */
  readonly slackRecords?: number;
}

/**
 * Stores the entries and hard states of many Raft groups in one write-ahead log, so that concurrent
 * writes of different groups share one disk write.
 *
 * A record is live while its group needs it: the latest hard state, a run with an entry that was
 * neither truncated nor compacted, or the marker of an unfinished deletion. An in-memory index has the
 * place (the address for `Wal.readAt`) of each live record. A cleaner reclaims space from the start
 * of the log: it appends the live records again, and drops the originals with all the others.
 *
 * Invariants:
 *
 * - The index changes when a write starts, so it reflects the order of the calls. Until the write
 *   is durable, its records have negative placeholders instead of places.
 * - A record is dead as soon as the write that supersedes it starts. That is safe because the log
 *   commits in order, so the cleaner's drop becomes durable no earlier than that write.
 * - The cleaner examines no record of a write in flight, which it would take for dead because the
 *   index does not have its place yet.
 * - A copy of a run has only its live entries, because on replay a truncated one would replace its
 *   successor.
 * - The totals of live records and bytes are the sums over `#groups`. A change therefore subtracts
 *   its group from them first, and adds it again before the next `await`.
 */
export class SharedLog {
  readonly #log: Wal;
  readonly #groups = new Map<string, GroupPlaces>();
  /** Each group's records as of opening the log. Released when the group is loaded. */
  readonly #replayed: Map<string, ReplayedGroup>;
  readonly #cleaner: LogCleaner;
  /** For each write in flight, oldest first, the shared log's last index before that write. */
  readonly #inFlight: number[] = [];
  #liveRecords = 0;
  readonly #bytes: { written: number; live: number; slack: number };

  private constructor(log: Wal, replayed: ReplayedLog, slackRecords: number, slackBytes: number) {
    this.#log = log;
    this.#replayed = replayed.groups;
    this.#bytes = { written: replayed.totalBytes, live: 0, slack: slackBytes };
    for (const [group, { places }] of replayed.groups) {
      this.#groups.set(group, places);
      this.#addToTotals(places, 1);
    }
    this.#cleaner = new LogCleaner(log, slackRecords, {
      live: () => this.#liveRecords,
      bytes: () => this.#bytes,
      lastSettled: () => this.#inFlight[0] ?? Infinity,
      isLive: (place, bytes) => this.#isLiveAt(place, decodeRecord(bytes)),
      livePlaces: (lastPlace, limit) => this.#livePlaces(lastPlace, limit),
      livePart: (place, bytes) => this.#livePart(place, bytes),
      moved: (from, to, bytes) => {
        const record = decodeRecord(bytes);
        this.#groups.get(record.group)?.move(record, from, to);
      },
    });
  }

  /** @throws {ReplicationError} `damaged`. */
  static async open(
    { slackRecords = 5_000, segmentBytes = 8 * 2 ** 20, ...options }: SharedLogOptions,
    dependencies: { readonly fileSystem: FileSystem; readonly random: Random },
  ): Promise<SharedLog> {
    try {
      const log = await openWal({ ...options, segmentBytes }, dependencies);
      return new SharedLog(log, await replayGroups(log), slackRecords, segmentBytes);
    } catch (error) {
      throw toReplicationError(error);
    }
  }

  /** The groups that have data, excluding those being deleted. */
  get groups(): readonly string[] {
    return [...this.#groups.keys()].filter((group) => this.has(group) && !this.isDeleting(group));
  }

  /** The groups whose deletion has started but not finished. */
  get deletingGroups(): readonly string[] {
    return [...this.#groups.keys()].filter((group) => this.isDeleting(group));
  }

  /** Whether the log has a live record of the group. */
  has(group: string): boolean {
    return (this.#groups.get(group)?.count ?? 0) > 0;
  }

  isDeleting(group: string): boolean {
    return this.#groups.get(group)?.deletionPlace !== undefined;
  }

  /** Returns a group's records. Call it when a node starts, after its predecessor has stopped. */
  async load(group: string): Promise<FoundRecords> {
    const replayed = this.#replayed.get(group);
    this.#replayed.delete(group);
    if (replayed) return replayed;
    const { hardStatePlace: place, firstIndex, lastIndex } = this.#placesOf(group);
    const record = place === undefined ? undefined : decodeRecord(await this.#log.readAt(place));
    const hardState = record?.kind === "hard-state" ? record.hardState : undefined;
    return { hardState, firstIndex, entries: await this.read(group, firstIndex, lastIndex) };
  }

  /**
   * Stores one write of a group. Entries that overlap the group's log replace it from `firstIndex`
   * on. Calls take effect in order, and `hardState` becomes durable no later than the entries.
   */
  async append(
    group: string,
    { resetTo, firstIndex, entries }: Pick<Write, "resetTo" | "firstIndex" | "entries">,
    hardState?: HardStateRecord,
  ): Promise<void> {
    this.#cleaner.requireSound();
    const places = this.#placesOf(group);
    this.#addToTotals(places, -1);
    const records: SharedRecord[] = [];
    if (hardState) records.push({ kind: "hard-state", group, hardState });
    if (resetTo) {
      records.push({ kind: "reset", group, index: resetTo.index });
      places.reset(resetTo.index);
    } else if (entries.length > 0 && firstIndex <= places.lastIndex) {
      records.push({ kind: "cut", group, index: firstIndex - 1 });
      places.cutAfter(firstIndex - 1);
    }
    let index = firstIndex;
    for (const run of inRecords(entries)) {
      records.push({ kind: "run", group, index, entries: run });
      index += run.length;
    }
    await this.#write(places, records);
  }

  /**
   * Deletes a group that has no running node. A durable `deleting` record comes first, so after a
   * crash the group is either intact or listed in `deletingGroups`.
   *
   * @param removeFiles Durably removes the group's data outside this log.
   */
  async delete(group: string, removeFiles: () => Promise<void>): Promise<void> {
    this.#cleaner.requireSound();
    this.#addToTotals(this.#placesOf(group), -1);
    const places = new GroupPlaces();
    this.#groups.set(group, places);
    this.#replayed.delete(group);
    await this.#write(places, [{ kind: "deleting", group }]);
    await removeFiles();
    // Neither marker has to stay live. The cleaner drops the oldest records first, so a marker
    // outlasts all the records that it cancels.
    this.#groups.delete(group);
    this.#addToTotals(places, -1);
    await this.#write(new GroupPlaces(), [{ kind: "deleted", group }]);
  }

  /** Reads the durable entries `first` to `last` inclusive. Returns none if any was compacted. */
  async read(group: string, first: number, last: number): Promise<readonly Entry[]> {
    const places = this.#placesOf(group);
    const reads: Promise<readonly Entry[]>[] = [];
    for (let from = first, to = first; from <= last; from = ++to) {
      const place = places.entryAt(from);
      if (place === undefined) break;
      while (to < last && places.entryAt(to + 1) === place) to++;
      reads.push(this.#readRun(group, from, to, place));
    }
    const entries = (await Promise.all(reads)).flat();
    return entries.length === last + 1 - first ? entries : [];
  }

  /** Releases a group's entries before `index` for cleaning. */
  dropBefore(group: string, index: number): void {
    const places = this.#placesOf(group);
    this.#addToTotals(places, -1);
    places.dropBefore(index);
    this.#addToTotals(places, 1);
    this.#cleaner.run();
  }

  async close(): Promise<void> {
    await this.#cleaner.stop();
    await this.#log.close();
  }

  /** Adds a group's live records to the totals, or subtracts them if `sign` is -1. */
  #addToTotals({ count, bytes }: GroupPlaces, sign: 1 | -1): void {
    this.#liveRecords += sign * count;
    this.#bytes.live += sign * bytes;
  }

  /**
   * Appends `records` and indexes them in `places`. The caller has subtracted `places` from the
   * totals, and this adds it again.
   */
  async #write(places: GroupPlaces, records: readonly SharedRecord[]): Promise<void> {
    const before = this.#log.lastIndex;
    // Until a record's place is known, its negated index in the log stands in for it.
    const placeholder = (at: number): number => -(before + 1 + at);
    const encoded = encodeBriefly(records);
    for (const [at, { length }] of encoded.entries()) {
      places.add(records[at]!, placeholder(at), length);
      this.#bytes.written += length;
    }
    this.#addToTotals(places, 1);
    this.#inFlight.push(before);
    const written = await this.#cleaner.append(encoded);
    this.#inFlight.shift();
    for (const [at, record] of records.entries())
      places.move(record, placeholder(at), written[at]!);
    this.#cleaner.run();
  }

  #placesOf(group: string): GroupPlaces {
    return this.#groups.getOrInsertComputed(group, () => new GroupPlaces());
  }

  #isLiveAt(place: number, record: SharedRecord): boolean {
    return this.#groups.get(record.group)?.isLive(record, place) ?? false;
  }

  #livePart(place: number, bytes: Uint8Array): Uint8Array {
    const record = decodeRecord(bytes, true);
    if (record.kind !== "run") return bytes;
    const { start, end } = this.#placesOf(record.group).liveRange(record, place)!;
    if (end - start === record.entries.length) return bytes;
    const entries = record.entries.slice(start, end);
    return encodeRecord({ ...record, index: record.index + start, entries });
  }

  #livePlaces(lastPlace: number, limit: number): number[] | undefined {
    const found: number[] = [];
    for (const places of this.#groups.values()) {
      places.collectUpTo(lastPlace, found, limit);
      if (found.length > limit) return undefined;
    }
    return found;
  }

  /** Reads the entries `first` to `last`, which are all in the record at `place`. */
  async #readRun(
    group: string,
    first: number,
    last: number,
    place: number,
  ): Promise<readonly Entry[]> {
    try {
      const record = decodeRecord(await this.#log.readAt(place));
      if (record.kind !== "run") return [];
      return Array.from(record.entries.slice(first - record.index, last + 1 - record.index));
    } catch (error) {
      // The cleaner may have moved the record during the read.
      const isDropped = error instanceof WalError && error.code === "out-of-range";
      const hasMoved = this.#placesOf(group).entryAt(first) !== place;
      if (isDropped && hasMoved) return this.read(group, first, last);
      throw toReplicationError(error);
    }
  }
}

/** Divides the entries of a write among records. */
function inRecords(entries: Entries): Entries[] {
  if (entries.recordBytes <= MAX_RUN_BYTES) return entries.length > 0 ? [entries] : [];
  const sizes = Array.from(inRuns([...entries], MAX_RUN_BYTES), ({ length }) => length);
  let end = 0;
  return sizes.map((size) => entries.slice(end, (end += size)));
}
