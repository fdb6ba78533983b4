import { basename, dirname, join } from "node:path";

/** The paths used to commit an output. Temporary ones are hidden siblings of the output. */
export interface OutputNames {
  readonly output: string;
  /** The parent directory, in which the commit's atomic renames happen. */
  readonly parent: string;
  /** The intent file, which records which job's output is replacing the old output. */
  readonly intent: string;
  /** The intent file while it is being written. */
  draft(job: string): string;
  /** The staging directory, which holds the new output until it is committed. */
  staging(job: string): string;
  /** The old output while it is being replaced. */
  replaced(job: string): string;
  /** A chain's intermediate results, with one numbered subdirectory per step. */
  steps(job: string): string;
}

export function outputNames(output: string): OutputNames {
  const parent = dirname(output);
  const sibling = (suffix: string): string => join(parent, `.${basename(output)}.${suffix}`);
  return {
    output,
    parent,
    intent: sibling("replacing"),
    draft: (job) => sibling(`${job}.replacing`),
    staging: (job) => sibling(`${job}.new`),
    replaced: (job) => sibling(`${job}.old`),
    steps: (job) => sibling(`${job}.steps`),
  };
}

/** Returns the output's name if `name` is that of `OutputNames.replaced`. */
export function replacedOutputName(name: string): string | undefined {
  return /^\.(.+)\.[\w-]+\.old$/.exec(name)?.[1];
}

/** Returns `part-00007`, or `part-00007-0001` for piece 1. Names sort numerically up to 99,999. */
export function partName(part: number, piece = 0): string {
  const name = `part-${String(part).padStart(5, "0")}`;
  return piece === 0 ? name : `${name}-${String(piece).padStart(4, "0")}`;
}

/** The marker of a complete output, as in Hadoop. It is written last. */
export const SUCCESS_NAME = "_SUCCESS";

/** Identifies the job of a Parquet output, in which Polars accepts only empty extra files. */
export function jobMarkerName(job: string): string {
  return `_job-${job}`;
}

/** The form of a job ID, which becomes part of file names. */
export const JOB_ID: RegExp = /^[\w-]{1,64}$/;
