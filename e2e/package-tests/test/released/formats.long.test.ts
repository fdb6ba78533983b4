import { createReadStream, existsSync } from "node:fs";
import { readFile, rm } from "node:fs/promises";
import { join } from "node:path";
import { fromJSON, type LocatorState } from "@quorate/consistent-hashing";
import { type RangeMapState, rangeMapFromJSON } from "@quorate/consistent-hashing/ranges";
import {
  type Command,
  decodeResult,
  encodeCommand,
  KvStateMachine,
  put,
  range,
  utf8,
  withPrefix,
} from "@quorate/kv";
import { LmdbEngine } from "@quorate/kv/lmdb";
import { fileJournal, startMaster, startWorker } from "@quorate/mapreduce/cluster";
import { createSynodNode, majorityQuorums } from "@quorate/paxos";
import { createPaxosLog } from "@quorate/paxos/log";
import { createRegisterNode, type RegisterNode } from "@quorate/paxos/register";
import { createRaftNode } from "@quorate/raft";
import {
  boundedDisorder,
  createPipeline,
  fileCheckpoints,
  fromArray,
  MemorySink,
  runPipeline,
  savepointDirectory,
  tumbling,
} from "@quorate/stream";
import { createMemoryNetwork, type MemoryNetwork, type Transport } from "@quorate/transport";
import { openWal } from "@quorate/wal";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { releases, unpacked } from "./releases.ts";

const NAMES = ["ada", "bob", "cyd"];
const bytes = (text: string): Uint8Array => new TextEncoder().encode(text);
const text = (value: Uint8Array | undefined): string => new TextDecoder().decode(value);

async function transport(name: string, network: MemoryNetwork): Promise<Transport> {
  const made = network.transport(name);
  await made.start();
  return made;
}

/** The scripts in the release's `data` directory wrote these files. */
describe.each(releases("data"))(
  "data written by $release opens completely and accepts writes",
  (recording) => {
    let parent: string;
    let folder: string;

    beforeAll(async () => {
      parent = await unpacked(recording, ["formats", "kv-lmdb", "stream"]);
      folder = join(parent, "formats");
    });

    afterAll(() => rm(parent, { recursive: true }));

    it("a log of several segments has every record, and none that was dropped", async () => {
      const expected = [
        ...Array.from({ length: 40 }, (_, at) => [at + 11, `record ${at + 11}`]),
        [51, "51 anew"],
        [52, ""],
      ];
      for (const added of ["once", "twice"]) {
        const wal = await openWal({ directory: join(folder, "wal"), segmentBytes: 512 });
        const records = [];
        for await (const { index, record } of wal.read(wal.firstIndex)) {
          records.push([index, text(record)]);
        }
        expect(records).toEqual(expected);
        expected.push([await wal.append([bytes(added)]), added]);
        await wal.close();
      }
      expect(expected.slice(-2)).toEqual([
        [53, "once"],
        [54, "twice"],
      ]);
    });

    it.each(["raft", "raft-lmdb", "paxos-log"])(
      "%s: the snapshot, log and hard state restore every key, revision and lease",
      async (kind) => {
        for (const restarts of [0, 1]) {
          await using store = await openStore(join(folder, kind), kind === "paxos-log");
          expectOrders(store.machine, restarts);
          expect(store.machine.compactRevision).toBe(10);
          const { kind: end } = await store.propose(put(`more/${restarts}`, "new"));
          expect(end).toBe("committed");
          expect(store.machine.revision).toBe(47 + restarts);
        }
      },
    );

    it("a log without a snapshot and its LMDB store have every order, at past revisions too", async () => {
      for (const more of [0, 1]) {
        await using store = await openStore(join(parent, "kv-lmdb"));
        expect(store.machine.revision).toBe(63 + more);
        const orders = Array.from({ length: 59 }, (_, at) => {
          return [`order/${String(at).padStart(2, "0")}`, `value ${at} é`, at + 2, 1];
        });
        expect(ordersAt(store.machine, 30)).toEqual(orders.slice(0, 29));
        expect(ordersAt(store.machine, 63)).toEqual([
          ["order/00", "changed", 62, 2],
          ...orders.slice(1),
        ]);
        expect((await store.propose(put("more", "new"))).kind).toBe("committed");
      }
    });

    it("a backup of two parts restores every key, revision and lease", async () => {
      const machine = new KvStateMachine();
      const parts = [0, 1].map((part) => createReadStream(join(folder, `backup/part-${part}`)));
      await machine.importFrom(parts);
      expectOrders(machine, 0);
    });

    it("single-decree Paxos returns the chosen value, whatever is proposed now", async () => {
      const network = createMemoryNetwork();
      const quorums = majorityQuorums(NAMES);
      const nodes = await Promise.all(
        NAMES.map(async (name) => {
          const directory = join(folder, "synod", name);
          const node = createSynodNode(
            { quorums, directory },
            { transport: await transport(name, network) },
          );
          await node.start();
          return node;
        }),
      );
      expect(text(await nodes[1]!.propose(bytes("dumplings")))).toBe("noodles");
      for (const node of nodes) await node.stop();
    });

    it("the Paxos register has every key except the deleted one, and accepts updates", async () => {
      const expected = ["10", ...Array.from({ length: 19 }, (_, at) => `value ${at}`), undefined];
      for (const visits of ["10", "11"]) {
        const nodes = await openRegister(join(folder, "register"));
        const [ada, bob, cyd] = nodes as [RegisterNode, RegisterNode, RegisterNode];
        const addOne = (value: Uint8Array | undefined) => bytes(String(Number(text(value)) + 1));
        await ada.update("visits", addOne);
        const keys = ["visits", ...Array.from({ length: 20 }, (_, at) => `key ${at}`)];
        const reads = await Promise.all(keys.map((key, at) => (at % 2 ? bob : cyd).get(key)));
        const values = reads.map((read) => {
          if (read.kind !== "committed") throw new Error(read.kind);
          return read.result?.value && text(read.result.value);
        });
        expect(values).toEqual([visits, ...expected.slice(1)]);
        for (const node of nodes) await node.stop();
      }
    });

    it("a MapReduce journal restores the plan, and only uncommitted tasks run", async () => {
      const network = createMemoryNetwork();
      const ran: number[] = [];
      const committed: number[] = [];
      const nothing = async (): Promise<void> => {};
      const counts = {
        recordsIn: 1,
        recordsOut: 1,
        bytesIn: 1,
        bytesOut: 1,
        spills: 0,
        skipped: 0,
      };
      const worker = await startWorker(
        { masters: ["master"], directory: join(folder, "worker"), heartbeatMs: 20 },
        {
          transport: await transport("worker", network),
          runTask: async ({ spec, work }) => {
            expect(spec).toBe("as planned");
            ran.push(work.task);
            return { report: { counters: { done: 1 }, ...counts } };
          },
        },
      );
      const plan = () => Promise.reject(new Error("the job is already planned"));
      const master = await startMaster(
        { job: "job", plan, heartbeatMs: 20 },
        {
          transport: await transport("master", network),
          journal: fileJournal(join(folder, "journal")),
          output: {
            begin: nothing,
            discard: nothing,
            finish: nothing,
            abort: nothing,
            commit: async ({ task }) => void committed.push(task),
          },
        },
      );
      const { counters, maps } = await master.result;
      expect(counters).toEqual({ done: 4 });
      expect(maps.completed).toBe(4);
      expect([new Set(ran), new Set(committed)]).toEqual([new Set([2, 3]), new Set([2, 3])]);
      await master.stop();
      await worker.stop();
    });

    it("a run from a savepoint counts each order exactly once", async () => {
      const before = JSON.parse(await readFile(join(folder, "savepoint.json"), "utf8")) as {
        readonly totals: number;
        readonly windows: number;
        readonly cents: number;
      };
      const { pipeline, totals, windows } = countedOrders(20_000);
      await runPipeline(pipeline, { from: savepointDirectory(join(folder, "savepoint")) }).done;
      expect(before.totals + totals.committed.length).toBe(20_000);
      const cents = 20_000 * 100 + (20_000 * 19_999) / 2;
      expect(totals.committed.slice(-3).reduce((sum, one) => sum + one.cents, 0n)).toBe(
        BigInt(cents),
      );
      expect(windows.committed.reduce((sum, one) => sum + one, before.cents)).toBe(cents);
      // 12 orders a minute, of three districts each.
      expect(before.windows + windows.committed.length).toBe(3 * Math.ceil(20_000 / 12));
    });

    it("a run resumes after its checkpoint and counts only new orders", async () => {
      const dir = join(parent, "stream/checkpoints");
      const run = async (upTo: number) => {
        const { pipeline, totals, windows } = countedOrders(upTo);
        const checkpoints = fileCheckpoints({ directory: dir });
        await runPipeline(pipeline, { checkpoints, closeWindowsAtEnd: true }).done;
        const windowCents = windows.committed.reduce((sum, one) => sum + one, 0);
        return [totals.committed.length, totals.committed.slice(-3), windowCents];
      };
      expect(await run(100)).toEqual([0, [], 0]);
      const totals = [8_675n, 8_725n, 8_775n].map((cents) => ({ orders: 50, cents }));
      // The new orders cost 200 to 249 cents.
      const newCents = (50 * (200 + 249)) / 2;
      expect(await run(150)).toEqual([50, expect.arrayContaining(totals), newCents]);
      expect(await run(150)).toEqual([0, [], 0]);
    });

    it("serialized placements map every key to the same node as before", async () => {
      const { keys, placed } = JSON.parse(
        await readFile(join(folder, "placements.json"), "utf8"),
      ) as {
        readonly keys: readonly string[];
        readonly placed: readonly {
          readonly state: LocatorState | RangeMapState;
          readonly nodes: readonly string[];
        }[];
      };
      expect(placed.length).toBeGreaterThan(10);
      for (const { state, nodes } of placed) {
        const isRanges = state.format === "quorate-range-map";
        const locator = isRanges ? rangeMapFromJSON(state) : fromJSON(state);
        expect(keys.map((key) => locator.locate(key))).toEqual(nodes);
        expect(JSON.parse(JSON.stringify(locator))).toEqual(state);
      }
    });
  },
);

/** Starts a single voter, and waits until it is leader and has applied its whole log. */
async function openStore(folder: string, isPaxos = false) {
  const store = join(folder, "store");
  const engine = existsSync(store) ? LmdbEngine.open(store) : undefined;
  const machine = new KvStateMachine({}, engine && { engine });
  const parts = { transport: await transport("ada", createMemoryNetwork()), machine };
  const create = isPaxos ? createPaxosLog : createRaftNode;
  const directory = engine ? join(folder, "raft") : folder;
  const node = create({ voters: ["ada"], directory }, parts);
  const led = new Promise<void>((resolve) => node.onLeader((name) => name && resolve()));
  await node.start();
  await led;
  await node.read(() => undefined);
  return {
    machine: node.machine,
    propose: (command: Command) => node.propose(encodeCommand(command)),
    async [Symbol.asyncDispose]() {
      await node.stop();
      await engine?.close();
    },
  };
}

/** Key, value, revision and version of each order, as it was at a revision. */
function ordersAt(machine: KvStateMachine, revision: number): readonly unknown[] {
  const command = encodeCommand(range(withPrefix("order/"), { revision }));
  const result = decodeResult(machine.query(command));
  if (result.kind !== "range") throw new Error(JSON.stringify(result));
  return result.kvs.map((kv) => [utf8(kv.key), utf8(kv.value), kv.modRevision, kv.version]);
}

/** Checks the state that the commands in `data/formats.ts` produce. */
function expectOrders(machine: KvStateMachine, more: number): void {
  const placed = Array.from({ length: 40 }, (_, at) => {
    return [`order/${String(at).padStart(2, "0")}`, `${at} Käsespätzle`, at + 2, 1];
  });
  expect(machine.revision).toBe(46 + more);
  expect(ordersAt(machine, 46)).toEqual([
    ["order/00", "changed again", 45, 3],
    ...placed.slice(1, 39),
    ["order/40", "", 46, 1],
  ]);
  expect(ordersAt(machine, 43)).toEqual([["order/00", "changed", 43, 2], ...placed.slice(1)]);
  expect(ordersAt(machine, 10)).toEqual(placed.slice(0, 9));
  const lease = machine.lease(7);
  expect([lease?.ttlSeconds, lease?.keys.map(utf8)]).toEqual([1_000_000, ["courier/7"]]);
}

async function openRegister(folder: string): Promise<readonly RegisterNode[]> {
  const network = createMemoryNetwork();
  return Promise.all(
    NAMES.map(async (name) => {
      const options = { members: NAMES, directory: join(folder, name) };
      const node = createRegisterNode(options, { transport: await transport(name, network) });
      await node.start();
      return node;
    }),
  );
}

/** The pipeline of `data/formats.ts`. */
function countedOrders(upTo: number) {
  const orders = Array.from({ length: upTo }, (_, at) => ({
    district: ["north", "south", "east"][at % 3]!,
    cents: 100 + at,
    atMs: at * 5_000,
  }));
  const totals = new MemorySink<{ readonly orders: number; readonly cents: bigint }>();
  const windows = new MemorySink<number>();
  const pipeline = createPipeline();
  const keyed = pipeline
    .from(fromArray(orders), { watermarks: boundedDisorder(({ atMs }) => atMs, 5_000) })
    .named("orders")
    .keyBy(({ district }) => district);
  keyed
    .aggregate({
      create: () => ({ orders: 0, cents: 0n }),
      add: (sum, { cents }) => ({ orders: sum.orders + 1, cents: sum.cents + BigInt(cents) }),
      result: (sum) => sum,
    })
    .named("totals")
    .to(totals, "totals out");
  keyed
    .window(tumbling(60_000))
    .aggregate({ create: () => 0, add: (sum, { cents }) => sum + cents, result: (sum) => sum })
    .named("per minute")
    .to(windows, "windows out");
  return { pipeline, totals, windows };
}
