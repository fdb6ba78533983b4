import { parsed, UsageError } from "@quorate/command-line";
import { type Hunted, Hunter } from "../mutants/hunter.ts";
import { mapPerCore } from "../per-core.ts";
import { targetFile } from "../target-files.ts";
import { type BlindMutant, shuffledMutants, TCP } from "./blind-sample.ts";

export const BLIND_USAGE =
  "usage: pnpm sim blind [ID...] [--tcp] [--seed S] [--sample N] [--seconds CPU]";

const OPTIONS = {
  tcp: { type: "boolean" },
  seed: { type: "string", default: "1" },
  sample: { type: "string", default: "100" },
  seconds: { type: "string", default: "10" },
} as const;

/**
 * Runs the explorer or the `tcp` target on a sample of mechanical mutations, or on those with the
 * given IDs. A survivor is not a failure, because many mutations are harmless.
 *
 * @throws {UsageError}
 */
export async function runBlind(
  packages: string,
  args: readonly string[],
  print: (line: string) => void,
): Promise<void> {
  const command = parsed({ args: [...args], options: OPTIONS, allowPositionals: true });
  const { values, positionals: ids } = command;
  for (const [name, value] of Object.entries(values)) {
    if (typeof value === "boolean" || /^[1-9]\d*$/.test(value)) continue;
    throw new UsageError(`--${name} must be a positive integer, not ${value}`);
  }
  const all = shuffledMutants(Number(values.seed), values.tcp ? TCP : undefined);
  const named = ids.map((id) => {
    const mutant = all.find((each) => each.id === id);
    if (!mutant) throw new UsageError(`no mutation has the ID ${id}`);
    return mutant;
  });
  const sample = named.length > 0 ? named : all.slice(0, Number(values.sample));
  const hunter = new Hunter();
  const hunt = async (mutant: BlindMutant): Promise<Hunted> => {
    const maxCpuSeconds = Number(values.seconds) / mutant.targets.length;
    const range = { firstSeed: 1, count: Number.MAX_SAFE_INTEGER, maxCpuSeconds };
    let seeds = 0;
    for (const target of mutant.targets) {
      const hunted = await hunter.hunt(targetFile(packages, target), mutant, range);
      if (!hunted.isExhausted) return hunted;
      seeds += hunted.seeds;
    }
    return { found: false, seeds, reason: "no failure" };
  };
  const results = await mapPerCore(sample, async (mutant) => {
    const { found, seeds, reason } = await hunt(mutant);
    print(`${found ? "found   " : "SURVIVED"} ${mutant.id} ${mutant.bug}`);
    print(`  ${seeds} seeds: ${reason.split("\n")[0]}`);
    return found;
  });
  const found = results.filter(Boolean).length;
  print(`blind: ${found} found, ${sample.length - found} survived, drawn from ${all.length}`);
}
