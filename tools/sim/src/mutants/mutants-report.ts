import type { MutantResult } from "./run-mutants.ts";

/** Builds the output of `pnpm sim mutants --json`. */
export function mutantsJson(results: readonly MutantResult[]): Record<string, unknown> {
  return {
    mutants: results.map(({ target, mutant: { bug, file }, firstSeed, hunted }) => ({
      target,
      bug,
      file,
      found: hunted.found,
      firstSeed,
      seeds: hunted.seeds,
      reason: hunted.reason,
    })),
    found: results.filter(({ hunted }) => hunted.found).length,
    escaped: results.filter(({ hunted }) => !hunted.found).length,
  };
}

/** Formats one result: the number of seeds needed, and the failure that exposed the mutant. */
export function mutantLine({ target, mutant, firstSeed, hunted }: MutantResult): string {
  const seeds = hunted.found ? `${String(hunted.seeds).padStart(4)} seeds` : " NOT FOUND";
  const reason = hunted.found ? hunted.reason.slice(0, 100) : hunted.reason;
  const from = firstSeed === 1 ? "" : ` from ${firstSeed}`;
  return `${seeds}${from}  ${target}: ${mutant.bug}: ${reason}`;
}
