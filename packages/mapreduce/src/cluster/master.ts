import type { Clock } from "@quorate/runtime";
import { is, messageOf, type OptionRules, required } from "@quorate/runtime/options/internal";
import { outsideTraces } from "@quorate/runtime/tracing/internal";
import type { Transport } from "@quorate/transport";
import { MapReduceError, validate } from "../mapreduce-error.ts";
import type { JobMetrics } from "../observability/metrics.ts";
import { JOB } from "../observability/tracing.ts";
import type { TrackerState } from "../tracker/index.ts";
import { ClusterMaster } from "./cluster-master.ts";
import type { JobJournal } from "./job-journal.ts";
import type { JobOutput, StepOutputs } from "./job-plan.ts";
import type { JobReport } from "./job-report.ts";
import { journaledJob, type JournaledJob, type JournaledStart } from "./journaled-job.ts";
import {
  type MasterOptions,
  type MasterSettings,
  planStep,
  validatedMaster,
} from "./master-options.ts";
import { encode } from "./json-bytes.ts";

/** Dependencies of `startMaster`. */
export interface MasterDependencies {
  /** A started transport. Workers must list its node ID in their `masters`. */
  readonly transport: Transport;
  readonly journal: JobJournal;
  /** The job's output. A chain requires a function that returns the output of each step. */
  readonly output: JobOutput | StepOutputs;
  /** @default systemClock */
  readonly clock?: Clock;
}

const DEPENDENCY_RULES: OptionRules<MasterDependencies> = {
  transport: required(is.transport("send", "onRequest")),
  journal: required(is.object("a JobJournal", ["open", "append", "close"])),
  output: required(is.either(is.object("a JobOutput", ["begin", "commit", "finish"]), is.function)),
  clock: is.clock(),
};

/** The master of one run of a job or chain. */
export interface Master {
  /**
   * Resolves with the job's statistics when its output is committed.
   *
   * Rejects with a `MapReduceError`: the job's own failure, `journal-failed` if this master cannot
   * continue but another one can, or `aborted` after `abort` or `stop`. A failure is also logged.
   */
  readonly result: Promise<JobReport>;
  /** Returns the statistics so far. */
  totals(): JobReport;
  /** The live state of the current step's tasks and workers. Do not modify it. */
  readonly state: TrackerState;
  /** Fails the job permanently. `result` rejects with `aborted`. */
  abort(reason: string): void;
  /** Stops this master and closes its journal. Another master can resume an unfinished job. */
  stop(): Promise<void>;
  [Symbol.asyncDispose](): Promise<void>;
  metrics(): JobMetrics;
}

/**
 * Runs a job on the workers that join, or resumes it from the journal.
 *
 * Every event is journaled before it takes effect, so a new master knows every assignment and every
 * commit that its predecessor authorized. Finished steps of a chain do not run again.
 *
 * @throws {MapReduceError} `invalid-job`, `journal-failed` or `output-exists`. An error from `plan`
 * is passed through.
 * @throws {TransportError} `already-handled` if a master is already running on this transport.
 */
export async function startMaster(
  options: MasterOptions,
  dependencies: MasterDependencies,
): Promise<Master> {
  const settings = validatedMaster(options);
  const { journal } = validate.options("startMaster", dependencies, DEPENDENCY_RULES);
  const operation = JOB.start({ job: settings.job });
  try {
    const { epoch, records } = await withJournalError(journal.open());
    const resumed = journaledJob(records);
    const job = resumed ?? (await planAndJournal(settings, journal));
    if (job.job !== settings.job) {
      throw new MapReduceError(
        "invalid-job",
        `the journal belongs to job "${job.job}", not "${settings.job}"; use one journal per job`,
      );
    }
    if (job.plan.steps !== undefined && typeof dependencies.output !== "function") {
      throw new MapReduceError(
        "invalid-job",
        "the output of a chain must be a function of the step",
      );
    }
    if (resumed) options.onResume?.((resumed.finishedSteps[0] ?? resumed).plan);
    const master = new ClusterMaster(settings, dependencies, epoch, job, operation);
    await outsideTraces(() => master.begin(job));
    if (operation) {
      master.result.then(
        () => JOB.end(operation),
        (error: unknown) => JOB.fail(operation, error),
      );
    }
    return master;
  } catch (error) {
    JOB.fail(operation, error);
    await journal.close().catch(() => {}); // The original error matters more.
    throw error;
  }
}

async function planAndJournal(
  settings: MasterSettings,
  journal: JobJournal,
): Promise<JournaledJob> {
  const { job } = settings;
  const plan = await planStep(settings, 0);
  const start: JournaledStart = { job, plan };
  await withJournalError(journal.append(encode(start)));
  return { job, plan, inputs: [], previous: [], finishedSteps: [] };
}

async function withJournalError<T>(journaled: Promise<T>): Promise<T> {
  try {
    return await journaled;
  } catch (error) {
    if (error instanceof MapReduceError) throw error;
    throw new MapReduceError("journal-failed", `cannot use the journal: ${messageOf(error)}`, {
      cause: error,
    });
  }
}
