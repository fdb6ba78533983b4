import { is } from "@quorate/runtime/options/internal";
import { shrink } from "../swarm/shrink.ts";
import { validate } from "../validation.ts";
import type { SimulationTarget, TargetOptions, TargetResult } from "./simulation-target.ts";

/** The information needed to reproduce and debug a failed run. */
export interface FailureReport {
  readonly target: string;
  readonly seed: string | number;
  readonly reason: string;
  /** The `pnpm sim` command that replays the shrunk failure in the Quorate repository. */
  readonly replay: string;
  /** The full report, including the `target.run` call that replays the failure. */
  readonly text: string;
}

/**
 * Shrinks the fault plan of a failed run and formats a report. Runs the target up to `maxRuns`
 * times (default 60). `commit` identifies the tested code in the report.
 *
 * @throws {SimulationError} `invalid-option` if `failed` has no failure.
 */
export async function reportFailure(
  target: SimulationTarget,
  seed: string | number,
  options: TargetOptions,
  failed: TargetResult,
  reportOptions?: { readonly commit?: string; readonly maxRuns?: number },
): Promise<FailureReport> {
  validate.argument("failed", failed, is.object("a TargetResult"));
  validate.argument("failed.failure", failed.failure, is.object("the failure of a run"));
  const { commit = "unknown", maxRuns = 60 } = validate.options("reportFailure", reportOptions, {
    commit: is.string,
    maxRuns: is.integer({ min: 0, max: Infinity }),
  });
  let shown = failed;
  const numbers = failed.plan.map(({ number }) => number);
  const kept = await shrink(
    numbers,
    async (only) => {
      const result = await target.run(seed, { ...options, only });
      if (result.failure) shown = result;
      return result.failure !== undefined;
    },
    maxRuns,
  );
  const { reason, details, diagram } = shown.failure!;
  const isSubset = options.only !== undefined || kept.length < numbers.length;
  const only = isSubset ? ` --only ${kept.join(",") || "none"}` : "";
  const replay = `pnpm sim ${target.name} --seed ${seed} --mode ${options.mode}${only}`;
  const replayOptions = { mode: options.mode, only: kept };
  const text = [
    `${target.name} failed: ${reason}`,
    `seed ${seed}, ${options.mode}, commit ${commit}, trace ${shown.traceHash}`,
    `replay: ${replay}`,
    `replay from code: target.run(${JSON.stringify(seed)}, ${JSON.stringify(replayOptions)})`,
    `faults: ${kept.length} of ${numbers.length} reproduce the failure`,
    ...shown.plan.map(({ text: fault }) => `  ${fault}`),
    "last events:",
    diagram,
    details,
  ].join("\n");
  return { target: target.name, seed, reason, replay, text };
}
