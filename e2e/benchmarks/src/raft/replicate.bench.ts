import { type ChildProcess, fork, spawn, spawnSync } from "node:child_process";
import { once } from "node:events";
import { mkdtemp, rm } from "node:fs/promises";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { fileURLToPath } from "node:url";
import {
  type BenchOptions,
  defineBench,
  isSelected,
  measured,
  reportMissingPeer,
} from "@quorate/bench";
import { connect } from "@quorate/raft";
import { freePort } from "@quorate/servers";
import { closedLoop, loadSeconds, type LoopResult } from "../cluster/closed-loop.ts";
import { ended } from "../cluster/process-cluster.ts";

/** A request to a node, which responds with a `LoopResult`, or with `null` unless it is the leader. */
export interface Load {
  readonly callers: number;
  readonly seconds: number;
}

const NODE_PROGRAM = fileURLToPath(new URL("replicate-process.ts", import.meta.url));
const PYTHON_PROGRAM = fileURLToPath(new URL("pysyncobj-process.py", import.meta.url));
const BYTES = "Raft's byte-level API";
const ON_LEADER = "calls on the leader";
const SMALL = "10,000 entries";
const CASES = {
  rate: "replicate(), 1,000 calls in flight",
  latency: "replicate(), 1 call in flight",
  clientRate: "a client of replicate(), 1,000 calls in flight",
  clientLatency: "a client of replicate(), 1 call in flight",
  large: "replicate(), 1,000,000 entries",
};

/** Three processes that exchange JSON lines with this one. The leader generates the load itself. */
class EmbeddedCluster {
  readonly addresses: readonly string[];
  readonly #directory: string;
  readonly #nodes: { readonly child: ChildProcess; readonly lines: AsyncIterator<string> }[];

  private constructor(
    directory: string,
    addresses: readonly string[],
    children: readonly ChildProcess[],
  ) {
    this.addresses = addresses;
    this.#directory = directory;
    this.#nodes = children.map((child) => ({
      child,
      lines: createInterface(child.stdout!)[Symbol.asyncIterator](),
    }));
  }

  static async start(
    options: BenchOptions,
    api: string,
    entries: number,
  ): Promise<EmbeddedCluster> {
    const directory = await mkdtemp(join(options.dataDirectory, "replicate-"));
    const addresses: string[] = [];
    while (addresses.length < 3) addresses.push(`127.0.0.1:${await freePort()}`);
    const children = addresses.map((address, at) => {
      const others = addresses.filter((other) => other !== address);
      const args = [api, String(entries), join(directory, String(at)), address, ...others];
      return api === "pysyncobj"
        ? spawn("python3", [PYTHON_PROGRAM, ...args], { stdio: ["pipe", "pipe", "inherit"] })
        : fork(NODE_PROGRAM, args, { stdio: ["pipe", "pipe", "inherit", "ipc"] });
    });
    await Promise.all(children.map((child) => once(child, "spawn")));
    const cluster = new EmbeddedCluster(directory, addresses, children);
    await cluster.run({ callers: 1_000, seconds: loadSeconds(options, 1) }); // warms up
    return cluster;
  }

  async run(load: Load): Promise<LoopResult> {
    for (;;) {
      for (const { child, lines } of this.#nodes) {
        child.stdin!.write(`${JSON.stringify(load)}\n`);
        const line = await lines.next();
        if (line.done) throw new Error("a node of the benchmark has exited");
        const result = JSON.parse(line.value) as LoopResult | null;
        if (result) return result;
      }
    }
  }

  async stop(): Promise<void> {
    await Promise.all(this.#nodes.map(({ child }) => ended(child)));
    await rm(this.#directory, { recursive: true, force: true });
  }
}

/** Each call increments one random entry of a Map. Only one cluster is under load at a time. */
export default defineBench(async (options) => {
  if (!isSelected(options, ...Object.values(CASES))) return [];
  const hasPeer = spawnSync("python3", ["-c", "import pysyncobj"]).status === 0;
  if (!hasPeer) reportMissingPeer("PySyncObj", "run pip install pysyncobj");
  const clusters: EmbeddedCluster[] = [];
  const start = async (api: string, entries = 10_000): Promise<EmbeddedCluster> => {
    clusters.push(await EmbeddedCluster.start(options, api, options.quick ? 100 : entries));
    return clusters.at(-1)!;
  };
  const seconds = loadSeconds(options, 3);
  const rate = (cluster: Pick<EmbeddedCluster, "run">) => async () => {
    const { perSecond, p50Ms, p99Ms } = await cluster.run({ callers: 1_000, seconds });
    return { value: perSecond, p50Ms, p99Ms };
  };
  const latency = (cluster: Pick<EmbeddedCluster, "run">) => async () => ({
    value: (await cluster.run({ callers: 1, seconds })).p50Ms,
  });
  try {
    const ours = await start("raft");
    const bytes = await start("bytes");
    const python = hasPeer ? await start("pysyncobj") : undefined;
    const rows = [
      await measured<string>(options, {
        case: CASES.rate,
        unit: "calls/s",
        ours: rate(ours),
        peers: { [BYTES]: rate(bytes), ...(python && { PySyncObj: rate(python) }) },
        goal: ({ ours: value, peers }) => ({
          goal: peers[BYTES]! / 2,
          met: value >= peers[BYTES]! / 2,
        }),
      }),
      await measured<string>(options, {
        case: CASES.latency,
        unit: "ms",
        ours: latency(ours),
        peers: { [BYTES]: latency(bytes), ...(python && { PySyncObj: latency(python) }) },
      }),
    ];
    await Promise.all(clusters.splice(1).map((cluster) => cluster.stop()));
    await using client = await connect<{
      actions: { increment(state: object, key: number): number };
    }>({ nodes: (await start("clients")).addresses });
    const increment = (): Promise<number> =>
      client.actions.increment(Math.floor(Math.random() * (options.quick ? 100 : 10_000)));
    const remote = { run: (load: Load) => closedLoop(load.callers, load.seconds, increment) };
    await rate(remote)(); // warms up
    rows.push(
      await measured<string>(options, {
        case: CASES.clientRate,
        unit: "calls/s",
        ours: rate(remote),
        peers: { [ON_LEADER]: rate(ours) },
      }),
      await measured<string>(options, {
        case: CASES.clientLatency,
        unit: "ms",
        ours: latency(remote),
        peers: { [ON_LEADER]: latency(ours) },
      }),
    );
    await client.stop();
    await clusters.pop()!.stop();
    const large = await measured<string>(options, {
      case: CASES.large,
      unit: "calls/s",
      ours: rate(await start("raft", 1_000_000)),
      peers: { [SMALL]: rate(ours) },
    });
    return [...rows, large];
  } finally {
    await Promise.all(clusters.map((cluster) => cluster.stop()));
  }
});
