/**
 * The records of a node's log:
 *
 * - `clock`: a `ClockState`, the flag `recovering` and any `clusterId`. A log starts with one.
 * - `entries`: the state of some keys, which replaces their previous state.
 * - `recent`: a part of the index of recent writes.
 * - `fragment`: part `index` of the `count` parts of a very large record.
 *
 * Earlier versions wrote `state` followed by `keys` as a snapshot, and `changes` to be merged.
 */
import { setImmediate } from "node:timers/promises";
import { type Clock, systemClock } from "@quorate/runtime";
import { messageOf } from "@quorate/runtime/options/internal";
import type { Wal } from "@quorate/wal";
import { decode } from "./codec.ts";
import type { RecentWrite } from "./core/recent-writes.ts";
import type { ClockState, Replica } from "./core/replica.ts";
import {
  parseBytes,
  type Fields,
  parseArray,
  parseChanges,
  parseContext,
  parseDot,
  parseNumber,
  parseObject,
  parseSeen,
  parseStoredKey,
} from "./encoded-changes.ts";
import { LeaderlessError } from "./leaderless-error.ts";

/** Bytes to replay in one turn of the event loop. */
const TURN_BYTES = 2 ** 17;

/** The state that a log holds apart from the replica. */
export interface Replayed {
  readonly logBytes: number;
  readonly isRecovering: boolean;
  readonly clusterId: number | undefined;
}

/**
 * Loads a log into an empty replica.
 *
 * @throws {LeaderlessError} `invalid-data` if a record is malformed or has an unknown kind.
 */
export async function replay(
  wal: Wal,
  replica: Replica,
  directory: string,
  clock: Clock,
): Promise<Replayed> {
  const reader = new RecordReader(replica);
  let logBytes = 0;
  let turnEnd = TURN_BYTES;
  for await (const { index, record } of wal.read(wal.firstIndex)) {
    try {
      reader.read(record, index === wal.firstIndex);
    } catch (cause) {
      const message = `cannot read record ${index} of the log in ${directory}: ${messageOf(cause)}`;
      throw new LeaderlessError("invalid-data", message, { cause });
    }
    logBytes += record.length;
    if (logBytes < turnEnd) continue;
    turnEnd = logBytes + TURN_BYTES;
    // A virtual clock would run ahead while this waits for the real event loop.
    if (clock === systemClock) await setImmediate();
  }
  return { logBytes, isRecovering: reader.isRecovering, clusterId: reader.clusterId };
}

class RecordReader {
  /** An empty log means a new or lost disk. */
  isRecovering = true;
  clusterId: number | undefined;
  readonly #replica: Replica;
  #fragments: Uint8Array[] = [];
  #isInFirstSnapshot = false;

  constructor(replica: Replica) {
    this.#replica = replica;
  }

  read(bytes: Uint8Array, isFirst: boolean): void {
    const replica = this.#replica;
    const record = parseObject("a record", decode(bytes));
    const { entries, clock, recovering, clusterId, recent, fragment } = record;
    if (entries) {
      for (const change of parseChanges(entries)) replica.restore(change);
    } else if (clock) {
      replica.restoreClock(parseClockState(clock));
      this.isRecovering = recovering !== false;
      if (clusterId !== undefined) this.clusterId = parseNumber("clusterId", clusterId);
    } else if (recent) {
      replica.restoreRecent(parseRecent(recent));
    } else if (fragment) {
      this.#readFragment(record);
    } else {
      this.#readEarlierFormat(record, isFirst);
    }
  }

  #readFragment({ fragment, index, count }: Fields): void {
    // A crash can leave the first fragments of a record that was never acknowledged.
    if (index === 0) this.#fragments = [];
    this.#fragments.push(new Uint8Array(parseBytes("fragment", fragment)));
    if (this.#fragments.length !== count) return;
    this.read(Buffer.concat(this.#fragments.splice(0)), false);
  }

  #readEarlierFormat({ state, keys, changes }: Fields, isFirst: boolean): void {
    const replica = this.#replica;
    if (state) {
      // Only a snapshot at the start of the log is loaded. A later one may be incomplete, and the
      // records that it was made from still precede it, so it is skipped with its `keys`.
      this.#isInFirstSnapshot = isFirst;
      if (!isFirst) return;
      this.isRecovering = false;
      replica.restoreClock(parseClockState(state));
      replica.restoreRecent(parseRecent(parseObject("state", state)["recent"]));
    } else if (keys) {
      if (!this.#isInFirstSnapshot) return;
      for (const change of parseChanges(keys)) replica.restore(change);
    } else if (changes) {
      for (const change of parseChanges(changes)) replica.apply([change]);
    } else {
      throw new Error("unknown record kind; a newer version may have written it");
    }
  }
}

function parseClockState(value: unknown): ClockState {
  const { seen, forgotten } = parseObject("a clock", value);
  return { seen: parseSeen(seen), forgotten: parseContext(forgotten) };
}

function parseRecent(value: unknown): readonly RecentWrite[] {
  return parseArray("recent", value).map((item) => {
    const [key, ...dot] = parseArray("a recent write", item);
    return [parseStoredKey(key), ...parseDot(dot)];
  });
}
