import { parsed, UsageError } from "@quorate/command-line";
import { loadMutants } from "./mutants/mutant-files.ts";
import { mapPerCore } from "./per-core.ts";
import { runSeeds } from "./run-seeds.ts";
import type { Passed, SeedRange } from "./seed-process.ts";
import {
  COVERAGE_FACTOR,
  DEFAULT_SEEDS,
  FIXED_FIRST_SEED,
  RARE_SEEDS,
  SEED_TABLE,
} from "./seed-table.ts";
import { targetFile, targetFiles, targetName } from "./target-files.ts";

export const ALL_USAGE = "usage: pnpm sim all [TARGET...] [--fresh [--seed S]]";

/** The parsed command line of `pnpm sim all`. */
export interface AllCommand {
  /** If empty, every target runs. */
  readonly targets: readonly string[];
  /** The first seed of a run with `--fresh`. If undefined, the fixed seeds run. */
  readonly freshSeed: number | undefined;
}

/** The seeds that one target runs. */
export interface TargetPlan {
  readonly name: string;
  readonly file: string;
  readonly seeds: SeedRange;
}

interface TargetReport {
  readonly status: "ok" | "skipped" | "FAILED";
  readonly text: string;
}

/** @throws {UsageError} */
export function parseAllCommand(args: readonly string[], clockSeed: number): AllCommand {
  const options = { fresh: { type: "boolean" }, seed: { type: "string" } } as const;
  const { values, positionals: targets } = parsed({
    args: [...args],
    options,
    allowPositionals: true,
  });
  const { fresh, seed } = values;
  if (seed === undefined) return { targets, freshSeed: fresh ? clockSeed : undefined };
  if (!fresh) throw new UsageError("--seed requires --fresh");
  if (!/^\d{1,15}$/.test(seed)) {
    throw new UsageError(`--seed must be a non-negative integer of up to 15 digits, not ${seed}`);
  }
  return { targets, freshSeed: Number(seed) };
}

/** Lists the targets in the order of the seed table. Targets without a row come first. */
export function planTargets(
  packages: string,
  { targets, freshSeed }: AllCommand,
): readonly TargetPlan[] {
  const order = Object.keys(SEED_TABLE);
  const firstSeed = freshSeed ?? FIXED_FIRST_SEED;
  return (targets.length > 0 ? targets : targetFiles(packages).map(targetName))
    .map((name) => {
      const count = SEED_TABLE[name] ?? DEFAULT_SEEDS;
      const rareSeeds = freshSeed === undefined ? RARE_SEEDS[name] : undefined;
      const seeds = { firstSeed, count, maxCount: count * COVERAGE_FACTOR, rareSeeds };
      return { name, file: targetFile(packages, name), seeds };
    })
    .toSorted((a, b) => order.indexOf(a.name) - order.indexOf(b.name));
}

/** Runs every target and prints its result when it finishes. Resolves with whether none failed. */
export async function runAllTargets(
  packages: string,
  command: AllCommand & { readonly forbidsSkips: boolean },
  print: (line: string) => void,
): Promise<boolean> {
  if (command.freshSeed !== undefined) print(`pnpm sim all --fresh --seed ${command.freshSeed}`);
  const mutants = await loadMutants(packages);
  const statuses = await mapPerCore(planTargets(packages, command), async (plan) => {
    const missing = mutants.find(({ target }) => target === plan.name)?.missing;
    const { status, text }: TargetReport = missing
      ? { status: command.forbidsSkips ? "FAILED" : "skipped", text: `cannot run${missing}` }
      : await runTarget(plan);
    print(`${status.padEnd(7)} ${plan.name.padEnd(16)} ${text}`);
    return status;
  });
  const count = (status: TargetReport["status"]): number =>
    statuses.filter((each) => each === status).length;
  print(`targets: ${count("ok")} ok, ${count("skipped")} skipped, ${count("FAILED")} failed`);
  return count("FAILED") === 0;
}

async function runTarget({ name, file, seeds }: TargetPlan): Promise<TargetReport> {
  const failed = (reason: string, seed: number): TargetReport => ({
    status: "FAILED",
    text: `${reason}\n        replay: pnpm sim ${name} --seed ${seed}`,
  });
  try {
    const outcome = await runSeeds(file, seeds);
    if (outcome.kind !== "passed") return failed(outcome.reason, outcome.seed);
    return coverageReport(outcome);
  } catch (error) {
    return failed(String(error), seeds.firstSeed);
  }
}

function coverageReport({ seeds, reached, rareSeeds, cpuSeconds }: Passed): TargetReport {
  const cost = `${String(seeds).padStart(5)} seeds ${cpuSeconds.toFixed(1).padStart(6)} CPU s`;
  const reachedBy = (count: number): string =>
    Object.keys(reached)
      .filter((name) => reached[name] === count)
      .join("; ");
  if (reachedBy(0)) return { status: "FAILED", text: `${cost}, never reached: ${reachedBy(0)}` };
  const rare = seeds > 1 && reachedBy(1);
  const parts = [
    cost,
    rareSeeds.length > 0 && `rare seeds: [${rareSeeds.join(", ")}]`,
    rare && `reached by one seed: ${rare}`,
  ];
  return { status: "ok", text: parts.filter(Boolean).join(", ") };
}
