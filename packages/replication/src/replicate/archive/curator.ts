import type { Clock } from "@quorate/runtime";
import { writeBackup } from "../backups/backup-file.ts";
import { partsOf } from "../entries/position.ts";
import { changesOf } from "../history/change.ts";
import type { FrozenReplica, Replica } from "../replica/replica.ts";
import { sizeOfState } from "../state/state-size.ts";
import type { DiskBudget } from "./disk-budget.ts";
import { type HistoryFile, nameOf, type Origin } from "./history-names.ts";
import { HistoryReader } from "./history-reader.ts";
import type { OwnFiles } from "./own-files.ts";
import type { RecentRecords } from "./recent-records.ts";
import { containedIn, cutoffOf, isExpired } from "./retention.ts";
import type { SegmentWriter } from "./segment-writer.ts";
import { copyInto, readRecords, type Shelf, type ShelvedFile, writeRecords } from "./shelf.ts";
import { type Link, Timeline } from "./timeline.ts";

export interface CuratorParts {
  readonly replica: Replica;
  readonly recent: RecentRecords;
  readonly files: OwnFiles;
  /** Undefined for a bucket. */
  readonly budget: DiskBudget | undefined;
  /** Whether it is a problem if the budget has no room for a state. */
  readonly needsStates: boolean;
  readonly keepMs: number;
  readonly origin: () => Origin;
  /** The wall time on which the members agree. */
  readonly timeMs: () => number;
  /** The shelves that may have the records that this place lacks. */
  readonly sources: () => readonly Shelf[];
  readonly mayRemove: (file: HistoryFile) => boolean;
  readonly clock: Clock;
  readonly signal: AbortSignal;
}

/** A state is stored once the records since the last take this much, and this many times its size. */
const STATE_AFTER = { bytes: 64 * 1024 * 1024, states: 4 };
/** Records expire together with the state before them, so the window has at least this many states. */
const STATES_PER_WINDOW = 4;
/** The time between two searches for missing records, and after one that has failed. */
const FILL_MS = { usual: 600_000, retry: 10_000 };

/** A bucket lists 1,000 files in a request, so this costs one about every ten seconds. */
const LISTING_MS_PER_FILE = 10;
/** Only this many of the newest files are searched for tails that a segment has replaced. */
const RECENT_FILES = 2_000;
/** In a timeline, the name of the records that are not written yet. */
const PENDING = "";

/** Stores states, removes what has expired, and copies missing records from other shelves. */
export class Curator {
  /** Whether the files give the state at the last written record. */
  reachesHead = false;
  /** The mark from which every later state can be computed. */
  firstState: string | undefined;
  readonly #parts: CuratorParts;
  /** The value of `addedBytes` at the last stored state. */
  #bytesAtState = 0;
  /** When this node first saw a record after the last stored state. */
  #changedAtMs: number | undefined;
  /** The name of the file that stands for the expired records after the last change. */
  #summary: string | undefined;
  #cutoff: string | undefined;
  #nextListingMs = 0;
  #nextFillMs = 0;
  #interruptions = 0;

  constructor(parts: CuratorParts) {
    this.#parts = parts;
  }

  /** Call it when the state was replaced, or records may be missing. */
  interrupt(): void {
    this.reachesHead = false;
    this.#nextFillMs = 0;
    this.#interruptions++;
  }

  /**
   * @param installed A state that has replaced the previous one.
   * @param write Writes the records that are due. Resolves to undefined if it is ahead of the replica.
   */
  async step(
    installed: FrozenReplica | undefined,
    write: () => Promise<SegmentWriter | undefined>,
  ): Promise<void> {
    const { replica, files, clock } = this.#parts;
    if (clock.now() >= this.#nextListingMs) {
      if (await files.hasLostFiles()) this.interrupt();
      this.#nextListingMs = clock.now() + LISTING_MS_PER_FILE * files.all.length;
    }
    const interruptions = this.#interruptions;
    const isInterrupted = (): boolean => this.#interruptions !== interruptions;
    if (installed && this.#hasRoomForState) await this.#store(installed);
    const writer = await write();
    if (!writer) return void (await this.#removeExcess());
    let timeline = this.#timelineOf(writer);
    if (this.#hasRoomForState && this.#needsState(timeline)) {
      await this.#store(replica.freeze());
      writer.cut();
      timeline = this.#timelineOf(writer);
    }
    this.reachesHead = timeline.reachesHead && !isInterrupted();
    const cutoff = await this.#removeExpired(timeline);
    const isChanged = (await this.#removeExcess()) || cutoff !== this.#cutoff;
    this.#cutoff = cutoff;
    if (isChanged) timeline = this.#timelineOf(writer);
    this.firstState = timeline.firstState?.to;
    if (clock.now() >= this.#nextFillMs) await this.#fill(timeline, cutoff, isInterrupted);
    if (this.#parts.needsStates && !this.#hasRoomForState)
      throw new Error(
        `it has no room for a state of about ${Math.ceil(this.#stateBytes / 2 ** 20)} MiB; ` +
          "free some space, raise history.maxBytes, or set history to false",
      );
  }

  /** Includes the records in memory, which a crash cannot lose because the log still has them. */
  #timelineOf({ written }: SegmentWriter): Timeline<ShelvedFile> {
    const { files, recent, origin } = this.#parts;
    const { start, head } = recent;
    const from = written > start ? written : start;
    const pending = { ...origin(), name: PENDING, kind: "calls", from, to: head } as const;
    return new Timeline([...files.all, { ...pending, shelf: files.shelf }], head, origin());
  }

  get #stateBytes(): number {
    return sizeOfState(this.#parts.replica.state).bytes;
  }

  /** A larger state would displace the records, and then be removed itself. */
  get #hasRoomForState(): boolean {
    return this.#stateBytes <= (this.#parts.budget?.limitBytes ?? Infinity) / 2;
  }

  #needsState({ reachesHead, states, links, head }: Timeline): boolean {
    const { recent, keepMs, timeMs } = this.#parts;
    const newest = states.at(-1)?.to;
    if (newest === head) return false;
    if (!reachesHead) return true;
    const first = links.find(({ to }) => to > newest!)!;
    this.#changedAtMs ??= Math.min(timeMs(), partsOf(first.to).timeMs);
    const dueBytes = Math.max(STATE_AFTER.bytes, STATE_AFTER.states * this.#stateBytes);
    return (
      recent.addedBytes - this.#bytesAtState >= dueBytes ||
      timeMs() - this.#changedAtMs >= keepMs / STATES_PER_WINDOW
    );
  }

  async #store(contents: FrozenReplica): Promise<void> {
    const { files, recent, origin, timeMs, signal } = this.#parts;
    try {
      const { addedBytes } = recent;
      const file = { ...origin(), kind: "state", from: contents.mark, to: contents.mark } as const;
      await files.put(file, (target) =>
        writeBackup(target, contents, timeMs(), signal).finally(contents.release),
      );
      this.#bytesAtState = addedBytes;
      this.#changedAtMs = undefined;
    } finally {
      contents.release();
    }
  }

  /** Resolves to the mark up to which the history has expired. */
  async #removeExpired(timeline: Timeline<ShelvedFile>): Promise<string | undefined> {
    const { files, keepMs, timeMs, mayRemove } = this.#parts;
    const cutoff = cutoffOf(timeline, timeMs(), keepMs);
    const links = timeline.links.filter(
      ({ file }) => file.name !== PENDING && isExpired(file, cutoff),
    );
    if (links.at(-1)?.file.name !== this.#summary) this.#summary = await this.#summarize(links);
    const expired = files.all.filter(
      (file) => isExpired(file, cutoff) && file.name !== this.#summary,
    );
    for (const file of expired.filter(mayRemove)) await files.remove(file);
    for (const file of containedIn(files.all.slice(-RECENT_FILES)).filter(mayRemove))
      await files.remove(file);
    return cutoff;
  }

  /**
   * A reader's position is that of the last change, which later entries without one do not move. A
   * file without records replaces those entries, so that the reader can resume after any idle time.
   */
  async #summarize(links: readonly Link<ShelvedFile>[]): Promise<string | undefined> {
    const { files } = this.#parts;
    const last = links.at(-1);
    if (!last) return undefined;
    let from = last.to;
    for (const { file, to } of links.toReversed()) {
      if (to !== from) continue;
      const records = (await readRecords(file)).filter(({ mark }) => mark <= to);
      const changed = records.findLast((record) => changesOf(record, "").length > 0);
      from = changed?.mark ?? file.from;
      if (changed) break;
    }
    if (from === last.to) return undefined;
    const summary = { ...last.file, kind: "calls", from, to: last.to } as const;
    const name = nameOf(summary);
    // A file of that name may have the arguments of calls that were rejected.
    if (name === last.file.name && (await readRecords(last.file)).length > 0)
      await files.remove(last.file);
    await files.put(summary, (file) => writeRecords(file, []));
    return name;
  }

  /** Resolves to whether there was any. */
  async #removeExcess(): Promise<boolean> {
    const { files, budget, mayRemove } = this.#parts;
    const excess = (await budget?.measure(files.all, this.#stateBytes)) ?? [];
    for (const file of excess.filter(mayRemove)) await files.remove(file);
    return excess.length > 0;
  }

  /** Copies the files that this place lacks, newest first. */
  async #fill(
    own: Timeline,
    cutoff: string | undefined,
    isInterrupted: () => boolean,
  ): Promise<void> {
    const { files, budget, origin, sources, clock, signal } = this.#parts;
    this.#nextFillMs = clock.now() + FILL_MS.retry;
    const isComplete = partsOf(own.start).index === 0 || own.start <= (cutoff ?? "");
    const oldest = own.links[0]?.file.from ?? own.head;
    const hasRoom = (): boolean => !budget || budget.usedBytes < budget.limitBytes / 2;
    const stored = new Set(own.states.map(({ to }) => to));
    const replaced = own.links.flatMap(({ file }) => (file.kind === "replaced" ? file.to : []));
    const unstored = new Set(this.#hasRoomForState ? replaced : []).difference(stored);
    if (unstored.size === 0 && (isComplete || (own.start === oldest && !hasRoom()))) return;
    const { timeline, failures } = await HistoryReader.open(sources(), own.head, origin());
    const missing = [
      ...timeline.links
        .filter(({ file, to }) => !own.covers(file.from, to))
        .map(({ file }) => file),
      ...timeline.states.filter(
        ({ to }) => unstored.has(to) || (to <= own.start && !stored.has(to)),
      ),
    ];
    for (const file of missing.sort((a, b) => (a.name < b.name ? 1 : -1))) {
      if (isInterrupted() || signal.aborted) return;
      if (isExpired(file, cutoff) || (file.to <= oldest && !hasRoom())) break;
      try {
        await files.put(file, (target) => copyInto(target, file));
      } catch {
        return; // The member may have stopped, or removed the file.
      }
      await this.#removeExcess();
    }
    if (failures.length === 0 && !isInterrupted()) this.#nextFillMs = clock.now() + FILL_MS.usual;
  }
}
