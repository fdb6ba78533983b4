import { copiedEntry, type Entry } from "@quorate/replication/driver";
import type { Wal } from "@quorate/wal";
import type { HardStateRecord } from "../storage/hard-state-record.ts";
import { GroupPlaces } from "./group-places.ts";
import { decodeRecord, type SharedRecord } from "./shared-log-record.ts";

/** The records of one group, as read from a shared log. */
export interface ReplayedGroup {
  readonly hardState: HardStateRecord | undefined;
  /** Index of the first of `entries`. */
  readonly firstIndex: number;
  readonly entries: readonly Entry[];
  readonly places: GroupPlaces;
}

/**
 * Reads the whole log and sorts its records by group.
 *
 * @throws {ReplicationError} `damaged`.
 */
export async function replayGroups(log: Wal): Promise<Map<string, ReplayedGroup>> {
  const replays = new Map<string, GroupReplay>();
  for await (const { place, record: bytes } of log.read(log.firstIndex)) {
    const record = decodeRecord(bytes, true);
    if (record.kind === "deleting" || record.kind === "deleted") replays.delete(record.group);
    if (record.kind === "deleted") continue;
    let replay = replays.get(record.group);
    if (!replay) replays.set(record.group, (replay = new GroupReplay()));
    replay.take(record, place);
  }
  return new Map([...replays].map(([group, replay]) => [group, replay.finish()]));
}

/** Does not refer to the decoded record, so that each read buffer is released during the replay. */
interface PlacedEntry {
  readonly entry: Entry;
  readonly place: number;
}

/**
 * Replays the records of one group. The cleaner copies old entries to the end of the log and drops
 * the originals, so entries can appear in any order. Entries that the group had compacted can
 * appear too, if they have not been dropped yet.
 */
class GroupReplay {
  readonly #entries = new Map<number, PlacedEntry>();
  #hardState: HardStateRecord | undefined;
  #hardStatePlace: number | undefined;
  #deletionPlace: number | undefined;
  #lastIndex = 0;

  take(record: SharedRecord, place: number): void {
    switch (record.kind) {
      case "hard-state":
        this.#hardState = record.hardState;
        this.#hardStatePlace = place;
        return;
      case "entry": {
        this.#entries.set(record.index, { place, entry: copiedEntry(record.entry) });
        this.#lastIndex = Math.max(this.#lastIndex, record.index);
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
        this.#deletionPlace = place;
        return;
      case "deleted":
    }
  }

  finish(): ReplayedGroup {
    let firstIndex = this.#lastIndex + 1;
    while (this.#entries.has(firstIndex - 1)) firstIndex--;
    const entryPlaces: number[] = [];
    const entries: Entry[] = [];
    for (let index = firstIndex; index <= this.#lastIndex; index++) {
      const { place, entry } = this.#entries.get(index)!;
      entryPlaces.push(place);
      entries.push(entry);
    }
    const places = new GroupPlaces(firstIndex, entryPlaces);
    places.deletionPlace = this.#deletionPlace;
    places.hardStatePlace = this.#hardStatePlace;
    return { hardState: this.#hardState, firstIndex, entries, places };
  }
}
