import { dirname, join } from "node:path";
import { FileSystemError } from "@quorate/runtime";
import { is, type OptionRules, required } from "@quorate/runtime/options/internal";
import {
  type CommitterDependencies,
  type CommitterOptions,
  OutputCommitter,
} from "../output/committer.ts";
import type { Disk } from "../disk/disk.ts";
import { systemDisk } from "../disk/system-disk.ts";
import { MapReduceError, validate } from "../mapreduce-error.ts";
import { writing } from "../output/output-error.ts";
import { commitBadRecords } from "../task/bad-records.ts";
import type { JobOutput, StepOutputs } from "./job-plan.ts";
import { stepOutput, stepsDirectory } from "./step-output.ts";

/** Starts the name of the directory that shows which run owns the unfinished work. */
const RUN_MARKER = "run-";

const RULES: OptionRules<CommitterOptions> = {
  output: required(is.nonEmptyString),
  job: required(is.nonEmptyString),
  overwrite: is.boolean,
};

/**
 * Commits a job's output to a directory that the master and all workers share: NFS, a mounted
 * bucket with atomic renames, or one machine's disk. `options.job` must stay the same when
 * the master restarts.
 *
 * If a task's commit fails in its last step, its part is already in place, and the commit of a
 * later attempt leaves it there. Both attempts wrote the same data if the job is deterministic.
 */
function committedOutput(
  options: CommitterOptions,
  dependencies: CommitterDependencies = {},
): JobOutput {
  validate.options("committedOutput", options, RULES);
  const { disk = systemDisk } = dependencies;
  const committer = new OutputCommitter(options, { disk });
  return {
    begin: async () => committer.begin(),
    commit: async (attempt) => void committer.commitTask(attempt),
    discard: async (attempt) => committer.dropAttempt(attempt),
    finish: async (tasks, badRecords) => {
      // If the output is already in place, as after a restart, `commitJob` only syncs it. Otherwise
      // the bad records are committed as one more task, and the new task count is passed on.
      if (committer.isCommitted()) return committer.commitJob(tasks);
      committer.commitJob(commitBadRecords(badRecords, tasks, committer, disk));
    },
    abort: async () => committer.abort(),
  };
}

/**
 * Commits the output of each step of a chain, or of a single job. The last step is committed
 * as by `committedOutput`.
 *
 * Intermediate results are stored in a hidden directory next to the output. Each is removed when
 * the following step finishes, and none remain after the chain finishes or fails.
 */
export function committedOutputs(
  options: CommitterOptions,
  dependencies: CommitterDependencies = {},
): StepOutputs {
  const { disk = systemDisk } = dependencies;
  const last = committedOutput(options, { disk });
  return (step, steps) => {
    const own =
      step + 1 < steps ? committedOutput(stepOutput(options, step, steps), { disk }) : last;
    return {
      ...own,
      begin: async (newRunId, resumedRunId) => {
        if (newRunId !== undefined) removeEarlierRun(disk, options, newRunId);
        if (resumedRunId !== undefined) rejectReplacedRun(disk, options, resumedRunId);
        await last.begin(); // Reports an existing output before the first step runs.
        if (own === last) return;
        await own.begin();
        syncDirectory(disk, dirname(stepsDirectory(options)));
      },
      finish: async (tasks, badRecords) => {
        await own.finish(tasks, badRecords);
        if (own === last) remove(disk, stepsDirectory(options));
        else if (step > 0) remove(disk, stepOutput(options, step - 1, steps).output);
      },
      abort: async () => {
        await last.abort();
        remove(disk, stepsDirectory(options));
      },
    };
  };
}

/**
 * Rejects a job ID that has already committed this output in an earlier run. Call it before the
 * run's first plan is journaled. Afterward, such an output could also be this run's own commit: a
 * job without tasks journals nothing between its plan and its commit.
 *
 * @throws {MapReduceError} `output-exists`.
 */
export function rejectFinishedId(options: CommitterOptions): void {
  if (!new OutputCommitter(options).isCommitted()) return;
  throw new MapReduceError(
    "output-exists",
    `job "${options.job}" has already committed ${options.output}, and this journal is new; ` +
      "to replace the output, use a new job ID with overwrite",
  );
}

/**
 * Removes what an unfinished run with the same job ID has left, once per `runId`. A marker records
 * that this was done. Without it, a replaced master that calls this late would delete the work of
 * its successor.
 */
function removeEarlierRun(disk: Disk, options: CommitterOptions, runId: string): void {
  const committer = new OutputCommitter(options, { disk });
  const marker = join(stepsDirectory(options), RUN_MARKER + runId);
  writing(`cannot prepare the output ${options.output}`, () => {
    if (disk.exists(marker) || committer.isCommitted()) return;
    committer.abort();
    disk.remove(stepsDirectory(options));
    committer.begin(); // Syncs the removals, and rejects an existing output before it gets a marker.
    disk.makeDirectory(marker);
  });
}

/** The journal of a replaced run would take the tasks that its successor has committed for its own. */
function rejectReplacedRun(disk: Disk, options: CommitterOptions, runId: string): void {
  const directory = stepsDirectory(options);
  const names = writing(`cannot read ${directory}`, () =>
    disk.exists(directory) ? disk.list(directory) : [],
  );
  const markers = names.filter((name) => name.startsWith(RUN_MARKER));
  if (markers.length === 0 || markers.includes(RUN_MARKER + runId)) return;
  throw new MapReduceError(
    "output-exists",
    `a later run of job "${options.job}" has removed this run's work on ${options.output}; ` +
      "resume the journal of that run, or start a new one",
  );
}

function syncDirectory(disk: Disk, directory: string): void {
  writing(`cannot write ${directory}`, () => disk.syncDirectory(directory));
}

/** Ignores disk errors: a leftover directory wastes space but must not fail the job. */
function remove(disk: Disk, directory: string): void {
  try {
    disk.remove(directory);
  } catch (error) {
    if (!(error instanceof FileSystemError)) throw error;
  }
}
