/**
 * Finds a misspelled output column, which no record of the job has. One task cannot decide that,
 * because a rare property may occur only in the records of another task.
 */
import { MapReduceError } from "../mapreduce-error.ts";
import type { TaskReport } from "../task/task.ts";
import type { TrackerState } from "../tracker/tracker-state.ts";

/** For each column of a task's output, whether a record has had it. */
export type ColumnUse = Map<string, boolean>;

export function reportOfColumns(columns: ColumnUse): Pick<TaskReport, "absentColumns"> {
  const absentColumns = [...columns.keys()].filter((name) => !columns.get(name));
  return absentColumns.length > 0 ? { absentColumns } : {};
}

/** Returns the error of a job whose tasks have finished, if none of its records has a column. */
export function absentColumnError({ maps, reduces }: TrackerState): MapReduceError | undefined {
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
