import { UsageError } from "@quorate/command-line";
import type { CompareCommand } from "../arguments.ts";
import { interruptionSignal } from "../interruption.ts";
import { buildOf } from "./build-of.ts";
import { CASES } from "./cases.ts";
import { compare } from "./compare.ts";
import { ProcessSet } from "./process-set.ts";
import { formatRatio } from "./ratio.ts";

/** Compares the build in the working directory with another one, and prints a line for each case. */
export async function compareBuilds(
  command: CompareCommand,
  print: (line: string) => void,
): Promise<void> {
  const { against, runs, plantedLoss, case: filter = "" } = command;
  if (process.platform !== "linux") throw new UsageError("--against needs Linux");
  const cases = CASES.filter(
    (each) =>
      each.package === command.package && each.name.toLowerCase().includes(filter.toLowerCase()),
  );
  if (cases.length === 0) {
    const all = CASES.map((each) => `${each.package} (${each.name})`).join(", ");
    throw new UsageError(`--against has only these cases: ${all}`);
  }
  const builds = { ours: process.cwd(), theirs: buildOf(against) };
  const signal = interruptionSignal();
  if (!command.json) print(`this build / ${against}, ${runs} runs, 95 % confidence intervals`);
  for (const each of cases) {
    const { name, operations } = each;
    const start = (side: keyof typeof builds): ProcessSet =>
      new ProcessSet(builds[side], each, signal);
    const result = await compare({ start, random: Math.random, runs, operations, plantedLoss });
    print(
      command.json
        ? JSON.stringify({ case: name, against, runs, plantedLoss, ...result })
        : `${name}: rate ${formatRatio(result.rate)}, CPU time per operation ${formatRatio(result.cpuPerOperation)}`,
    );
  }
}
