import { fork } from "node:child_process";
import { once } from "node:events";
import { mkdtemp, rm } from "node:fs/promises";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { type BenchOptions, defineBench, measured, type Sample } from "@quorate/bench";
import { freePort } from "@quorate/servers";
import { ended } from "../cluster/process-cluster.ts";

const PROGRAM = fileURLToPath(new URL("replicate-seats.ts", import.meta.url));
const GOAL_MS = 100;

async function longestCall(options: BenchOptions, during: string): Promise<Sample> {
  const directory = await mkdtemp(join(options.dataDirectory, "seats-"));
  const load = options.quick ? ["100", "1"] : ["250000", "15"];
  const addresses: string[] = [];
  while (addresses.length < 3) addresses.push(`127.0.0.1:${await freePort()}`);
  const children = addresses.map((address, at) =>
    fork(PROGRAM, [during, ...load, join(directory, String(at)), address, ...addresses], {
      stdio: ["ignore", "pipe", "inherit", "ipc"],
    }),
  );
  try {
    const reports = children.map((child) => once(child.stdout!, "data"));
    const exits = children.map((child) => once(child, "exit").then(() => [Number.NaN]));
    const [line] = await Promise.race([...reports, ...exits]);
    return { value: Number(String(line)) };
  } finally {
    await Promise.all(children.map((child) => ended(child)));
    await rm(directory, { recursive: true, force: true });
  }
}

export default defineBench(async (options) => {
  const measure = (during: string): ReturnType<typeof measured> =>
    measured(options, {
      case: `large replicated state, longest call during ${during}`,
      unit: "ms",
      ours: () => longestCall(options, during),
      goal: ({ ours }) => ({ goal: GOAL_MS, met: ours <= GOAL_MS }),
    });
  return [await measure("snapshots"), await measure("backups")];
});
