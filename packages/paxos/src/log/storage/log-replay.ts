import { ReplicationError } from "@quorate/replication";
import { Entries, entryOf, isOfLaterEra } from "@quorate/replication/internal";
import type { LogPosition } from "@quorate/replication/driver";
import { diagnoseLog } from "@quorate/replication/internal";
import { openWal, type Wal, type WalDependencies, WalError, type WalOptions } from "@quorate/wal";
import { type Ballot, higherBallot, NO_BALLOT } from "../../core/ballot.ts";
import { SlotLog } from "../core/slot-log.ts";
import { decodeRunHead, RUN_BYTE, type RunHead } from "./run-record.ts";
import { decodeState, STATE_BYTE, type StoredState } from "./state-record.ts";

/**
 * The location of a run in the write-ahead log. Its header is record `at`, followed by one entry
 * per slot.
 */
export interface Run {
  readonly at: number;
  readonly firstSlot: number;
  readonly lastSlot: number;
}

/** The state that results from replaying a write-ahead log. */
export interface Replayed {
  /** Undefined if the log is empty. */
  readonly state: StoredState | undefined;
  readonly promised: Ballot;
  readonly decided: number;
  /**
   * Only a snapshot has decided the slots up to this one, so the log's entries cannot replace it.
   */
  readonly restoredUpTo: number | undefined;
  readonly log: SlotLog;
  readonly runs: readonly Run[];
}

/**
 * Returns the record index of the most recently accepted entry of each slot from `first` to `last`,
 * or 0 for a slot that has none.
 */
export function placesOf(runs: readonly Run[], first: number, last: number): number[] {
  const places = Array.from({ length: last - first + 1 }, () => 0);
  for (const { at, firstSlot, lastSlot } of runs) {
    for (let slot = Math.max(first, firstSlot); slot <= Math.min(last, lastSlot); slot++) {
      places[slot - first] = at + 1 + slot - firstSlot;
    }
  }
  return places;
}

/**
 * Opens or creates a node's log, and replays it.
 *
 * @throws {ReplicationError} `damaged`.
 */
export async function openLog(
  options: WalOptions,
  dependencies: WalDependencies,
  snapshot: LogPosition,
  open: typeof openWal = openWal,
): Promise<{ readonly wal: Wal; readonly found: Replayed }> {
  let wal: Wal | undefined;
  try {
    wal = await open(options, dependencies);
    const replay = new LogReplay(snapshot);
    for await (const { index, record } of wal.read(wal.firstIndex)) replay.add(index, record);
    return { wal, found: replay.finish() };
  } catch (thrown) {
    const directory = options.directory.replace(/\/log$/, "");
    const error = await diagnoseLog(thrown, "paxos", wal, directory, dependencies.fileSystem);
    await wal?.close();
    if (!(error instanceof WalError) || error.code !== "damaged") throw error;
    throw new ReplicationError("damaged", error.message, { cause: error });
  }
}

/** Replays records in order. A later entry for a slot replaces an earlier one. */
class LogReplay {
  readonly #runs: { at: number; firstSlot: number; lastSlot: number }[] = [];
  #log: SlotLog;
  #state: StoredState | undefined;
  #promised: Ballot = NO_BALLOT;
  #decided = 0;
  #run: RunHead | undefined;
  #nextSlot = 0;

  constructor(snapshot: LogPosition) {
    this.#log = new SlotLog(snapshot);
  }

  /** @throws {ReplicationError} `damaged`. */
  add(index: number, record: Uint8Array): void {
    if (record[0] === STATE_BYTE) {
      return this.#addState(decodeState(record));
    }
    if (record[0] === RUN_BYTE) {
      this.#run = decodeRunHead(record);
      const { first } = this.#run;
      this.#nextSlot = first;
      this.#runs.push({ at: index, firstSlot: first, lastSlot: first - 1 });
      return this.#raise(this.#run.ballot, this.#run.decided);
    }
    const entry = entryOf(record);
    if (!entry || !this.#run) {
      throw new ReplicationError("damaged", `record ${index} of the log has an unknown kind`);
    }
    this.#log.put(this.#nextSlot, this.#run.ballot, Entries.of([entry]));
    this.#runs.at(-1)!.lastSlot = this.#nextSlot++;
  }

  /** @throws {ReplicationError} `damaged` if a decided entry is missing. */
  finish(): Replayed {
    for (let slot = this.#log.base.index + 1; slot <= this.#decided; slot++) {
      if (this.#log.kindAt(slot)) continue;
      throw new ReplicationError("damaged", `slot ${slot} is decided, but its entry is missing`);
    }
    const { index } = this.#log.base;
    const { restoredUpTo } = this.#state ?? {};
    if (restoredUpTo !== undefined && index < restoredUpTo) {
      throw new ReplicationError("damaged", `the snapshot at index ${restoredUpTo} is missing`);
    }
    return {
      state: this.#state,
      promised: this.#promised,
      decided: Math.max(this.#decided, index),
      restoredUpTo: index > this.#decided ? index : restoredUpTo,
      log: this.#log,
      runs: this.#runs,
    };
  }

  /** The state record of a recovery discards the accepted entries after its `decided` slot. */
  #addState(state: StoredState): void {
    const { promised, decided } = state;
    if (isOfLaterEra(promised.round, this.#promised.round)) {
      const { base } = this.#log;
      this.#log = new SlotLog(base, this.#log.accepted(base.index + 1, decided));
    }
    this.#run = undefined;
    this.#state = state;
    this.#raise(promised, decided);
  }

  /** Accepting a ballot also promises it, so the ballots of runs count too. */
  #raise(promised: Ballot, decided: number): void {
    this.#promised = higherBallot(this.#promised, promised);
    this.#decided = Math.max(this.#decided, decided);
  }
}
