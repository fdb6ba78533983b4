import { messageOf } from "@quorate/runtime/options/internal";
import { MapReduceError } from "../mapreduce-error.ts";
import type { TaskError } from "../task-report.ts";
import type { JobTotals, TrackerInput } from "../tracker/index.ts";
import { decode } from "./json-bytes.ts";
import type { JobPlan } from "./job-plan.ts";
import { JOURNAL_EVENT, JOURNAL_START } from "./message-rules.ts";

/** The first record of a journal. The tracker's inputs follow it. */
export interface JournaledStart {
  readonly job: string;
  readonly plan: JobPlan;
}

/**
 * Records that a step of a chain has finished with the totals `before`, and must not run again. It
 * holds the plan of the next step, to which later records belong, or the error from planning it.
 */
export type JournaledStep = { readonly kind: "step"; readonly before: JobTotals } & (
  | { readonly plan: JobPlan }
  | { readonly error: TaskError }
);

/** The plan of one step and the tracker inputs journaled for it. */
export interface StepHistory {
  readonly plan: JobPlan;
  readonly inputs: readonly TrackerInput[];
}

/** A job's progress according to its journal. */
export interface JournaledJob {
  readonly job: string;
  /** The plan of the current step. */
  readonly plan: JobPlan;
  readonly inputs: readonly TrackerInput[];
  /** The totals of the earlier steps. */
  readonly previous: readonly JobTotals[];
  readonly finishedSteps: readonly StepHistory[];
  /** The error from planning the next step, which fails the chain. */
  readonly error?: TaskError;
}

/**
 * Parses a journal. Returns `undefined` if it is empty.
 *
 * @throws {MapReduceError} `journal-failed` if a record is invalid.
 */
export function journaledJob(records: readonly Uint8Array[]): JournaledJob | undefined {
  const [first, ...later] = records.map(parseRecord);
  if (!first) return undefined;
  const { job, plan } = first as JournaledStart;
  let found: Omit<JournaledJob, "inputs" | "finishedSteps"> = { job, plan, previous: [] };
  const finishedSteps: StepHistory[] = [];
  const inputs: TrackerInput[] = [];
  for (const record of later as (TrackerInput | JournaledStep)[]) {
    if (record.kind !== "step") inputs.push(record);
    else if ("error" in record) found = { ...found, error: record.error };
    else {
      finishedSteps.push({ plan: found.plan, inputs: [...inputs] });
      const previous = [...found.previous, record.before];
      found = { ...found, plan: record.plan, previous };
      inputs.length = 0;
    }
  }
  return { ...found, inputs, finishedSteps };
}

function parseRecord(record: Uint8Array, index: number): unknown {
  try {
    return decode(record, index === 0 ? JOURNAL_START : JOURNAL_EVENT);
  } catch (cause) {
    const problem = `record ${index} of the journal is invalid (${messageOf(cause)})`;
    const advice = "use the version that wrote it, or rerun the job with a new ID and journal";
    throw new MapReduceError("journal-failed", `${problem}; ${advice}`, { cause });
  }
}
