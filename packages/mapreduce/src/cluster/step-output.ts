import { join } from "node:path";
import type { CommitterOptions } from "../output/committer.ts";
import { outputNames } from "../result/output-names.ts";

/** Returns the output options of one step of a chain. `step` counts from 0. */
export function stepOutput(
  options: CommitterOptions,
  step: number,
  steps: number,
): CommitterOptions {
  if (step + 1 >= steps) return options;
  return { job: options.job, output: join(stepsDirectory(options), String(step)) };
}

/** Returns the directory for intermediate results. It is next to the output, on the same disk. */
export function stepsDirectory({ output, job }: CommitterOptions): string {
  return outputNames(output).steps(job);
}
