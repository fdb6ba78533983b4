import { messageOf } from "@quorate/runtime/options/internal";
import { KEEP_EXTERNAL } from "@quorate/runtime/package-files/internal";
import { isChain, type Chain } from "../job/chain.ts";
import { isJob, type Job } from "../job/job.ts";
import { MapReduceError } from "../mapreduce-error.ts";
import { type JobVersion, loadRelease, requireVersion } from "./job-version.ts";
import { loadUnlessEdited } from "./loaded-files.ts";
import { loadModule } from "./load-module.ts";

/** Identifies a job as plain data. Code cannot be sent, so each worker loads the module. */
export interface JobReference {
  /** The module's URL; its default export is a job, a chain, or a function that returns one. */
  readonly module: string;
  /** Absent if the module is not a file, or if the step is from a journal of version 0.1.0. */
  readonly version?: JobVersion | undefined;
  readonly args?: object | undefined;
  readonly step: JobStep;
}

/** One job of a chain, or the only job, and its input. */
export interface JobStep {
  /** The number of jobs that have run before it. */
  readonly number: number;
  /** The index in the chain's definition, from 0. @default number */
  readonly definition?: number;
  /** The round of a repeated step. @default 1 */
  readonly round?: number;
  /** The output directory of the previous step. */
  readonly previous?: string;
  /** Paths to read instead of those of the job's input. */
  readonly input?: readonly string[];
}

/** @throws {MapReduceError} `invalid-job` when the module cannot be loaded or has no job. */
export async function loadReferenced({ module, args, step }: JobReference): Promise<Job> {
  return jobOfStep(await loadJobModule(module, args), step);
}

/** Loads a job in the thread that plans it, and throws if that thread has other code than the run. */
export function loadToPlan(
  module: string,
  version: JobVersion | undefined,
  args: object | undefined,
): Promise<Job | Chain> {
  return loadRelease(module, version, async (url) => {
    const loaded = await loadUnlessEdited(url, () => loadJobModule(url, args));
    requireVersion(url, version);
    return loaded;
  });
}

export async function loadJobModule(url: string, args?: object): Promise<Job | Chain> {
  const exported = ((await loadModule(url)) as { readonly default?: unknown }).default;
  const job = typeof exported === "function" ? await callModule(url, exported, args) : exported;
  if (args !== undefined && typeof exported !== "function") {
    const remedy = "its default export must be a function that takes them and returns the job";
    throw new MapReduceError("invalid-job", `${url} takes no arguments: ${remedy}`);
  }
  if (isJob(job) || isChain(job)) return job;
  if (looksLikeJob(job)) {
    const cause =
      "defines its job with another copy of the package (a bundle, a second installation, or an ES module under Jest)";
    const remedy = `install one version, use one module format, and ${KEEP_EXTERNAL}`;
    throw new MapReduceError("invalid-job", `${url} ${cause}; ${remedy}`);
  }
  throw new MapReduceError(
    "invalid-job",
    `${url} has no job: its default export must be the result of defineJob, defineMapJob or defineChain, or a function that returns one`,
  );
}

async function callModule(url: string, create: Function, args: object = {}): Promise<unknown> {
  try {
    // A copy, so that changes to it cannot make the workers' jobs differ from this one.
    return await create(structuredClone(args));
  } catch (cause) {
    // The values may be secret.
    const names = JSON.stringify(Object.keys(args));
    const message = `${url} failed with the arguments ${names}: ${messageOf(cause)}`;
    throw new MapReduceError("invalid-job", message, { cause });
  }
}

/** `defineJob`, `defineMapJob` and `defineChain` return frozen objects with a `kind`. */
function looksLikeJob(value: unknown): boolean {
  return typeof value === "object" && value !== null && Object.isFrozen(value) && "kind" in value;
}

export function jobOfStep(job: Job | Chain, step: JobStep): Job {
  const chosen = job.kind !== "chain" ? job : step.number === 0 ? job.first : laterJob(job, step);
  return step.input ? withInput(chosen, step.input) : chosen;
}

function laterJob(chain: Chain, { number, definition = number, previous, round }: JobStep): Job {
  const create: (previous: string, round?: number) => Job = chain.next[definition - 1]!;
  const job = round === undefined ? create(previous!) : create(previous!, round);
  if (isJob(job)) return job;
  throw new MapReduceError(
    "invalid-job",
    `step ${definition} of chain "${chain.name}" did not return a job`,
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
