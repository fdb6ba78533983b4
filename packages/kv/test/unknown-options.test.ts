import { createMemoryNetwork } from "@quorate/transport";
import { afterAll, expect, it } from "vitest";
import { Archive, directoryObjects, objectsAt, s3Objects } from "../src/archive/index.ts";
import {
  ALL_KEYS,
  connectKv,
  consistentCut,
  createKvClient,
  KvStateMachine,
  put,
  range,
  remove,
  scan,
  serveKv,
  startKvNode,
  utf8,
  withPrefix,
} from "../src/index.ts";
import { startLocalKv } from "../src/local/index.ts";
import { kvInput, kvSplits } from "../src/mapreduce/index.ts";
import { kvSink, kvSource, KvTables } from "../src/stream/index.ts";
import { LocalLog } from "@quorate/replication";
import { MemoryFileSystem } from "@quorate/runtime/testing";

const TYPO = { typo: true };
const EMPTY = { compares: [], success: [], failure: [] };
const S3 = { bucket: "backups", region: "local", endpoint: "http://127.0.0.1:1" };
const local = await startLocalKv();
const kv = await local.client();
const lease = await kv.grantLease({ ttlSeconds: 60 });
const cache = await kv.cache("cached/");
const transport = createMemoryNetwork().transport("node");
const log = new LocalLog(new KvStateMachine(), { nodeId: "node" });
const objects = directoryObjects("/backups", { fileSystem: new MemoryFileSystem() });
const archive = new Archive({ objects });
await archive.create(kv);
const tables = new KvTables({ prefix: "t/", windows: [], retentionMs: 1 });
afterAll(async () => {
  log.stop();
  await local.stop();
});

it("put does not overwrite a key when it is given ifNotExists", async () => {
  await kv.put("k", "first");
  await expect(kv.put("k", "second", { ifNotExists: true })).rejects.toThrow('"ifNotExists"');
  expect(await kv.getString("k")).toBe("first");
});

it("KvStateMachine throws for an engine in its first argument", () => {
  const engine = { batch() {}, write() {}, view() {} };
  expect(() => new KvStateMachine({ engine })).toThrow("pass it in the second argument");
  expect(() => new KvStateMachine(engine)).toThrow("(options, { engine })");
  expect(() => new KvStateMachine({}, engine)).toThrow("(options, { engine })");
});

it("an import with keepHistory: false drops the history", async () => {
  for (const value of ["a", "b", "c"]) await kv.put("k", value);
  const copy = new KvStateMachine();
  await copy.importFrom([local.machine.exportFrom(0)], { keepHistory: false });
  expect(copy.compactRevision).toBe(local.machine.revision);
});

it("a builder's result, an entry and a watch request work as a range", async () => {
  const first = await kv.put("r/1", "v");
  await kv.put("r/2", "v");
  expect((await kv.range(range(withPrefix("r/"), { limit: 1 }))).kvs).toHaveLength(1);
  expect((await kv.delete(await kv.get("r/1"))).result.deleted).toBe(1);
  expect((await kv.delete(remove("r/2", { prevKv: true }))).result.prevKvs).toHaveLength(1);
  const startRevision = first.result.revision;
  await using watch = kv.watch({ ...withPrefix("r/"), startRevision, noPuts: true });
  expect((await watch.next()).value.events[0].kv.modRevision).toBe(startRevision + 2);
  expect((await kv.transaction({ kind: "transaction", ...EMPTY })).kind).toBe("committed");
});

it.each([
  [{ limit: 1 }, "0"],
  [{ limit: 3, pageKeys: 2 }, "012"],
  [{ limit: 3, pageKeys: 0 }, "012"],
  [{ limit: 9, pageKeys: 2 }, "01234"],
  [{ limit: 0, pageKeys: 2 }, "01234"],
  [{ limit: 2, sort: { order: "descending" } }, "43"],
])("scan with %j yields the keys %s", async (options, expected) => {
  for (const at of [0, 1, 2, 3, 4]) await kv.put(`s/${at}`, "");
  let keys = "";
  for await (const { key } of scan(kv, withPrefix("s/"), options)) keys += utf8(key).at(-1);
  expect(keys).toBe(expected);
});

it("scan throws for options that cannot have their effect", async () => {
  await expect(scan(kv, ALL_KEYS, { countOnly: true }).next()).rejects.toThrow('"countOnly"');
  await expect(scan(kv, { ...ALL_KEYS, limit: 1 }).next()).rejects.toThrow('"limit"');
});

it("connectKv names the element that is not an address", async () => {
  await expect(connectKv({ nodes: [23_301] })).rejects.toThrow(/nodes\[0] must be .*, not 23301/);
});

it.each([
  ["kv.delete's range", () => kv.delete({ key: "k", ...TYPO })],
  ["kv.range's range", () => kv.range({ ...ALL_KEYS, ...TYPO })],
  ["kv.watch's range", () => kv.watch({ ...ALL_KEYS, ...TYPO })],
  ["scan's range", () => scan(kv, { ...ALL_KEYS, ...TYPO }).next()],
  ["a transaction", () => kv.transaction({ ...EMPTY, ...TYPO })],
  ["a read-only transaction", () => kv.read({ ...EMPTY, ...TYPO })],
  [
    "a nested transaction",
    () => kv.read({ ...EMPTY, success: [{ kind: "transaction", ...EMPTY, ...TYPO }] }),
  ],
  ["startKvNode", () => startKvNode(TYPO)],
  ["connectKv", () => connectKv(TYPO)],
  ["createKvClient", () => createKvClient(TYPO, { transport })],
  [
    "createKvClient's dependencies",
    () => createKvClient({ nodes: ["node"] }, { transport, ...TYPO }),
  ],
  ["serveKv", () => serveKv(log, transport, TYPO)],
  ["serveKv's dependencies", () => serveKv(log, transport, {}, TYPO)],
  ["new KvStateMachine", () => new KvStateMachine(TYPO)],
  ["KvStateMachine.importFrom", () => new KvStateMachine().importFrom([], TYPO)],
  ["startLocalKv", () => startLocalKv(TYPO)],
  ["startLocalKv's dependencies", () => startLocalKv({}, TYPO)],
  ["local.client", () => local.client(TYPO)],
  ["consistentCut", () => consistentCut(new Map(), TYPO)],
  ["consistentCut's dependencies", () => consistentCut(new Map(), {}, TYPO)],
  ["put", () => put("k", "v", TYPO)],
  ["remove", () => remove("k", TYPO)],
  ["range", () => range("k", TYPO)],
  ["scan", () => scan(kv, ALL_KEYS, TYPO).next()],
  ["kv.put", () => kv.put("k", "v", TYPO)],
  ["kv.delete", () => kv.delete("k", TYPO)],
  ["kv.transaction", () => kv.transaction(EMPTY, TYPO)],
  ["an operation", () => kv.transaction({ ...EMPTY, success: [{ ...put("k", "v"), ...TYPO }] })],
  ["kv.get", () => kv.get("k", TYPO)],
  ["kv.getString", () => kv.getString("k", TYPO)],
  ["kv.getStrings", () => kv.getStrings("k", TYPO)],
  ["kv.range", () => kv.range(ALL_KEYS, TYPO)],
  ["sort", () => kv.range(ALL_KEYS, { sort: TYPO })],
  ["kv.read", () => kv.read(EMPTY, TYPO)],
  ["kv.watch", () => kv.watch("k", TYPO)],
  ["kv.cache", () => kv.cache("k", TYPO)],
  ["kv.grantLease", () => kv.grantLease(TYPO)],
  ["kv.revokeLease", () => kv.revokeLease(1, TYPO)],
  ["kv.timeToLive", () => kv.timeToLive(1, TYPO)],
  ["kv.leases", () => kv.leases(TYPO)],
  ["kv.compact", () => kv.compact(1, TYPO)],
  ["kv.advanceRevision", () => kv.advanceRevision(1, TYPO)],
  ["kv.exportFrom", () => kv.exportFrom(0, TYPO)],
  ["kv.importFrom", () => kv.importFrom([], TYPO)],
  ["kv.disarm", () => kv.disarm(TYPO)],
  ["lease.keepAliveOnce", () => lease.keepAliveOnce(TYPO)],
  ["lease.revoke", () => lease.revoke(TYPO)],
  ["cache.waitFor", () => cache.waitFor(1, TYPO)],
  ["cache.sync", () => cache.sync(TYPO)],
  ["new Archive", () => new Archive(TYPO)],
  ["Archive's dependencies", () => new Archive({ objects }, TYPO)],
  ["archive.create", () => archive.create(kv, TYPO)],
  ["archive.writer", () => archive.writer(kv, TYPO)],
  ["writer.add", () => archive.writer(kv).add(TYPO)],
  ["archive.follow", () => archive.follow(kv, TYPO)],
  ["archive.locate", () => archive.locate(TYPO)],
  ["archive.restore", () => archive.restore(new KvStateMachine(), TYPO)],
  ["archive.restoreWithReport", () => archive.restoreWithReport(kv, TYPO)],
  ["archive.verify", () => archive.verify(TYPO)],
  ["archive.prune", () => archive.prune(TYPO)],
  ["directoryObjects", () => directoryObjects("/backups", TYPO)],
  ["objectsAt", () => objectsAt("/backups", TYPO)],
  ["s3Objects", () => s3Objects(TYPO)],
  ["s3Objects' dependencies", () => s3Objects(S3, TYPO)],
  ["kvInput", () => kvInput(TYPO)],
  ["kvSplits", () => kvSplits(TYPO)],
  ["kvSink", () => kvSink(TYPO)],
  ["kvSource", () => kvSource(TYPO)],
  ["new KvTables", () => new KvTables(TYPO)],
  ["tables.rows", () => tables.rows(kv, "totals", TYPO)],
])("%s throws for an unknown option, and lists the valid ones", async (_, call) => {
  await expect((async () => call())()).rejects.toMatchObject({
    code: "invalid-option",
    message: expect.stringMatching(
      /unknown option "[\w.]*typo"; (valid options: |it has no options)/,
    ),
  });
});
