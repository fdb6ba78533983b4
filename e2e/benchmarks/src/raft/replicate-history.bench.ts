/** What the stored history of `replicate()` costs, and how fast it is read. All nodes run in this process. */
import { execFile } from "node:child_process";
import { mkdtemp, rm } from "node:fs/promises";
import { join } from "node:path";
import { setTimeout } from "node:timers/promises";
import { fileURLToPath } from "node:url";
import { promisify } from "node:util";
import { type BenchOptions, defineBench, measured, type Row, type Sample } from "@quorate/bench";
import { connect, defineState, replicate } from "@quorate/raft";
import { freePort } from "@quorate/servers";

const COMMAND = fileURLToPath(
  new URL("bin/quorate-replicate.js", import.meta.resolve("@quorate/raft/package.json")),
);
const TENANTS = 10_000;
const IN_FLIGHT = 1_000;

const billing = defineState({
  state: { usage: new Map<string, number>() },
  actions: {
    record({ usage }, tenant: string, units: number, _request: string): void {
      usage.set(tenant, (usage.get(tenant) ?? 0) + units);
    },
  },
});

type RecordUsage = (tenant: string, units: number, request: string) => Promise<void>;

async function call(record: RecordUsage, count: number, inFlight: number): Promise<void> {
  let next = 0;
  const loop = async (): Promise<void> => {
    while (next++ < count)
      await record(`tenant-${next % TENANTS}`, 1, Math.imul(next, 2_654_435_761).toString(36));
  };
  await Promise.all(Array.from({ length: inFlight }, loop));
}

async function scratch({
  dataDirectory,
}: BenchOptions): Promise<AsyncDisposable & { path: string }> {
  const path = await mkdtemp(join(dataDirectory, "history-"));
  return { path, [Symbol.asyncDispose]: () => rm(path, { recursive: true, force: true }) };
}

/** The CPU time of three nodes and a client, with continuous backups to a directory or without any. */
async function cpuPerCall(
  options: BenchOptions,
  inFlight: number,
  hasHistory: boolean,
): Promise<Sample> {
  await using directory = await scratch(options);
  await using stack = new AsyncDisposableStack();
  const peers: string[] = [];
  while (peers.length < 3) peers.push(`127.0.0.1:${await freePort()}`);
  const backups = hasHistory ? { to: join(directory.path, "backups") } : undefined;
  for (const listen of peers) {
    const place = { directory: join(directory.path, listen), listen, peers };
    stack.use(await replicate({ ...billing, ...place, backups, serveClients: true }));
  }
  const { actions } = stack.use(await connect<typeof billing>({ nodes: peers, timeoutMs: 60_000 }));
  const count = options.quick ? 100 : Math.min(150_000, 2_000 * inFlight);
  await call(actions.record, count / 2, inFlight);
  const before = process.cpuUsage();
  await call(actions.record, count, inFlight);
  const { user, system } = process.cpuUsage(before);
  return { value: (user + system) / count };
}

async function secondsOf(work: () => Promise<unknown>): Promise<number> {
  const startMs = performance.now();
  await work();
  return (performance.now() - startMs) / 1_000;
}

/** Stores calls on one node, and then reads them, restores a tenant, and loses the node's disk. */
async function readAndRestore(
  options: BenchOptions,
  count: number,
): Promise<Record<string, number>> {
  await using directory = await scratch(options);
  const common = {
    ...billing,
    listen: "127.0.0.1:0",
    backups: { to: join(directory.path, "backups") },
    timeoutMs: 600_000,
  };
  await using node = await replicate({
    ...common,
    directory: join(directory.path, "first"),
    serveClients: true,
  });
  await call(node.actions.record, count, IN_FLIGHT);
  await using client = await connect<typeof billing>({ nodes: node.address });
  let middle = "";
  const readSeconds = await secondsOf(async () => {
    let read = 0;
    for await (const changes of client.changes().batches()) {
      read += changes.length;
      if (read < count / 2 || !middle) middle = changes.at(-1)!.position;
      if (read > count) break;
    }
  });
  const command = [
    "restore",
    "--at",
    middle,
    "--path",
    "usage.tenant-1",
    "--nodes",
    node.address,
    "--yes",
  ];
  const restore = await secondsOf(() =>
    promisify(execFile)(process.execPath, [COMMAND, ...command]),
  );
  while (node.metrics().backupLagMs > 0) await setTimeout(100);
  const bytes = node.metrics().historyBytes / count;
  const usage = await node.read((state) => state.usage.get("tenant-2"));
  await node.stop();
  await using stack = new AsyncDisposableStack();
  const recovery = await secondsOf(async () => {
    const next = stack.use(
      await replicate({ ...common, directory: join(directory.path, "second") }),
    );
    if ((await next.read((state) => state.usage.get("tenant-2"))) !== usage)
      throw new Error("calls were lost");
  });
  return { read: count / readSeconds, restore, recovery, bytes };
}

export default defineBench(async (options) => {
  const rows: (Row | undefined)[] = [];
  for (const inFlight of [IN_FLIGHT, 1]) {
    rows.push(
      await measured(options, {
        case: `history: a call, ${inFlight.toLocaleString("en")} in flight`,
        unit: "µs of CPU",
        ours: () => cpuPerCall(options, inFlight, true),
        peers: { "without a history": () => cpuPerCall(options, inFlight, false) },
      }),
    );
  }
  for (const millions of [1, 10]) {
    let results: Promise<Record<string, number>> | undefined;
    for (const [key, title, unit] of [
      ["read", "a client reads them", "changes/s"],
      ["restore", "a restore of one path", "s"],
      ["recovery", "a start after the loss of all disks", "s"],
      ["bytes", "disk space of a call", "bytes"],
    ] as const) {
      const ours = async (): Promise<Sample> => {
        results ??= readAndRestore(options, millions * (options.quick ? 2_000 : 1e6));
        return { value: (await results)[key]! };
      };
      rows.push(
        await measured(
          { ...options, runs: 1 },
          { case: `history of ${millions} million calls: ${title}`, unit, ours },
        ),
      );
    }
  }
  return rows;
});
