/** What `get --at` and `history` compute, on a node or from a location of backups. */
import type { Clock } from "@quorate/runtime";
import { ByteReader } from "../../core/byte-reader.ts";
import { ReplicationError } from "../../replication-error.ts";
import type { HistoryReader } from "../archive/history-reader.ts";
import { missingState, recordsAfter, Replay, replayTo, type Target } from "../archive/replay.ts";
import { type Batch, decodeEntry, OUTCOME } from "../entries/entry.ts";
import {
  LAST,
  markIn,
  ordinalIn,
  partsOf,
  placeOf,
  positionOf,
  storeIn,
} from "../entries/position.ts";
import { type ChangeNotice, changesOf } from "../history/change.ts";
import { type HistoryRecord, roundIn } from "../history/record.ts";
import { valueAt } from "../state/value-at.ts";
import { describeWrites } from "../state/write-decoder.ts";
import { preview } from "./preview.ts";
import {
  type ArgumentsOf,
  type HistoryReport,
  type HistoryRow,
  type Moment,
  OperatorError,
  type PastStateReport,
  type WriteRow,
} from "./protocol.ts";

/** Entries of each collection in a row, and writes in a row. */
const ROW_LIMIT = 10;
/** A report ends once its JSON has this many characters. */
const MAX_CHARACTERS = 4_000_000;

/** @throws {ReplicationError} `history-missing`. */
export function targetOf(reader: HistoryReader, { timeMs, position, isBefore }: Moment): Target {
  if (position === undefined)
    return { place: reader.placeAt(timeMs! - Number(!!isBefore)), isExact: false };
  if (storeIn(position) !== reader.store)
    throw new ReplicationError("history-missing", "the position is of another store");
  const ordinal = Math.min(LAST, ordinalIn(position) - Number(!!isBefore));
  return { place: placeOf(markIn(position), ordinal), isExact: true };
}

export async function reportStateAt(
  reader: HistoryReader,
  { path, limit, moment }: ArgumentsOf<"getAt">,
  clock: Clock,
): Promise<PastStateReport> {
  const { state, place, version } = await replayTo(reader, targetOf(reader, moment), clock);
  const found = valueAt(state, path);
  if ("missing" in found) throw new OperatorError("not-found", `${found.missing} at that moment`);
  const { index, timeMs: atMs } = partsOf(place);
  const position = positionOf(place, reader.store);
  return { index, version, position, atMs, ...preview(found.value, limit) };
}

/** Lists the changes after a moment. If that is before the stored history, it starts with that. */
export async function reportHistory(
  reader: HistoryReader,
  { since, untilMs = Infinity, path, action, limit }: ArgumentsOf<"history">,
  clock: Clock,
): Promise<HistoryReport> {
  const { timeline, store } = reader;
  const { place: after } = targetOf(reader, since);
  const base = timeline.stateAt(after) ?? timeline.firstState;
  if (!base) throw missingState(reader, after);
  const startMs =
    placeOf(base.to) > after && !(await isFirst(reader, base.to)) ? partsOf(base.to).timeMs : null;
  const end = untilMs === Infinity ? undefined : reader.placeAt(untilMs);
  const changes: HistoryRow[] = [];
  let characters = 0;
  let replay = await Replay.of(base);
  for await (const record of recordsAfter(reader, base.to, clock)) {
    if (end && placeOf(record.mark) > end) break;
    const rows: HistoryRow[] = [];
    if (record.replacement) {
      const installed = timeline.states.find(({ to }) => to === record.mark);
      if (!installed) throw missingState(reader, placeOf(record.mark));
      replay = await Replay.of(installed);
      rows.push(noticeIn(record, store));
    } else if (placeOf(record.mark) <= after) replay.apply(record, LAST);
    else rows.push(...applyListing(replay, record, store, { path, action }));
    for (const row of rows.filter(({ position }) => position > positionOf(after, store))) {
      // Calls that listeners do not get share the position of the call before them.
      const isFull = changes.length >= limit || characters > MAX_CHARACTERS;
      if (isFull && row.position !== changes.at(-1)!.position)
        return { changes, startMs, isComplete: false };
      characters += JSON.stringify(row).length;
      changes.push(row);
    }
  }
  return { changes, startMs, isComplete: true };
}

/** Whether a mark is that of the store's first state. */
async function isFirst(reader: HistoryReader, mark: string): Promise<boolean> {
  const segment = await reader.beyond((each) => each >= mark);
  return segment?.records[0]?.replacement?.kind === "created";
}

function noticeIn(record: HistoryRecord, store: string): ChangeNotice {
  return changesOf(record, store)[0] as ChangeNotice;
}

/** Applies a record, and returns a row for each of its calls that has changed something. */
function applyListing(
  replay: Replay,
  record: HistoryRecord,
  store: string,
  { path, action: wanted }: Pick<ArgumentsOf<"history">, "path" | "action">,
): HistoryRow[] {
  const round = roundIn(record);
  const calls: Batch["calls"][] = [];
  const rows: HistoryRow[] = [];
  replay.apply(record, LAST, (at, call, ordinal, bytes) => {
    const { outcomes, timeMs: atMs, calls: encoded } = round!.batches[at]!;
    if (!(outcomes[call]! & OUTCOME.hasChanged)) return;
    const hasWrites = outcomes[call]! & OUTCOME.hasWrites;
    const all = hasWrites ? describeWrites(new ByteReader(bytes()), replay.state) : [];
    const chosen = all.filter((write) => overlaps(write.path.map(String), path));
    if (path.length > 0 && chosen.length === 0) return;
    if (round!.restored) return void rows.push(noticeIn(record, store));
    const [action, given, timer] = (calls[at] ??= (decodeEntry(encoded) as Batch).calls)[call]!;
    if (wanted !== undefined && action !== wanted) return;
    const show = (value: unknown): WriteRow["value"] => preview(value, ROW_LIMIT).value;
    const writes = chosen.slice(0, ROW_LIMIT).map(({ path: keys, kind, ...values }) => ({
      path: keys.map(String),
      kind,
      ...Object.fromEntries(Object.entries(values).map(([name, value]) => [name, show(value)])),
    }));
    rows.push({
      kind: "action",
      position: positionOf(placeOf(record.mark, ordinal), store),
      atMs,
      action,
      args: preview(record.fired?.[at]?.get(call) ?? given, ROW_LIMIT).value,
      timer: timer ?? null,
      writes,
      moreWrites: chosen.length - writes.length,
    });
  });
  return rows;
}

/** Whether one path leads to the other. */
function overlaps(a: readonly string[], b: readonly string[]): boolean {
  return a.every((key, at) => at >= b.length || key === b[at]);
}
