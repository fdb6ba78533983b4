/** Computes an earlier state from a stored one and the records after it, without any user code. */
import { type Clock, pause } from "@quorate/runtime";
import { ByteReader } from "../../core/byte-reader.ts";
import { ReplicationError } from "../../replication-error.ts";
import { readBackup, recentClients, type StoredBackup } from "../backups/backup-file.ts";
import { mergeShapes } from "../definition/shape.ts";
import { type Declaration, decodeEntry, OUTCOME, type Round } from "../entries/entry.ts";
import { markIn, ordinalIn, partsOf, placeOf, timeIn } from "../entries/position.ts";
import { bytesOfRecord, type HistoryRecord, ordinalBefore } from "../history/record.ts";
import { StoredKeys } from "../keys/stored-keys.ts";
import { setProperty } from "../state/value-kind.ts";
import { applyWrites } from "../state/write-decoder.ts";
import { Timers } from "../timers/timers.ts";
import type { HistoryReader } from "./history-reader.ts";
import type { ShelvedFile } from "./shelf.ts";

/** An earlier state. Without `isExact`, the place may lie between two entries. */
export interface Target {
  readonly place: string;
  readonly isExact: boolean;
}

/** Called before a call is applied. `writes` returns bytes that start with those that it has. */
export type OnCall = (
  batch: number,
  call: number,
  ordinal: number,
  writes: () => Uint8Array,
) => void;

/** About 20 ms of work, after which a node serves calls again. */
const SLICE_BYTES = 512 * 1024;

export class Replay {
  /** The place of the state. */
  place: string;
  #stored: StoredBackup;
  readonly #timers: Timers;
  readonly #keys: StoredKeys;
  readonly #sequences: Map<string, number>;

  /** @param stored Must have a mark. */
  constructor(stored: StoredBackup) {
    this.place = placeOf(stored.mark!);
    this.#stored = stored;
    this.#timers = new Timers({ actions: new Map() }, stored.timers);
    this.#keys = new StoredKeys(stored.keys);
    this.#sequences = new Map(stored.sequences);
  }

  static async of({ shelf, name }: ShelvedFile): Promise<Replay> {
    return new Replay(await shelf.get(name, readBackup));
  }

  get state(): object {
    return this.#stored.state;
  }

  get version(): number {
    return this.#stored.version;
  }

  get result(): StoredBackup {
    const stored = this.#stored;
    const mark = markIn(this.place);
    if (this.place === placeOf(stored.mark!)) return stored;
    const { index, timeMs } = partsOf(mark);
    const contents = {
      timers: this.#timers.all(),
      keys: this.#keys.all(),
      sequences: recentClients(this.#sequences),
    };
    return { ...stored, ...contents, mark, index, createdAtMs: timeMs, lastChange: undefined };
  }

  /** Applies the calls of a record up to an ordinal. The record must not be a replacement. */
  apply({ mark, entry }: HistoryRecord, upTo: number, onCall?: OnCall): void {
    const decoded = entry && (decodeEntry(entry) as Round | Declaration);
    if (decoded?.kind === "round") this.#applyRound(decoded, upTo, onCall);
    else if (decoded) this.#declare(decoded);
    this.place = placeOf(mark, upTo);
  }

  #applyRound({ batches }: Round, upTo: number, onCall: OnCall | undefined): void {
    let ordinal = ordinalBefore(batches);
    for (const [
      at,
      { caller, sequence, outcomes, writes, timers, timeMs, keys },
    ] of batches.entries()) {
      const reader = new ByteReader(writes);
      for (let call = 0, next = 0; call < outcomes.length; call++) {
        if (outcomes[call]! & OUTCOME.isListed) ordinal++;
        if (ordinal > upTo) return;
        onCall?.(at, call, ordinal, () => reader.peek());
        if (outcomes[call]! & OUTCOME.hasWrites) applyWrites(reader, this.state);
        for (; timers[next]?.[0] === call; next++) this.#timers.apply(timers[next]![1]);
      }
      this.#keys.apply(timeMs, keys);
      this.#sequences.delete(caller);
      this.#sequences.set(caller, sequence);
    }
  }

  #declare({ properties, shape: added }: Declaration): void {
    const { state, declared = [], shape } = this.#stored;
    const names = Object.keys(properties).filter((name) => !declared.includes(name));
    for (const name of names)
      if (!Object.hasOwn(state, name)) setProperty(state, name, Reflect.get(properties, name));
    const merged = added ? mergeShapes(shape, added) : shape;
    this.#stored = { ...this.#stored, declared: [...declared, ...names], shape: merged };
  }
}

/** Yields the records after a mark, and lets other work run between slices. */
export async function* recordsAfter(
  reader: HistoryReader,
  mark: string,
  clock: Clock,
): AsyncGenerator<HistoryRecord> {
  let bytes = 0;
  for await (const records of reader.after(mark)) {
    for (const record of records) {
      yield record;
      if ((bytes += bytesOfRecord(record)) < SLICE_BYTES) continue;
      bytes = 0;
      await pause(clock, 0);
    }
  }
}

/** @throws {ReplicationError} Same as `HistoryReader.missing`. */
export async function replayTo(
  reader: HistoryReader,
  { place, isExact }: Target,
  clock: Clock,
): Promise<Replay> {
  const base = reader.timeline.stateAt(place);
  if (!base) throw missingState(reader, place);
  const replay = await Replay.of(base);
  const target = markIn(place);
  let isFound = base.to === target;
  for await (const record of isFound ? [] : recordsAfter(reader, base.to, clock)) {
    if (record.mark > target) break;
    isFound = record.mark === target;
    const end = isFound ? place : placeOf(record.mark);
    if (!record.replacement) replay.apply(record, ordinalIn(end));
    else if (end >= placeOf(record.mark)) throw missingState(reader, place);
    if (isFound) break;
  }
  if (isFound || !isExact) return replay;
  const message = `the history has no change at that position, whose time is ${timeIn(place)}; it was lost in a recovery or a restore from a backup`;
  throw new ReplicationError("history-missing", message);
}

export function missingState(reader: HistoryReader, place: string): ReplicationError {
  const { timeline } = reader;
  const next = timeline.states.find(({ to }) => to > markIn(place) && to >= timeline.start);
  const remedy = next ? `; the next one is that of ${timeIn(next.to)}` : "";
  return reader.missing(`the history has no state for ${timeIn(place)}${remedy}`);
}
