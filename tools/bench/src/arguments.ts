import { parsed, UsageError } from "@quorate/command-line";
import type { RunOptions } from "./define-bench.ts";

export const USAGE = `usage: pnpm bench <package> [--json] [--quick] [--case TEXT] [--runs N]
       pnpm bench [<package>] --smoke`;

const OPTIONS = {
  json: { type: "boolean", default: false },
  quick: { type: "boolean", default: false },
  smoke: { type: "boolean", default: false },
  case: { type: "string" },
  runs: { type: "string" },
} as const;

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

/** @throws {UsageError} if the arguments are invalid. */
export function parseCommand(args: readonly string[]): MeasureCommand | SmokeCommand {
  const { values, positionals } = parsed({
    args: [...args],
    allowPositionals: true,
    options: OPTIONS,
  });
  if (positionals.length > 1) {
    throw new UsageError(`expected one package, got ${positionals.join(", ")}`);
  }
  const name = positionals[0]?.replace(/^@quorate\//, "");
  if (values.smoke) {
    if (values.json || values.case !== undefined || values.runs !== undefined) {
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
    json: values.json,
    options: {
      runs,
      quick: values.quick,
      ...(values.case !== undefined && { case: values.case }),
    },
  };
}
