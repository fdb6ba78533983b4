/**
 * Finds a `map` or `reduce` that returns its results instead of producing them. One task cannot
 * decide that, because `(x) => known.get(x) ?? write(x)` may write only in another task.
 */
import { MapReduceError } from "../mapreduce-error.ts";
import type { TaskState, TrackerState } from "../tracker/tracker-state.ts";

/**
 * Returns the error of a job whose tasks have finished, if one of its functions has returned data
 * and has produced nothing in any task.
 *
 * @param splits The source of each map task. Each source has its own `map`.
 */
export function returnedResultError(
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
