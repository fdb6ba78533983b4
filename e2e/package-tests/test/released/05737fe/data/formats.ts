// Writes to a folder what each package stores, in small: run it in the checkout of a release, from a folder
// whose packages it can import. `tar --sparse -czf formats.tar.gz formats` packs it.
import { mkdir, writeFile } from "node:fs/promises";
import * as hashing from "@quorate/consistent-hashing";
import { createRangeMap } from "@quorate/consistent-hashing/ranges";
import { type Command, encodeCommand, KvStateMachine, put, remove } from "@quorate/kv";
import { LmdbEngine } from "@quorate/kv/lmdb";
import { fileJournal, startMaster, startWorker } from "@quorate/mapreduce/cluster";
import { createSynodNode, majorityQuorums } from "@quorate/paxos";
import { createPaxosLog } from "@quorate/paxos/log";
import { createRegisterNode } from "@quorate/paxos/register";
import { createRaftNode } from "@quorate/raft";
import { boundedDisorder, createPipeline, fromArray, MemorySink, runPipeline, savepointFolder, tumbling } from "@quorate/stream";
import { createMemoryNetwork } from "@quorate/transport";
import { openWal } from "@quorate/wal";

const folder = process.argv[2]!;
const bytes = (text: string): Uint8Array => new TextEncoder().encode(text);
async function transport(name: string, network = createMemoryNetwork()) {
  const made = network.transport(name);
  await made.start();
  return made;
}

// A log of several segments, with its beginning dropped and its end written anew.
const wal = await openWal({ directory: `${folder}/wal`, segmentBytes: 512 });
for (let at = 1; at <= 60; at++) await wal.append([bytes(`record ${at}`)]);
await wal.truncateAfter(50);
await wal.append([bytes("51 anew"), new Uint8Array()]);
await wal.dropBefore(11);
await wal.close();

/** What each of the stores below is told: revisions 2 to 46, of which those before 10 are compacted. */
const commands: Command[] = [
  { kind: "grant-lease", lease: 7, ttlSeconds: 1_000_000 },
  ...Array.from({ length: 40 }, (_, at) => put(`order/${String(at).padStart(2, "0")}`, `${at} Käsespätzle`)),
  put("courier/7", "here", { lease: 7 }),
  put("order/00", "changed"),
  remove("order/39"),
  { kind: "compact", revision: 10 },
  put("order/00", "changed again"),
  put("order/40", ""),
];

// Nodes of one voter, on snapshots and the log behind them; Raft's once more on LMDB.
const policy = { voters: ["ada"], snapshotAfterBytes: 600, catchUpEntries: 3 };
const engine = LmdbEngine.open(`${folder}/raft-lmdb/store`);
for (const node of [
  createRaftNode({ ...policy, directory: `${folder}/raft` }, { transport: await transport("ada"), machine: new KvStateMachine() }),
  createRaftNode({ ...policy, directory: `${folder}/raft-lmdb/raft` }, { transport: await transport("ada"), machine: new KvStateMachine({}, { engine }) }),
  createPaxosLog({ ...policy, directory: `${folder}/paxos-log` }, { transport: await transport("ada"), machine: new KvStateMachine() }),
]) {
  const led = new Promise<void>((resolve) => node.onLeader((name) => name && resolve()));
  await node.start();
  await led;
  for (const command of commands) {
    const outcome = await node.propose(encodeCommand(command));
    if (outcome.kind !== "committed") throw new Error(outcome.kind);
  }
  console.log(node.status(), node.machine.revision);
  await node.stop();
}
await engine.close();

// A backup of two parts.
const store = new KvStateMachine();
await mkdir(`${folder}/backup`);
let from = 0;
let index = 0;
for (const [part, some] of [commands.slice(0, 30), commands.slice(30)].entries()) {
  for (const command of some) store.apply([{ index: ++index, command: encodeCommand(command) }]);
  const exported = store.exportFrom(from);
  await writeFile(`${folder}/backup/part-${part}`, exported);
  from = exported.revision + 1;
}

// The Synod and the register, on three nodes each.
const names = ["ada", "bob", "cyd"];
const synod = createMemoryNetwork();
const deciders = await Promise.all(
  names.map(async (name) => {
    const options = { quorums: majorityQuorums(names), directory: `${folder}/synod/${name}`, bootstrap: true };
    const node = createSynodNode(options, { transport: await transport(name, synod) });
    await node.start();
    return node;
  }),
);
await deciders[0]!.propose(bytes("noodles"));
await Promise.all(deciders.map((node) => node.whenChosen()));
for (const node of deciders) await node.stop();

const registers = createMemoryNetwork();
const nodes = await Promise.all(
  names.map(async (name) => {
    const options = { members: names, directory: `${folder}/register/${name}`, bootstrap: true };
    const node = createRegisterNode(options, { transport: await transport(name, registers) });
    await node.start();
    return node;
  }),
);
const addOne = (value: Uint8Array | undefined) => bytes(String(Number(new TextDecoder().decode(value)) + 1));
for (let at = 0; at < 9; at++) await nodes[at % 3]!.update("visits", addOne);
for (let at = 0; at < 20; at++) await nodes[at % 3]!.update(`key ${at}`, () => bytes(`value ${at}`));
await nodes[1]!.update("key 19", () => undefined);
for (const node of nodes) await node.stop();

// The journal of a job whose master ended after two of its four tasks.
const network = createMemoryNetwork();
const committed: number[] = [];
const counters = { done: 1 };
const report = { counters, recordsIn: 1, recordsOut: 1, bytesIn: 1, bytesOut: 1, spills: 0, skipped: 0 };
await startWorker(
  { masters: ["master"], folder: `${folder}/worker`, slots: 1, heartbeatMs: 20 },
  {
    transport: await transport("worker", network),
    runTask: ({ work }) => (work.task < 2 ? Promise.resolve({ report }) : new Promise(() => {})),
  },
);
const splits = [0, 1, 2, 3].map((at) => ({ source: 0, split: { file: `${at}`, start: 0, end: null } }));
let isHalfDone = (): void => {};
const half = new Promise<void>((resolve) => (isHalfDone = resolve));
const nothing = async (): Promise<void> => {};
const master = await startMaster(
  { job: "job", plan: () => ({ splits, partitions: 0, spec: "as planned" }), heartbeatMs: 20 },
  {
    transport: await transport("master", network),
    journal: fileJournal(`${folder}/journal`),
    output: {
      ...{ begin: nothing, discard: nothing, finish: nothing, abort: nothing },
      commit: async ({ task }) => void committed.push(task),
    },
  },
);
master.result.catch(() => {});
const waiting = setInterval(() => master.totals().maps.completed === 2 && isHalfDone(), 20);
await half;
clearInterval(waiting);
console.log({ committed });
await master.stop();

// A savepoint in the middle of 20,000 orders: totals, and windows of which some are over and counted.
const orders = Array.from({ length: 20_000 }, (_, at) => ({ district: ["north", "south", "east"][at % 3]!, cents: 100 + at, atMs: at * 5_000 }));
let isUnderWay = (): void => {};
const underWay = new Promise<void>((resolve) => (isUnderWay = resolve));
const pipeline = createPipeline();
const keyed = pipeline
  .from(fromArray(orders), { watermarks: boundedDisorder(({ atMs }) => atMs, 5_000) })
  .named("orders")
  .keyBy(({ district }) => district);
const totals = new MemorySink<unknown>();
const windows = new MemorySink<number>();
keyed
  .aggregate({
    create: () => ({ orders: 0, cents: 0n }),
    add: (sum, { cents }) => {
      if (cents === 5_000) isUnderWay();
      return { orders: sum.orders + 1, cents: sum.cents + BigInt(cents) };
    },
    result: (sum) => sum,
  })
  .named("totals")
  .to(totals, "totals out");
keyed
  .window(tumbling(60_000))
  .aggregate({ create: () => 0, add: (sum, { cents }) => sum + cents, result: (sum) => sum })
  .named("per minute")
  .to(windows, "windows out");
const run = runPipeline(pipeline);
await underWay;
await run.stop(savepointFolder(`${folder}/savepoint`));
const counted = { totals: totals.committed.length, windows: windows.committed.length, cents: windows.committed.reduce((sum, cents) => sum + cents, 0) };
await writeFile(`${folder}/savepoint.json`, JSON.stringify(counted));

// Placements as JSON, and where they put some keys.
const keys = Array.from({ length: 60 }, (_, at) => `order/${at}`);
const three = { nodes: [{ name: "a", weight: 2 }, "b", "c"] };
const four = { nodes: ["a", "b", "c", "d"] };
const rings = [
  hashing.createRing({ ...three, hash: "xxh32", seed: 5 }),
  hashing.createRendezvous(three),
  hashing.createJump(four),
  hashing.createMaglev(three),
  hashing.createMultiProbe(four),
  hashing.createAnchor({ ...four, capacity: 16 }),
  hashing.createMemento(four),
  hashing.createKetama(three),
  hashing.createEnvoyRing(three),
  hashing.createEnvoyMaglev(three),
];
for (const ring of rings.slice(5, 7)) ring.remove("b");
const ranges = createRangeMap("a");
ranges.split("order/3");
ranges.move("order/3", "b");
const placed = [...rings, ranges].map((one) => ({ state: one, nodes: keys.map((key) => one.locate(key)) }));
await writeFile(`${folder}/placements.json`, JSON.stringify({ keys, placed }));
process.exit();
