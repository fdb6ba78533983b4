import { parsed, UsageError } from "@quorate/command-line";

export const MUTANTS_USAGE =
  "usage: pnpm sim mutants [TARGET[@COMMIT]...] [--only TEXT] [--seeds N] [--seed S] " +
  "[--minutes M] [--update] [--json]";

/** The parsed command line of `pnpm sim mutants`. */
export interface MutantsCommand {
  /** If empty, all targets. `TARGET@COMMIT` selects the bugs whose file or simulation differs. */
  readonly targets: readonly string[];
  readonly json: boolean;
  /** Whether to record the seed that finds each bug. */
  readonly update: boolean;
  /** Searches that have not finished after this time are postponed. @default no limit */
  readonly minutes: number | undefined;
  /** Number of seeds to try before a bug counts as escaped. @default the target's `maxSeeds` */
  readonly maxSeeds: number | undefined;
  /** The first seed to try. @default the seed that last found the bug, or 1 with `maxSeeds` */
  readonly firstSeed?: number | undefined;
  /** Only bugs whose target or name contain this. */
  readonly only: string;
}

/** @throws {UsageError} */
export function parseMutantsCommand(args: readonly string[]): MutantsCommand {
  const { values, positionals: targets } = parsed({
    args: [...args],
    options: OPTIONS,
    allowPositionals: true,
  });
  const { json, update, seeds, seed, only } = values;
  const maxSeeds = seeds === undefined ? undefined : Number(seeds);
  if (maxSeeds !== undefined && (!Number.isInteger(maxSeeds) || maxSeeds < 1)) {
    throw new UsageError(`--seeds must be a whole number from 1, not ${seeds}`);
  }
  if (seed !== undefined && !/^\d{1,15}$/.test(seed)) {
    throw new UsageError(`--seed must be a non-negative integer of up to 15 digits, not ${seed}`);
  }
  const minutes = values.minutes === undefined ? undefined : Number(values.minutes);
  if (minutes !== undefined && (!Number.isInteger(minutes) || minutes < 1)) {
    throw new UsageError(`--minutes must be a positive integer, not ${values.minutes}`);
  }
  const firstSeed = seed === undefined ? undefined : Number(seed);
  return { targets, json, update, minutes, maxSeeds, firstSeed, only };
}

const OPTIONS = {
  json: { type: "boolean", default: false },
  update: { type: "boolean", default: false },
  minutes: { type: "string" },
  seeds: { type: "string" },
  seed: { type: "string" },
  only: { type: "string", default: "" },
} as const;
