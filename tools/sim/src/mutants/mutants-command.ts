import { parsed, UsageError } from "@quorate/command-line";

export const MUTANTS_USAGE =
  "usage: pnpm sim mutants [--seeds N] [--seed S] [--only TEXT] [--json]";

/** The parsed command line of `pnpm sim mutants`. */
export interface MutantsCommand {
  readonly json: boolean;
  /** Number of seeds to try before a bug counts as escaped. @default the target's `maxSeeds` */
  readonly maxSeeds: number | undefined;
  /** The first seed to try. @default the mutant's `firstSeed`, or 1 with `maxSeeds` */
  readonly firstSeed?: number | undefined;
  /** Only bugs whose target or name contain this. */
  readonly only: string;
}

/** @throws {UsageError} */
export function parseMutantsCommand(args: readonly string[]): MutantsCommand {
  const { json, seeds, seed, only } = parsed({ args: [...args], options: OPTIONS }).values;
  const maxSeeds = seeds === undefined ? undefined : Number(seeds);
  if (maxSeeds !== undefined && (!Number.isInteger(maxSeeds) || maxSeeds < 1)) {
    throw new UsageError(`--seeds must be a whole number from 1, not ${seeds}`);
  }
  if (seed !== undefined && !/^\d{1,15}$/.test(seed)) {
    throw new UsageError(`--seed must be a non-negative integer of up to 15 digits, not ${seed}`);
  }
  return { json, maxSeeds, firstSeed: seed === undefined ? undefined : Number(seed), only };
}

const OPTIONS = {
  json: { type: "boolean", default: false },
  seeds: { type: "string" },
  seed: { type: "string" },
  only: { type: "string", default: "" },
} as const;
