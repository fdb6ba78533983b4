import { copiedEntry, type Entry } from "@quorate/replication/internal";
import type { Wal } from "@quorate/wal";
import type { HardStateRecord } from "../storage/hard-state-record.ts";
import { GroupPlaces, lengthsOf } from "./group-places.ts";
import { decodeRecord, type SharedRecord } from "./shared-log-record.ts";

/** The records of one group, as read from a shared log. */
export interface ReplayedGroup {
  readonly hardState: HardStateRecord | undefined;
  /** Index of the first of `entries`. */
  readonly firstIndex: number;
  readonly entries: readonly Entry[];
  readonly places: GroupPlaces;
}

export interface ReplayedLog {
  readonly groups: Map<string, ReplayedGroup>;
  /** The total length of all records, live or not. */
  readonly totalBytes: number;
}

/**
 * Reads the whole log and sorts its records by group.
 *
 * @throws {ReplicationError} `damaged`.
 */
export async function replayGroups(log: Wal): Promise<ReplayedLog> {
  const replays = new Map<string, GroupReplay>();
  let totalBytes = 0;
  for await (const { place, record: bytes } of log.read(log.firstIndex)) {
    totalBytes += bytes.length;
    const record = decodeRecord(bytes, true);
    if (record.kind === "deleting" || record.kind === "deleted") replays.delete(record.group);
    if (record.kind === "deleted") continue;
    const replay = replays.getOrInsertComputed(record.group, () => new GroupReplay());
    replay.take(record, place, bytes.length);
  }
  const groups = new Map([...replays].map(([group, replay]) => [group, replay.finish()]));
  return { groups, totalBytes };
}

/** Does not refer to the decoded record, so that each read buffer is released during the replay. */
interface PlacedEntry {
  readonly entry: Entry;
  readonly place: number;
  readonly length: number;
}

/**
 * Replays the records of one group. The cleaner copies old entries to the end of the log and drops
 * the originals, so entries can appear in any order. Entries that the group had compacted can
 * appear too, if they have not been dropped yet.
 */
class GroupReplay {
  readonly #entries = new Map<number, PlacedEntry>();
  readonly #places = new GroupPlaces();
  #hardState: HardStateRecord | undefined;
  #lastIndex = 0;

  take(record: SharedRecord, place: number, length: number): void {
    switch (record.kind) {
      case "hard-state":
        this.#hardState = record.hardState;
        this.#places.add(record, place, length);
        return;
      case "run": {
        const lengths = lengthsOf(record, length);
        for (const [at, entry] of [...record.entries].entries()) {
          this.#entries.set(record.index + at, {
            place,
            length: lengths[at]!,
            entry: copiedEntry(entry),
          });
        }
        this.#lastIndex = Math.max(this.#lastIndex, record.index + lengths.length - 1);
        return;
      }
      case "cut":
        for (; this.#lastIndex > record.index; this.#lastIndex--) {
          this.#entries.delete(this.#lastIndex);
        }
        return;
      case "reset":
        this.#entries.clear();
        this.#lastIndex = record.index;
        return;
      case "deleting":
        this.#places.add(record, place, length);
        return;
      case "deleted":
    }
  }

  /** Returns the consecutive entries that end the log. Any before a gap had been compacted. */
  finish(): ReplayedGroup {
    let firstIndex = this.#lastIndex + 1;
    while (this.#entries.has(firstIndex - 1)) firstIndex--;
    const places = this.#places;
    places.reset(firstIndex - 1);
    const entries: Entry[] = [];
    for (let index = firstIndex; index <= this.#lastIndex; index++) {
      const { place, length, entry } = this.#entries.get(index)!;
      places.addEntry(index, place, length);
      entries.push(entry);
    }
    return { hardState: this.#hardState, firstIndex, entries, places };
  }
}
