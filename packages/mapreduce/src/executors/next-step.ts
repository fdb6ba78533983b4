/** Decides which job of a chain runs next. A repeated step runs as many jobs as it has rounds. */
import { messageOf } from "@quorate/runtime/options/internal";
import type { Chain } from "../job/chain.ts";
import type { Job } from "../job/job.ts";
import { type FinishedRound, repetitionOf } from "../job/repeat.ts";
import { MapReduceError } from "../mapreduce-error.ts";
import type { JobStep } from "./job-reference.ts";

/** Returns the number of jobs that run after `step` if no step repeats again. */
export function stepsAfter(job: Job | Chain, { number, definition = number }: JobStep): number {
  return job.kind === "chain" ? job.next.length - definition : 0;
}

/** @throws {MapReduceError} `invalid-job`. */
export async function nextStep(
  chain: Chain,
  step: JobStep,
  { counters, output }: Omit<FinishedRound, "round">,
): Promise<JobStep> {
  const { definition = step.number, round = 1 } = step;
  const next = { number: step.number + 1, previous: output };
  if (await repeats(chain, definition, { round, counters, output })) {
    return { ...next, definition, round: round + 1 };
  }
  return definition === step.number ? next : { ...next, definition: definition + 1 };
}

async function repeats(
  chain: Chain,
  definition: number,
  finished: FinishedRound,
): Promise<boolean> {
  const repetition = repetitionOf(chain.next[definition - 1]);
  if (!repetition) return false;
  const name = `until of step ${definition} of chain "${chain.name}"`;
  let isDone: boolean;
  try {
    isDone = await repetition.until(finished);
  } catch (cause) {
    throw new MapReduceError("invalid-job", `${name} failed: ${messageOf(cause)}`, { cause });
  }
  if (isDone || finished.round < repetition.maxRounds) return !isDone;
  const counters = JSON.stringify(finished.counters);
  throw new MapReduceError(
    "invalid-job",
    `${name} is still false after ${finished.round} rounds, with the counters ${counters}; ` +
      "check the condition, or raise maxRounds",
  );
}
