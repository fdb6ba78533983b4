import { parsed, UsageError } from "@quorate/command-line";
import type { RunOptions } from "./define-bench.ts";

export const USAGE = `usage: pnpm bench <package> [--json] [--quick] [--case TEXT] [--runs N]
       pnpm bench <package> --against COMMIT [--json] [--case TEXT] [--runs N] [--planted-loss PERCENT]
       pnpm bench [<package>] --smoke`;

const OPTIONS = {
  json: { type: "boolean", default: false },
  quick: { type: "boolean", default: false },
  smoke: { type: "boolean", default: false },
  case: { type: "string" },
  runs: { type: "string" },
  against: { type: "string" },
  "planted-loss": { type: "string" },
} as const;
const COMPARED_RUNS = 12;

/** Measures one package and prints its figures. */
export interface MeasureCommand {
  readonly kind: "measure";
  readonly package: string;
  readonly json: boolean;
  readonly options: RunOptions;
}

/** Checks that the benchmarks of one package, or of all, still run. */
export interface SmokeCommand {
  readonly kind: "smoke";
  readonly package: string | undefined;
}

/** Compares this build with another one. */
export interface CompareCommand {
  readonly kind: "compare";
  readonly package: string;
  /** A commit, or the directory of a built checkout. */
  readonly against: string;
  readonly case: string | undefined;
  readonly runs: number;
  /** The fraction of extra work that this build does, as a control. */
  readonly plantedLoss: number;
  readonly json: boolean;
}

/** @throws {UsageError} if the arguments are invalid. */
export function parseCommand(
  args: readonly string[],
): MeasureCommand | SmokeCommand | CompareCommand {
  const { values, positionals } = parsed({
    args: [...args],
    allowPositionals: true,
    options: OPTIONS,
  });
  if (positionals.length > 1) {
    throw new UsageError(`expected one package, got ${positionals.join(", ")}`);
  }
  const name = positionals[0]?.replace(/^@quorate\//, "");
  const { against, "planted-loss": percent, json } = values;
  if (against !== undefined) {
    if (name === undefined || values.smoke || values.quick) {
      throw new UsageError("--against needs a package, and excludes --smoke and --quick");
    }
    const runs = Number(values.runs ?? COMPARED_RUNS);
    if (!(Number.isInteger(runs) && runs >= 2)) {
      throw new UsageError(`an interval needs at least 2 runs, got ${values.runs}`);
    }
    const plantedLoss = Number(percent ?? 0) / 100;
    if (!(plantedLoss >= 0 && plantedLoss <= 1)) {
      throw new UsageError(`--planted-loss must be a number from 0 to 100, got ${percent}`);
    }
    return { kind: "compare", package: name, against, case: values.case, runs, plantedLoss, json };
  }
  if (percent !== undefined) throw new UsageError("--planted-loss needs --against");
  if (values.smoke) {
    if (json || values.case !== undefined || values.runs !== undefined) {
      throw new UsageError("--smoke cannot be combined with --json, --case or --runs; use --quick");
    }
    return { kind: "smoke", package: name };
  }
  if (name === undefined) throw new UsageError("specify a package, or --smoke to check all");
  const runs = Number(values.runs ?? (values.quick ? 1 : 5));
  if (!(Number.isInteger(runs) && runs >= 1)) {
    throw new UsageError(`--runs must be a positive integer, got ${values.runs}`);
  }
  return {
    kind: "measure",
    package: name,
    json,
    options: {
      runs,
      quick: values.quick,
      ...(values.case !== undefined && { case: values.case }),
    },
  };
}
