import { grownLineError } from "../input/open-lines.ts";
import { MapReduceError } from "../mapreduce-error.ts";
import type { TaskState, TrackerState } from "../tracker/tracker-state.ts";

/**
 * Returns the error of a job whose tasks have all succeeded, for the mistakes that only the reports
 * of all tasks together can show.
 *
 * @param splits The source of each map task. Each source has its own `map`.
 */
export function finishedJobError(
  state: TrackerState,
  splits: readonly { readonly source: number }[],
): MapReduceError | undefined {
  const openLines = state.maps.tasks.flatMap(({ result }) => result?.report.openLines ?? []);
  return (
    returnedResultError(state, splits) ?? absentColumnError(state) ?? grownLineError(openLines)
  );
}

/** Finds a `map` or `reduce` that only returns its results, and has produced nothing in any task. */
function returnedResultError(
  { maps, reduces }: TrackerState,
  splits: readonly { readonly source: number }[],
): MapReduceError | undefined {
  const sources = new Set(splits.map(({ source }) => source));
  const tasksByFunction: readonly (readonly TaskState[])[] = [
    ...[...sources].map((source) => maps.tasks.filter((_, at) => splits[at]!.source === source)),
    reduces.tasks,
  ];
  const mistake = tasksByFunction
    .filter((tasks) => tasks.every(({ result }) => !result?.report.recordsOut))
    .flatMap((tasks) => tasks.flatMap(({ result }) => result?.report.mistake ?? []))[0];
  return mistake === undefined ? undefined : new MapReduceError("invalid-job", mistake);
}

/**
 * Finds a misspelled output column, which no record of the job has. One task cannot decide that,
 * because a rare property may occur only in the records of another task.
 */
function absentColumnError({ maps, reduces }: TrackerState): MapReduceError | undefined {
  const reports = (reduces.tasks.length > 0 ? reduces : maps).tasks.flatMap(({ result }) =>
    result?.report.recordsOut ? [result.report] : [],
  );
  const column = reports[0]?.absentColumns?.find((name) =>
    reports.every(({ absentColumns }) => absentColumns?.includes(name)),
  );
  if (column === undefined) return undefined;
  return new MapReduceError(
    "output-failed",
    `no record has the column ${JSON.stringify(column)} of csvOutput; correct its name, or write ` +
      "null for an empty cell",
  );
}
