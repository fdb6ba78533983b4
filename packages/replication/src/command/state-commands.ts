/** The commands that read the state and its history, or go back in it. */
import { systemClock } from "@quorate/runtime";
import { printError, printLine, printLines } from "@quorate/runtime/command-line/internal";
import { timeIn } from "../replicate/entries/position.ts";
import { reportHistory, reportStateAt } from "../replicate/operator/past-states.ts";
import { preview } from "../replicate/operator/preview.ts";
import {
  type HistoryRow,
  MAX_LIMIT,
  type Moment,
  OperatorError,
  type StateReport,
  type WriteRow,
} from "../replicate/operator/protocol.ts";
import { valueAt } from "../replicate/state/value-at.ts";
import { newestIn, withHistoryIn } from "./backup-location.ts";
import { callCluster } from "./call-cluster.ts";
import { integerFlag } from "./command-line.ts";
import { DEFAULT_LIMIT, type Flags } from "./command.ts";
import { confirm } from "./confirm.ts";
import { formatPreview } from "./format-preview.ts";
import { chosenMoment, parseMoment, parseTime } from "./moments.ts";
import { formatPath, parsePath } from "./paths.ts";

export async function get([text = ""]: readonly string[], flags: Flags): Promise<void> {
  const args = {
    path: parsePath(text),
    limit: integerFlag(flags, "limit", DEFAULT_LIMIT, MAX_LIMIT),
  };
  const moment = chosenMoment(flags, "get");
  const { backup } = flags;
  let report: StateReport;
  if (backup === undefined)
    report = await (moment
      ? callCluster(flags, "getAt", { ...args, moment })
      : callCluster(flags, "get", args));
  else if (!moment) report = await getFromBackup(backup, args.path, args.limit);
  else
    report = await withHistoryIn(backup, (reader) =>
      reportStateAt(reader, { ...args, moment }, systemClock),
    );
  if (flags.json) return printLine(JSON.stringify(report));
  await printLines(formatPreview(report.value).split("\n"));
  if (!report.isComplete) printError("Parts are omitted. Pass a longer path, or a higher --limit.");
}

async function getFromBackup(
  source: string,
  path: readonly string[],
  limit: number,
): Promise<StateReport & { createdAtMs: number | undefined }> {
  const { state, index, version, createdAtMs } = await newestIn(source);
  const found = valueAt(state, path);
  if ("missing" in found) throw new OperatorError("not-found", found.missing);
  return { index, version, createdAtMs, ...preview(found.value, limit) };
}

export async function history(_: readonly string[], flags: Flags): Promise<void> {
  const { since = "1h", until, path = "", action, backup } = flags;
  const start = parseMoment("since", since, "history");
  const args = {
    // A time includes the changes at it, and a position is that of a change that is known.
    since: { ...start, isBefore: start.position === undefined },
    untilMs: until === undefined ? undefined : parseTime("until", until, "history"),
    path: parsePath(path),
    action,
    limit: integerFlag(flags, "limit", DEFAULT_LIMIT, MAX_LIMIT),
  };
  const report = await (backup === undefined
    ? callCluster(flags, "history", args)
    : withHistoryIn(backup, (reader) => reportHistory(reader, args, systemClock)));
  if (flags.json) return printLine(JSON.stringify(report));
  const { changes, startMs, isComplete } = report;
  if (startMs !== null)
    printError(`The stored history starts at ${new Date(startMs).toISOString()}.`);
  await printLines(changes.length > 0 ? changes.flatMap(linesOf) : [`no changes since ${since}`]);
  if (!isComplete)
    printError(`More follow. Pass a higher --limit, or --since ${changes.at(-1)!.position}`);
}

function linesOf(row: HistoryRow): string[] {
  const head = `${new Date(row.atMs).toISOString()}  ${row.position}`;
  if (row.kind === "restored")
    return [`${head}  restored ${formatPath(row.path) || "the state"} to ${row.to ?? "a backup"}`];
  if (row.kind !== "action")
    return [`${head}  ${row.kind}${"version" in row ? `, version ${row.version}` : ""}`];
  const { action, args, timer, writes, moreWrites } = row;
  const call = `${action}(${formatPreview(args, Infinity).slice(1, -1)})`;
  return [
    `${head}  ${call}${timer === null ? "" : ` by the timer ${JSON.stringify(timer)}`}`,
    ...writes.map((write) => `  ${formatPath(write.path) || "."}: ${describeWrite(write)}`),
    ...(moreWrites > 0 ? [`  ... ${moreWrites} more writes`] : []),
  ];
}

function describeWrite({ kind, before, value, at }: WriteRow): string {
  const show = (json: WriteRow["value"]): string =>
    json === undefined ? "(none)" : formatPreview(json, Infinity);
  const change = `${show(before)} -> ${kind === "delete" ? "(deleted)" : show(value)}`;
  return kind === "splice" ? `at ${show(at)}, ${change}` : change;
}

export async function restoreTo(moment: Moment, flags: Flags): Promise<void> {
  const path = parsePath(flags.path ?? "");
  const subject = path.length > 0 ? formatPath(path) : "the whole state and the timers";
  const time = moment.position ? timeIn(moment.position) : new Date(moment.timeMs!).toISOString();
  await confirm(
    flags,
    (cluster) =>
      `Return ${subject} of ${cluster} to ${moment.isBefore ? "just before " : ""}${time}?`,
    "this replaces data that is in use",
  );
  const result = await callCluster(flags, "restoreAt", { moment, path });
  if (flags.json) return printLine(JSON.stringify(result));
  await printLine(`restored ${subject} to ${result.restored}`);
  if (path.length > 0) await printLine("the timers and the rest of the state are unchanged");
  await printLine(`to undo that, repeat the command with --at ${result.replaced}`);
}
