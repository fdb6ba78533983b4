import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createKvClient, KvStateMachine, put, serveKv, withPrefix } from "@quorate/kv";
import { LmdbEngine } from "@quorate/kv/lmdb";
import { LocalLog } from "@quorate/replication";
import { seededRandom } from "@quorate/runtime";
import { VirtualClock } from "@quorate/runtime/testing";
import { createMemoryNetwork } from "@quorate/transport";
import { describe, expect, it, onTestFinished } from "vitest";
import { createShardAdmin, createShardedKv } from "../src/index.ts";

function openMachine(kind) {
  if (kind === "memory") return new KvStateMachine();
  const directory = mkdtempSync(join(tmpdir(), "shard-costs-"));
  const engine = LmdbEngine.open(directory);
  onTestFinished(() => engine.close().then(() => rmSync(directory, { recursive: true })));
  return new KvStateMachine({}, { engine });
}

/** Adds the rows that the engine returns or counts to `cost`. */
function meter({ reads }, cost) {
  for (const method of ["range", "rangeDown", "rangeAt", "changes", "count"]) {
    const read = reads[method].bind(reads);
    reads[method] = (...args) => {
      const result = read(...args);
      cost.total += result.length ?? result;
      cost.page = Math.max(cost.page, result.length ?? 0);
      return result;
    };
  }
}

/** Two groups, of which the first has the keys. */
async function sharded(kind, size, keyBytes = 0) {
  const clock = new VirtualClock();
  const cost = { total: 0, page: 0 };
  const groups = {};
  for (const name of ["g1", "g2"]) {
    const machine = openMachine(kind);
    meter(machine, cost);
    const network = createMemoryNetwork({ latencyMs: { min: 1, max: 1 } }, { clock });
    const [node, transport] = [network.transport("node"), network.transport("client")];
    await Promise.all([node.start(), transport.start()]);
    serveKv(new LocalLog(machine, { nodeId: "node" }, { clock }), node, {}, { clock });
    const random = seededRandom(name);
    groups[name] = createKvClient({ nodes: ["node"] }, { transport, clock, random });
  }
  const keyAt = (at) => `item/${1e6 + at}`.padEnd(keyBytes, "\0");
  for (let from = 0; from < size; from += 100) {
    const success = Array.from({ length: 100 }, (_, at) => put(keyAt(from + at), "v"));
    await clock.until(groups.g1.transaction({ compares: [], success, failure: [] }));
  }
  const admin = createShardAdmin({ groups }, { clock });
  await clock.until(admin.initialize("g1"));
  await clock.until(admin.split("item/"));
  return { clock, cost, groups, admin, size, db: createShardedKv({ groups }, { clock }) };
}

const OPERATIONS = {
  async scan({ db, size }) {
    let keys = 0;
    for await (const _ of db.scan(withPrefix("item/"))) keys++;
    expect(keys).toBe(size);
  },
  async split({ groups: { g1 }, clock, size }) {
    const admin = createShardAdmin({ groups: { g1 } }, { clock });
    await admin.balance({ maxKeys: size / 2 });
    expect((await admin.ranges()).map(({ keys }) => keys)).toEqual([1, size / 2, size / 2]);
  },
  async move({ admin, groups, size }) {
    expect(await admin.move("item/", { to: "g2" })).toMatchObject({ keys: size / 2 });
    const { count } = await groups.g1.range(withPrefix("item/"), { countOnly: true });
    expect(count).toBe(size / 2);
  },
};

/** Measures an operation while another key is being written. */
async function costOf(operation, stores) {
  const { clock, cost, groups } = stores;
  Object.assign(cost, { total: 0, page: 0 });
  const done = new AbortController();
  const write = async () => {
    while (!done.signal.aborted) await groups.g1.put("another", "");
  };
  await clock.until(Promise.all([operation(stores).finally(() => done.abort()), write()]));
  return cost;
}

describe.each(["memory", "LMDB"])("on the %s engine", (kind) => {
  it("a scan, a split and a move read in proportion to the keys, in bounded pages", async () => {
    const [few, many] = [await sharded(kind, 1_000), await sharded(kind, 10_000)];
    for (const [name, operation] of Object.entries(OPERATIONS)) {
      const [small, large] = [await costOf(operation, few), await costOf(operation, many)];
      expect(large.total, name).toBeLessThan(13 * small.total);
      expect(large.page, name).toBeLessThanOrEqual(1_100);
    }
  });

  it("a page of a move can end with a key of LMDB's maximum size", async () => {
    const { clock, admin, groups } = await sharded(kind, 300, 980);
    expect(await clock.until(admin.move("item/", { to: "g2" }))).toMatchObject({ keys: 300 });
    expect((await clock.until(groups.g1.range(withPrefix("item/")))).count).toBe(0);
  });
});
