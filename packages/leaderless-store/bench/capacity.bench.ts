import { existsSync, readFileSync } from "node:fs";
import { mkdtemp, rm } from "node:fs/promises";
import { join } from "node:path";
import { setTimeout } from "node:timers/promises";
import { type BenchOptions, defineBench, measured } from "@quorate/bench";
import { createMemoryNetwork, type Transport } from "@quorate/transport";
import { PAGE_BYTES } from "../src/core/page.ts";
import type { Change, Dot } from "../src/core/versions.ts";
import {
  createLeaderlessClient,
  type LeaderlessClient,
  type LeaderlessNode,
  startLeaderlessNode,
} from "../src/index.ts";

const MIB = 2 ** 20;
const MAX_STALL_MS = 100;
const SCHEDULER_STATISTICS = "/proc/thread-self/schedstat";
const PHASES = ["fill", "restart", "replace"] as const;

interface Size {
  readonly values: number;
  readonly valueBytes: number;
}

interface Usage {
  readonly stallMs: number;
  readonly peakBytes: number;
}

type Result = Record<(typeof PHASES)[number], Usage>;

/** CPU time of this thread on Linux, which other processes do not inflate; elsewhere wall time. */
const threadMs = existsSync(SCHEDULER_STATISTICS)
  ? (): number => Number.parseInt(readFileSync(SCHEDULER_STATISTICS, "latin1"), 10) / 1e6
  : (): number => performance.now();

/** Measures the longest turn of the event loop and the peak resident memory during `work`. */
async function observe(work: () => Promise<void>): Promise<Usage> {
  const usage = { stallMs: 0, peakBytes: 0 };
  let lastMs = threadMs();
  const sample = (): void => {
    const nowMs = threadMs();
    usage.stallMs = Math.max(usage.stallMs, nowMs - lastMs);
    usage.peakBytes = Math.max(usage.peakBytes, process.memoryUsage.rss());
    lastMs = nowMs;
  };
  const timer = setInterval(sample, 1);
  await work().finally(() => clearInterval(timer));
  sample();
  return usage;
}

/** Writes each key more than twice, so that the log is compacted at full size. */
async function fill(client: LeaderlessClient, { values, valueBytes }: Size): Promise<void> {
  const value = new Uint8Array(valueBytes).fill(120);
  const perRequest = Math.ceil(PAGE_BYTES / (valueBytes + 4_096));
  // Replication requests are used because two million separate writes would take much longer.
  for (let first = 1; first < 2.2 * values; first += perRequest) {
    const changes = Array.from({ length: perRequest }, (_, at): Change => {
      const counter = first + at;
      const dot: Dot = ["0123456789ab", counter];
      const versions = { siblings: [{ dot, value }], context: { [dot[0]]: counter } };
      return { key: `key/${counter % values}`, dots: [dot], versions };
    });
    await client.remote.replicate("n1", changes);
  }
  const { kind } = await client.put("one more", value);
  if (kind !== "rejected") throw new Error("the node is not full");
}

/** Fills a node to its limit, restarts it, and copies it to a second node with an empty disk. */
async function runAtLimit(dataDirectory: string, size: Size): Promise<Result> {
  const directory = await mkdtemp(join(dataDirectory, "capacity-"));
  const network = createMemoryNetwork();
  await using first = network.transport("n1");
  await using second = network.transport("n2");
  await Promise.all([first.start(), second.start()]);
  let nodes = ["n1"];
  const limits = { maxValues: size.values, maxBytes: size.values * size.valueBytes };
  const running: LeaderlessNode[] = [];
  const start = async (transport: Transport): Promise<void> => {
    const options = { directory: join(directory, transport.nodeId), nodes: () => nodes, ...limits };
    const node = await startLeaderlessNode(options, { transport });
    running.push(node);
    while (node.isRecovering) await setTimeout(20);
  };
  await start(first);
  const client = createLeaderlessClient({ nodes, timeoutMs: 60_000 }, { transport: second });
  const filled = await observe(() => fill(client, size));
  await running.pop()?.stop();
  const restart = await observe(() => start(first));
  nodes = ["n1", "n2"];
  const replace = await observe(() => start(second));
  for (const node of running) {
    if (node.size !== size.values) throw new Error(`a node has only ${node.size} keys`);
    await node.stop();
  }
  await rm(directory, { recursive: true });
  return { fill: filled, restart, replace };
}

export default defineBench(async (options: BenchOptions) => {
  const sizes: Record<string, Size> = {
    small: { values: options.quick ? 1_000 : 2_000_000, valueBytes: 10 },
    large: { values: options.quick ? 4 : 1_024, valueBytes: MIB },
  };
  const once = { ...options, runs: 1 };
  const rows = [];
  for (const [name, size] of Object.entries(sizes)) {
    let running: Promise<Result> | undefined;
    const result = (): Promise<Result> => (running ??= runAtLimit(options.dataDirectory, size));
    for (const phase of PHASES) {
      rows.push(
        await measured(once, {
          case: `at the limit with ${name} values, ${phase}: longest stall`,
          unit: "ms",
          ours: async () => ({ value: (await result())[phase].stallMs }),
          goal: ({ ours }) => ({ goal: MAX_STALL_MS, met: ours <= MAX_STALL_MS }),
        }),
        await measured(once, {
          case: `at the limit with ${name} values, ${phase}: peak memory of the process`,
          unit: "MiB",
          ours: async () => ({ value: (await result())[phase].peakBytes / MIB }),
        }),
      );
    }
  }
  return rows;
});
