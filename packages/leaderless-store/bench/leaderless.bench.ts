import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout } from "node:timers/promises";
import { type BenchOptions, defineBench, measured, type Sample } from "@quorate/bench";
import { timeOrderedId } from "@quorate/runtime/internal";
import { createMemoryNetwork } from "@quorate/transport";
import { encode } from "../src/codec.ts";
import { Replica } from "../src/core/replica.ts";
import { packChanges } from "../src/encoded-changes.ts";
import { createLeaderlessClient, startLeaderlessNode } from "../src/index.ts";

const NODES = ["n1", "n2", "n3"];
const CLIENTS = 64;
const VALUE: Uint8Array = new Uint8Array(256).fill(120);

interface WriteSample extends Sample {
  /** Longest time between two consecutive acknowledgements. */
  readonly longestGapMs: number;
}

/** Writes to three nodes in this process, each with a log on disk. One may fail halfway. */
async function measureWrites(seconds: number, failsHalfway: boolean): Promise<WriteSample> {
  const directory = await mkdtemp(join(tmpdir(), "quorate-leaderless-"));
  const network = createMemoryNetwork();
  const started = await Promise.all(
    NODES.map(async (name) => {
      const transport = network.transport(name);
      await transport.start();
      const options = { directory: join(directory, name), nodes: NODES };
      return { transport, node: await startLeaderlessNode(options, { transport }) };
    }),
  );
  const transport = network.transport("client");
  await transport.start();
  const client = createLeaderlessClient({ nodes: NODES }, { transport });
  const startMs = performance.now();
  let lastMs = startMs;
  let longestGapMs = 0;
  let done = 0;
  const isFinished = (): boolean => performance.now() - startMs > 1_000 * seconds;
  const caller = async (at: number): Promise<void> => {
    for (let key = 0; !isFinished(); key++) {
      const { kind } = await client.put(`key/${at}/${key}`, VALUE);
      if (kind !== "written") continue;
      done++;
      const nowMs = performance.now();
      longestGapMs = Math.max(longestGapMs, nowMs - lastMs);
      lastMs = nowMs;
    }
  };
  const callers = Array.from({ length: CLIENTS }, (_, at) => caller(at));
  if (failsHalfway) {
    await setTimeout(500 * seconds);
    await started[0]!.transport.stop();
  }
  await Promise.all(callers);
  const value = (1_000 * done) / (performance.now() - startMs);
  for (const each of started) {
    await each.node.stop();
    await each.transport.stop();
  }
  await transport.stop();
  await rm(directory, { recursive: true });
  return { value, longestGapMs };
}

/** Bytes sent to a node that is missing every tenth write, per byte of those keys and values. */
function measureRepair(): Sample {
  const [ahead, behind] = NODES.map(() => new Replica(timeOrderedId().slice(-12)));
  let differing = 0;
  for (let at = 0; at < 10_000; at++) {
    const change = ahead!.prepareWrite(`key/${at}`, VALUE, {});
    ahead!.apply([change]);
    if (at % 10 === 0) differing += change.key.length + VALUE.length;
    else behind!.apply([change]);
  }
  const changes = packChanges(ahead!.missing(behind!.seen, { maxBytes: Infinity })!.changes);
  return { value: encode({ seen: ahead!.seen, changes }, true).length / differing };
}

export default defineBench(async (options: BenchOptions) => {
  const seconds = options.quick ? 0.1 : 3;
  return [
    await measured(options, {
      case: `writes of 256 bytes to three nodes, two copies on disks, ${CLIENTS} clients`,
      unit: "writes/s",
      ours: () => measureWrites(seconds, false),
    }),
    await measured(options, {
      case: "longest gap between writes when the node that accepts them fails",
      unit: "ms",
      ours: async () => ({ value: (await measureWrites(seconds, true)).longestGapMs }),
    }),
    await measured(options, {
      case: "bytes sent to a node that is behind, per missing byte",
      unit: "bytes",
      ours: async () => measureRepair(),
      goal: ({ ours }) => ({ goal: 1.2, met: ours <= 1.2 }),
    }),
  ];
});
