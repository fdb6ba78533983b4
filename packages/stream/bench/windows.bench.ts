import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { isDeepStrictEqual } from "node:util";
import { defineBench, isSelected, measured, type Sample } from "@quorate/bench";
import {
  paidOrders,
  resumedSums,
  sessionSums,
  slidingSums,
  type Workload,
} from "./windows/workloads.ts";

interface Kind {
  readonly name: string;
  /** The smaller size, and what it counts. */
  readonly size: readonly [number, string];
  readonly create: (size: number, directory: string) => Workload;
  /** The highest ratio to the script that meets the goal. */
  readonly goal: number;
}

const KINDS: readonly Kind[] = [
  {
    name: "sliding(1 h, 1 min) with merge",
    size: [100_000, "records"],
    create: (size) => slidingSums(size, true),
    goal: 10,
  },
  {
    name: "sliding(1 h, 1 min) without merge",
    size: [100_000, "records"],
    create: (size) => slidingSums(size, false),
    goal: 10,
  },
  { name: "a checkpoint and a resume", size: [30_000, "keys"], create: resumedSums, goal: 4 },
  { name: "an interval join", size: [50_000, "unique keys"], create: paidOrders, goal: 10 },
  { name: "sessions", size: [200_000, "records"], create: sessionSums, goal: 10 },
];

/**
 * Compares the CPU time of whole runs of windows and joins with that of plain scripts, which must
 * give the same lines. Each case runs at two sizes, after one run that warms up and checks both.
 */
export default defineBench(async (options) => {
  const directory = mkdtempSync(join(tmpdir(), "quorate-windows-"));
  const rows = [];
  try {
    for (const {
      name,
      size: [small, counted],
      create,
      goal: ratio,
    } of KINDS) {
      for (const size of [small, 10 * small]) {
        const title = `beside a script: ${name}, ${size.toLocaleString("en-US")} ${counted}`;
        if (!isSelected(options, title)) continue;
        const { ours, script, tumbling } = create(options.quick ? size / 500 : size, directory);
        if (!isDeepStrictEqual((await ours()).toSorted(), script().toSorted()))
          throw new Error(`${title}: the results differ from the script's`);
        rows.push(
          await measured<string>(options, {
            case: title,
            unit: "ms",
            ours: () => cpuMs(ours),
            peers: {
              script: () => cpuMs(script),
              ...(tumbling && { "tumbling(1 min)": () => cpuMs(tumbling) }),
            },
            goal: ({ ours: ms, peers }) => {
              const goal = ratio * peers["script"]!;
              return { goal, met: ms <= goal };
            },
          }),
        );
      }
    }
  } finally {
    rmSync(directory, { recursive: true, force: true });
  }
  return rows;
});

async function cpuMs(work: () => unknown): Promise<Sample> {
  const before = process.cpuUsage();
  await work();
  const { user, system } = process.cpuUsage(before);
  return { value: (user + system) / 1_000 };
}
