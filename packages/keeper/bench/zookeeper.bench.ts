import { defineBench, measured, median, reportMissingPeer, type Row } from "@quorate/bench";
import { missingZooKeeper } from "@quorate/servers";
import { setTimeout as sleep } from "node:timers/promises";
import { promisify } from "node:util";
import type { Client } from "node-zookeeper-client";
import { type Ensemble, keeper, type Product, startEnsemble, zooKeeper } from "./ensembles.ts";

const VALUE = Buffer.alloc(100, "v");
const IN_FLIGHT_PER_CLIENT = 100;
const ZNODES_PER_MULTI = 1_000;
const POLL_INTERVAL_MS = 20;

type Send = (client: Client, path: string, done: (error: unknown) => void) => void;

const write: Send = (client, path, done) => client.setData(path, VALUE, done);
const read: Send = (client, path, done) => client.getData(path, done);

/** Compares three keeper processes with three of Apache ZooKeeper, through the same client. */
export default defineBench(async (options) => {
  if (missingZooKeeper) {
    reportMissingPeer("ZooKeeper", missingZooKeeper);
    return [];
  }
  const { quick, dataDirectory } = options;
  // The JVM needs several seconds to compile its hot paths.
  const [warmUpMs, durationMs] = quick ? [0, 50] : [5_000, 4_000];
  const running = new Map<Product, Ensemble>();
  const stopRunning = async (): Promise<void> => {
    for (const ensemble of running.values()) await ensemble[Symbol.asyncDispose]();
    running.clear();
  };

  /** Reuses one ensemble per product, which stays warm between runs. */
  const onShared = async (product: Product, work: Work): Promise<number> => {
    if (!running.has(product)) {
      running.set(product, await startEnsemble(product, dataDirectory));
      await fill(running.get(product)!, "/rates", IN_FLIGHT_PER_CLIENT);
    }
    return work(running.get(product)!);
  };
  /** Runs on a new ensemble, alone on the machine. A quick run skips the slow starts. */
  const onFresh = async (product: Product, work: Work): Promise<number> => {
    if (quick) return onShared(product, work);
    await stopRunning();
    await using ensemble = await startEnsemble(product, dataDirectory);
    return await work(ensemble);
  };
  const row = (
    name: string,
    unit: string,
    on: typeof onShared,
    work: Work,
    goal?: (ours: number, theirs: number) => { goal: number; met: boolean },
  ): Promise<Row | undefined> =>
    measured<"ZooKeeper">(options, {
      case: name,
      unit,
      ours: async () => ({ value: await on(keeper, work) }),
      peers: { ZooKeeper: async () => ({ value: await on(zooKeeper, work) }) },
      ...(goal && { goal: ({ ours, peers }) => goal(ours, peers.ZooKeeper) }),
    });
  const rateRow = (what: string, send: Send): Promise<Row | undefined> =>
    row(
      `speed: pipelined ${what} of ${VALUE.length} B, ${IN_FLIGHT_PER_CLIENT} in flight on each of three nodes`,
      `${what}/s`,
      onShared,
      async (ensemble) => {
        await rate(ensemble, send, warmUpMs);
        return rate(ensemble, send, durationMs);
      },
      (ours, theirs) => ({ goal: theirs, met: ours >= theirs }),
    );

  try {
    const rows = [
      await rateRow("writes", write),
      await rateRow("reads", read),
      await row(
        "speed: start of three nodes to the first committed write",
        "ms",
        onFresh,
        async ({ startMs }) => startMs,
        (ours, theirs) => ({ goal: theirs / 2, met: ours <= theirs / 2 }),
      ),
    ];
    for (const count of quick ? [2_000] : [100_000, 1_000_000]) {
      const name = `memory: resident size of a node with ${count.toLocaleString("en-US")} znodes of ${VALUE.length} B`;
      rows.push(
        await row(name, "MB", onFresh, async (ensemble) => {
          await fill(ensemble, `/memory-${Date.now()}`, count);
          return median(await ensemble.residentBytes()) / 1e6;
        }),
      );
    }
    return rows;
  } finally {
    await stopRunning();
  }
});

type Work = (ensemble: Ensemble) => Promise<number>;

/** Returns the responses per second. Each caller sends its next request after a response. */
async function rate({ clients }: Ensemble, send: Send, durationMs: number): Promise<number> {
  const request = promisify(send);
  const startedAtMs = performance.now();
  let responses = 0;
  const caller = async (client: Client, path: string): Promise<void> => {
    for (; performance.now() - startedAtMs < durationMs; responses++) await request(client, path);
  };
  await Promise.all(
    clients.flatMap((client) =>
      Array.from({ length: IN_FLIGHT_PER_CLIENT }, (_, at) => caller(client, `/rates/${at}`)),
    ),
  );
  return (1_000 * responses) / (performance.now() - startedAtMs);
}

/** Creates `count` children of a new znode with multis, and waits until every node has them. */
async function fill({ clients }: Ensemble, parent: string, count: number): Promise<void> {
  for (let next = 0; next < count;) {
    const multi = clients[0]!.transaction();
    if (next === 0) multi.create(parent);
    for (const end = Math.min(count, next + ZNODES_PER_MULTI); next < end; next++)
      multi.create(`${parent}/${next}`, VALUE);
    await promisify(multi.commit.bind(multi))();
  }
  for (const client of clients) {
    const exists = promisify<string, unknown>(client.exists.bind(client));
    while (!(await exists(`${parent}/${count - 1}`))) await sleep(POLL_INTERVAL_MS);
  }
}
