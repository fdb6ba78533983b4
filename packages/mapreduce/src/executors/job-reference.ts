import { KEEP_EXTERNAL } from "@quorate/runtime/package-files";
import { isChain, type Chain } from "../job/chain.ts";
import { isJob, type Job } from "../job/job.ts";
import { MapReduceError } from "../mapreduce-error.ts";
import { loadModule } from "./load-module.ts";

/** Identifies a job as plain data. Code cannot be sent, so each worker loads the module. */
export interface JobReference {
  /** The module's URL; its default export is a job or a chain. */
  readonly module: string;
  readonly step: JobStep;
}

/** One job of a chain, or the only job, and its input. */
export interface JobStep {
  /** The index in the chain, from 0. */
  readonly number: number;
  /** The output directory of the previous step. */
  readonly previous?: string;
  /** Paths to read instead of those of the job's input. */
  readonly input?: readonly string[];
}

/** @throws {MapReduceError} `invalid-job` when the module cannot be loaded or has no job. */
export async function loadReferenced({ module, step }: JobReference): Promise<Job> {
  return jobOfStep(await loadJobModule(module), step);
}

export async function loadJobModule(url: string): Promise<Job | Chain> {
  const exported = await loadModule(url);
  const job = (exported as { readonly default?: unknown }).default;
  if (isJob(job) || isChain(job)) return job;
  if (looksLikeJob(job)) {
    const cause =
      "defines its job with another copy of the package (a bundle, a second installation, or an ES module under Jest)";
    const remedy = `install one version, use one module format, and ${KEEP_EXTERNAL}`;
    throw new MapReduceError("invalid-job", `${url} ${cause}; ${remedy}`);
  }
  throw new MapReduceError(
    "invalid-job",
    `${url} has no job: its default export must be the result of defineJob, defineMapJob or defineChain`,
  );
}

/** `defineJob`, `defineMapJob` and `defineChain` return frozen objects with a `kind`. */
function looksLikeJob(value: unknown): boolean {
  return typeof value === "object" && value !== null && Object.isFrozen(value) && "kind" in value;
}

export function jobOfStep(job: Job | Chain, { number, previous, input }: JobStep): Job {
  const chosen =
    job.kind !== "chain" ? job : number === 0 ? job.first : nextJob(job, number, previous!);
  return input ? withInput(chosen, input) : chosen;
}

function nextJob(chain: Chain, number: number, previous: string): Job {
  const job = chain.next[number - 1]!(previous);
  if (isJob(job)) return job;
  throw new MapReduceError(
    "invalid-job",
    `step ${number} of chain "${chain.name}" did not return a job`,
  );
}

function withInput(job: Job, paths: readonly string[]): Job {
  const [source, ...others] = job.sources;
  const input = source!.input.at?.(paths);
  if (!input || others.length > 0) {
    const reason = input ? "the job has several inputs" : "its input does not read paths";
    throw new MapReduceError(
      "invalid-job",
      `the input of job "${job.name}" cannot be replaced: ${reason}`,
    );
  }
  return { ...job, sources: [{ ...source!, input }] } as Job;
}
