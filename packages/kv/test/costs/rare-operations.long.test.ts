import { systemClock } from "@quorate/runtime";
import { afterAll, beforeAll, describe, expect, it, onTestFinished, vi } from "vitest";
import { put, remove, scan, withPrefix } from "../../src/index.ts";
import { run } from "../machine.ts";
import { Lab } from "./lab.ts";
import { type Cost, meterMemory } from "./row-meter.ts";

vi.mock("lmdb", async (importOriginal) => {
  const lmdb = await importOriginal<typeof import("lmdb")>();
  const { meterLmdb } = await import("./row-meter.ts");
  return { ...lmdb, open: (options) => meterLmdb(lmdb.open(options)) };
});

const SMALL = 1_000;
const LARGE = 10 * SMALL;
const ITEMS = withPrefix("item/");
const LEASE = 7;
/** The last slice of the hash, and then the rows that fill the window of the stream. */
const BACKUP_STEP = 22_000;

interface RareOperation {
  readonly name: string;
  /** Not measured. Its result is passed to `run`. */
  readonly prepare?: (lab: Lab) => unknown;
  readonly run: (lab: Lab, prepared: any) => Promise<unknown>;
  /** Maximum rows read without yielding. A multiple of `LARGE` marks an indivisible step. */
  readonly maxStep: number;
}

/** Each story runs its operations in order on the same stores. */
const STORIES: Record<string, readonly RareOperation[]> = {
  "many keys": [
    {
      name: "a scan",
      prepare: (lab) => fill(lab),
      run: ({ kv, size }) => expectKeys(scan(kv, ITEMS, { pageKeys: 100 }), size),
      maxStep: 200,
    },
    { name: "a scan at a revision", run: (lab) => scanAt(lab, lab.machine.revision), maxStep: 300 },
    { name: "a cache", run: (lab) => loadCache(lab, lab.size), maxStep: 5_100 },
    { name: "a full backup", run: ({ archive, kv }) => archive.create(kv), maxStep: BACKUP_STEP },
    {
      name: "a restore",
      prepare: (lab) => lab.addStore(),
      run: async ({ archive, size }, { kv, machine }) => {
        await archive.restore(kv, {});
        expect(machine.size).toBe(size + 1);
      },
      // This includes the client, which first builds the whole store in its own memory.
      maxStep: 3.1 * LARGE,
    },
    {
      name: "a large delete",
      run: async ({ kv, size }) => {
        const outcome = await kv.transaction({
          compares: [],
          success: [remove(ITEMS)],
          failure: [],
        });
        expect(outcome).toMatchObject({ result: { results: [{ deleted: size }] } });
      },
      maxStep: 2.1 * LARGE,
    },
    {
      name: "a scan from before the delete",
      prepare: deleteRevision,
      run: (lab, revision) => scanAt(lab, revision - 1),
      maxStep: 600,
    },
    {
      name: "a watch of the delete with prevKv",
      prepare: deleteRevision,
      run: async ({ kv, size }, startRevision) => {
        const events = await take(kv.watch(ITEMS, { startRevision, prevKv: true }), size);
        expect(events.filter(({ prevKv }) => prevKv)).toHaveLength(size);
      },
      maxStep: 4.1 * LARGE,
    },
    { name: "an incremental backup of the delete", run: backUpChanges, maxStep: BACKUP_STEP },
    {
      name: "a scan of keys that sort before the deleted ones",
      prepare: (lab) => fill({ machine: lab.machine, size: lab.size / 5 }, "item/0"),
      run: ({ kv, machine, size }) =>
        expectKeys(scan(kv, ITEMS, { revision: machine.revision, pageKeys: 100 }), size / 5),
      maxStep: 1.1 * LARGE,
    },
    {
      name: "a compaction of the delete",
      prepare: async (lab) => {
        await lab.kv.compact(deleteRevision(lab));
        for (let write = 0; write < 5; write++) await lab.kv.put("another", "");
      },
      run: compact,
      maxStep: 4.1 * LARGE,
    },
  ],
  "many versions of one key": [
    {
      name: "an incremental backup",
      prepare: async ({ archive, kv, machine, size }) => {
        await kv.put("item/counter", "0");
        await archive.create(kv);
        for (let at = 1; at <= size; at++) {
          run(machine, put("item/counter", `${at}`.padEnd(100)));
          if (at % 500 === 0) run(machine, put("seldom", ""));
        }
      },
      run: backUpChanges,
      maxStep: BACKUP_STEP,
    },
    { name: "a cache", run: (lab) => loadCache(lab, 1), maxStep: 50 },
    {
      name: "a watch with prevKv",
      run: async ({ kv, size }) => {
        const events = await take(kv.watch(ITEMS, { startRevision: 3, prevKv: true }), size);
        expect(events.every((event) => event.prevKv.version === event.kv.version - 1)).toBe(true);
      },
      maxStep: 5 * 4_096,
    },
    {
      name: "a watch of a key that seldom changes",
      run: ({ kv, size }) => take(kv.watch("seldom", { startRevision: 2 }), size / 500),
      maxStep: 4_200,
    },
    { name: "a compaction", run: compact, maxStep: 4_200 },
  ],
  "a lease with many keys": [
    {
      name: "its revocation",
      prepare: (lab) => {
        run(lab.machine, { kind: "grant-lease", lease: LEASE, ttlSeconds: 600 });
        fill(lab, "item/", LEASE);
      },
      run: async ({ kv, size }) =>
        expect(await kv.revokeLease(LEASE)).toMatchObject({ result: { deleted: size } }),
      maxStep: 2.1 * LARGE,
    },
  ],
};

function fill({ machine, size }: Pick<Lab, "machine" | "size">, prefix = "item/", lease = 0): void {
  for (let from = 0; from < size; from += 100) {
    const success = Array.from({ length: 100 }, (_, at) =>
      put(`${prefix}${1e6 + from + at}`, "v".repeat(100), { lease }),
    );
    run(machine, { kind: "transaction", compares: [], success, failure: [] });
  }
}

async function expectKeys(entries: AsyncIterable<{ key: Uint8Array }>, count: number) {
  const keys: string[] = [];
  for await (const { key } of entries) keys.push(Buffer.from(key).toString());
  expect(keys).toHaveLength(count);
  expect(keys.every((key, at) => at === 0 || keys[at - 1]! < key)).toBe(true);
}

function scanAt({ kv, size }: Lab, revision: number): Promise<void> {
  return expectKeys(scan(kv, ITEMS, { revision, pageKeys: 100 }), size);
}

async function loadCache({ kv }: Lab, keys: number): Promise<void> {
  const cache = await kv.cache("item/");
  await cache.stop();
  expect(cache.size).toBe(keys);
}

function deleteRevision({ machine }: Lab): number {
  return machine.reads.changes(1, Infinity).find(({ version }) => version === 0)!.modRevision;
}

async function take(watch, count: number) {
  let taken = [];
  for await (const { events } of watch) {
    taken = taken.concat(events);
    if (taken.length >= count) break;
  }
  return taken;
}

async function backUpChanges({ archive, kv }: Lab): Promise<void> {
  await archive.create(kv);
  expect((await archive.parts()).filter(({ fromRevision }) => fromRevision > 0)).toHaveLength(1);
}

async function compact({ kv, machine }: Lab): Promise<void> {
  const { bytes } = machine;
  await kv.compact(machine.revision);
  for (let write = 0; write < 5; write++) await kv.put("another", "");
  expect(machine.bytes).toBeLessThan(bytes / 5);
}

describe.each(["memory", "LMDB"])("the %s engine", (engine) => {
  beforeAll(() => {
    if (engine === "memory") return meterMemory();
    // Commits by time would make the counts depend on the speed of the machine.
    const timers = vi.spyOn(systemClock, "setTimer").mockReturnValue({ cancel: () => {} });
    return () => timers.mockRestore();
  });

  describe.each(Object.entries(STORIES))("with %s", (_story, operations) => {
    const labs = [new Lab(engine, SMALL), new Lab(engine, LARGE)];
    beforeAll(async () => {
      for (const lab of labs) await lab.addStore();
    });
    afterAll(() => Promise.all(labs.map((lab) => lab.stop())));

    it.each(operations)("$name reads in proportion to the data, in bounded steps", async (each) => {
      const costs: Cost[] = [];
      for (const lab of labs) {
        const prepared = await lab.settled(each.prepare?.(lab));
        costs.push(await lab.costOf(() => each.run(lab, prepared)));
      }
      const [small, large] = costs;
      expect(small.total).toBeGreaterThan(0);
      expect(large.total).toBeLessThan(13 * small.total);
      expect(large.step).toBeLessThanOrEqual(each.maxStep);
    });
  });
});

describe("on LMDB", () => {
  async function start(): Promise<Lab> {
    const lab = new Lab("LMDB", 0);
    onTestFinished(() => lab.stop());
    await lab.addStore();
    return lab;
  }

  it("a range and a watch stop reading large values at about the size of a result", async () => {
    const lab = await start();
    const { kv, machine } = lab;
    for (let at = 0; at < 20; at++) run(machine, put(`item/${at}`, "v".repeat(1_000_000)));
    run(machine, put("last", ""));
    const { step } = await lab.costOf(async () => {
      for (const revision of [0, machine.revision]) {
        await expect(kv.range(ITEMS, { revision })).rejects.toThrow("result-too-large");
      }
      await take(kv.watch("last", { startRevision: 2 }), 1);
    });
    expect(step).toBeLessThan(15);
  });

  it("a page of a scan can end with a key of the maximum size", async () => {
    const lab = await start();
    const { kv, machine } = lab;
    for (let at = 0; at < 210; at++) run(machine, put(`item/${at}`.padEnd(980, "\0"), ""));
    const { revision } = machine;
    await lab.settled(expectKeys(scan(kv, ITEMS, { revision, pageKeys: 100 }), 210));
  });
});
