import { PRIVATE_MODE } from "../disk/disk.ts";
import { type MapReduceErrorCode, validate } from "../mapreduce-error.ts";
import { isPermanentFailure, plainError, taskError } from "../task/task-error.ts";
import { FetchError, type FetchDependencies, fetchSegments } from "./fetch-segments.ts";
import { TASK_RESULT } from "./message-rules.ts";
import type { Assignment, Ended } from "./protocol.ts";
import type { RunTask, TaskResult, WorkerEnvironment } from "./run-task.ts";

/** Dependencies shared by the attempts of one step. */
export interface AttemptDependencies extends FetchDependencies {
  readonly runTask: RunTask;
}

/** The directory, signal and progress callback of one attempt. */
export interface AttemptContext extends Pick<
  WorkerEnvironment,
  "directory" | "onProgress" | "stepEnded"
> {
  readonly signal: AbortSignal;
}

/** Errors that a retry would repeat on any worker. */
const PERMANENT_CODES: readonly MapReduceErrorCode[] = [
  "invalid-job",
  "bad-record",
  "record-too-large",
];

/**
 * Runs an attempt and returns its outcome, or `undefined` if it was aborted. Never rejects. The
 * output of a finished map attempt becomes available to reducers.
 */
export async function runAttempt(
  assignment: Assignment,
  place: AttemptContext,
  dependencies: AttemptDependencies,
): Promise<Ended | undefined> {
  const { attempt } = assignment;
  const { signal } = place;
  const { clock, outputs } = dependencies;
  const startedAtMs = clock.now();
  try {
    const result = await resultOf(assignment, place, dependencies);
    if (signal.aborted) return undefined;
    validate.argument("the result of runTask", result, TASK_RESULT);
    const { report, segments = [] } = result;
    if (attempt.kind === "map") outputs.add(attempt, segments);
    return { kind: "attempt-finished", attempt, report, tookMs: clock.now() - startedAtMs };
  } catch (error) {
    if (signal.aborted) return undefined;
    if (error instanceof FetchError) return { kind: "fetch-failed", attempt, maps: error.maps };
    const failure = taskError(error);
    const retry = !PERMANENT_CODES.includes(failure.code) && !isPermanentFailure(failure);
    return { kind: "attempt-failed", attempt, error: plainError(failure), retry };
  }
}

async function resultOf(
  assignment: Assignment,
  place: AttemptContext,
  dependencies: AttemptDependencies,
): Promise<TaskResult> {
  const { attempt, spec } = assignment;
  const { directory, signal } = place;
  const { disk, runTask, settings } = dependencies;
  disk.makeDirectory(directory, PRIVATE_MODE);
  const environment = { ...place, disk, memoryBytes: settings.memoryBytes };
  if (assignment.kind === "map") {
    const { source, split, partitions, ranges } = assignment;
    const input = { source, split, partitions, ...(ranges && { ranges }) };
    return runTask({ spec, work: { ...attempt, kind: "map", ...input }, sources: [] }, environment);
  }
  const { sources } = assignment;
  const segments = await fetchSegments(attempt.task, sources, directory, signal, dependencies);
  return runTask({ spec, work: { ...attempt, kind: "reduce", segments }, sources }, environment);
}
