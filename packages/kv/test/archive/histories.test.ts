import { encryptedObjects } from "@quorate/encryption";
import { LocalLog } from "@quorate/replication";
import { VirtualClock } from "@quorate/runtime/testing";
import { createMemoryNetwork } from "@quorate/transport";
import { afterEach, beforeEach, describe, expect, it, onTestFinished, vi } from "vitest";
import { Archive, type BackupSource, type PointInTime } from "../../src/archive/index.ts";
import { createKvClient, KvError, KvStateMachine, serveKv } from "../../src/index.ts";
import { startLocalKv } from "../../src/local/index.ts";
import { put, run } from "../machine.ts";
import { MemoryObjects } from "./memory-objects.ts";

const DAY_MS = 86_400_000;

let objects: MemoryObjects;
let clock: VirtualClock;
let archive: Archive;
let warnings: string[];

beforeEach(() => {
  objects = new MemoryObjects();
  clock = new VirtualClock();
  archive = new Archive({ objects }, { clock });
  warnings = [];
  vi.spyOn(process, "emitWarning").mockImplementation((message) => {
    warnings.push(String(message));
  });
});
afterEach(() => void vi.restoreAllMocks());

/** Writes each value to the key `k`, one revision each. */
function write(store: KvStateMachine, ...values: string[]): KvStateMachine {
  for (const value of values) run(store, put("k", value));
  return store;
}

function storeWith(...values: string[]): KvStateMachine {
  return write(new KvStateMachine(), ...values);
}

/** Gives a store an ID, which a served store has from its log. */
function identified(store: KvStateMachine, storeId = "shop"): KvStateMachine {
  run(store, { kind: "advance-revision", revision: 0, storeId });
  return store;
}

/** A store whose last write does not depend on `price`. */
function shop(price: string): KvStateMachine {
  const store = storeWith(price);
  run(store, put("status", "loaded"));
  return store;
}

async function valueAt(moment: PointInTime = {}): Promise<string | undefined> {
  const copy = new KvStateMachine();
  await archive.restore(copy, moment);
  return copy.reads.get("k")?.value;
}

/** Renames all parts to the format without a history and a state hash. */
function useLegacyNames(): void {
  const entries = [...objects.contents];
  objects.contents.clear();
  for (const [name, bytes] of entries) {
    objects.contents.set(name.replace(/_[\da-f]{16}_[\da-f]{16}(_shop)?\.kv$/, ".kv"), bytes);
  }
}

describe("histories", () => {
  it("a part that 0.3.0 repeats, because it does not see those with a store ID, is no fault", async () => {
    const store = identified(storeWith("1"));
    await archive.create(store);
    const { part } = await archive.create(write(store, "2"));
    const later = part!.name.replace("T00", "T01");
    objects.contents.set(later.replace("_shop", ""), objects.contents.get(part!.name)!);
    expect(await archive.parts()).toHaveLength(3);
    expect(await archive.verify()).toEqual([]);
    await archive.create(write(store, "3"));
    expect(await valueAt()).toBe("3");
    objects.contents.set(later, objects.contents.get(part!.name)!);
    expect(await archive.verify()).toMatchObject([{ part: { name: later } }]);
  });

  it.each(["incremental", "differential", "full"] as const)(
    "another store with the same last write is refused, or starts a new history (%s)",
    async (kind) => {
      const first = await archive.create(shop("100"));
      const second = shop("950");
      run(second, put("order"));
      await expect(archive.create(second, { kind })).rejects.toThrow(/newHistory: true/);
      const { part } = await archive.create(second, { kind, newHistory: true });
      expect(part).toMatchObject({ fromRevision: 0 });
      expect(part!.history).not.toBe(first.part!.history);
      expect(await valueAt()).toBe("950");
    },
  );

  it("an empty store does not displace the backups", async () => {
    await archive.create(storeWith("a"));
    await expect(archive.create(new KvStateMachine())).rejects.toThrow(/Restore the store first/);
    expect(await valueAt()).toBe("a");
  });

  it("a store that has restored the backup of an empty one does not displace the backups", async () => {
    await archive.create(identified(storeWith("a")));
    await using store = await startLocalKv();
    const kv = await store.client();
    await kv.importFrom([await kv.exportFrom(0)]);
    await expect(archive.create(kv)).rejects.toThrow(/Restore the store first/);
    expect(await valueAt()).toBe("a");
  });

  it.each([1, 2, 3, 4])(
    "a survivor that lacks the last %i parts and has compacted the full one is backed up",
    async (lost) => {
      const [store, survivor] = [0, 1].map(() =>
        identified(new KvStateMachine({ keepRevisions: 3 })),
      );
      for (let round = 0; round < 20; round++) {
        await archive.create(write(store, `${round}`));
        if (round < 20 - lost) write(survivor, `${round}`);
      }
      await archive.create(write(survivor, "recovered"));
      expect(await valueAt()).toBe("recovered");
    },
  );

  it("a store that repeats only the writes before the last full part is refused", async () => {
    const store = storeWith("seed");
    await archive.create(store);
    await archive.create(write(store, "order"), { kind: "full" });
    await using writer = archive.writer(storeWith("seed"));
    await expect(writer.add()).rejects.toThrow(/Restore the store first/);
    const { listings } = objects;
    await expect(writer.add()).rejects.toThrow(/Restore the store first/);
    expect(objects.listings).toBe(listings);
  });

  it("each restored store continues above every revision in the archive, and is backed up", async () => {
    await archive.create(storeWith("a", "b"));
    const { history } = await archive.locate();
    let highest = 3;
    for (const value of ["c", "d"]) {
      await using store = await startLocalKv();
      const kv = await store.client();
      await archive.restore(kv, { history, revision: 2 });
      const { revision } = (await kv.put("k", value)).result;
      expect(revision).toBeGreaterThan(highest);
      highest = revision;
      await archive.create(kv);
      expect(await valueAt()).toBe(value);
    }
  });

  it("clients receive the hashes that distinguish two stores", async () => {
    for (const [price, fullSince] of [
      ["100", "first"],
      ["950", "another-store"],
    ] as const) {
      await using store = await startLocalKv();
      const kv = await store.client();
      await kv.put("k", price);
      await kv.put("status", "loaded");
      expect(await archive.create(kv, { newHistory: true })).toMatchObject({ fullSince });
    }
  });

  it("a node and a client that export without hashes are refused by name", async () => {
    const network = createMemoryNetwork();
    await using node = network.transport("node");
    await using transport = network.transport("client");
    await Promise.all([node.start(), transport.start()]);
    const onStream = node.onStream.bind(node);
    vi.spyOn(node, "onStream").mockImplementation((protocol, handler) =>
      /export\d$/.test(protocol) ? () => {} : onStream(protocol, handler),
    );
    const log = new LocalLog(storeWith("a"), { nodeId: "node" });
    const server = serveKv(log, node);
    onTestFinished(() => server.stop());
    await using kv = createKvClient({ nodes: ["node"], timeoutMs: 20 }, { transport });
    await expect(archive.create(kv)).rejects.toThrow('node "node" runs Quorate 0.2.0');
    const read = async () => {
      for await (const _ of await transport.openStream("node", "quorate/kv/export"));
    };
    await expect(read()).rejects.toThrow('client "client" runs Quorate 0.2.0');
  });

  it("an archive without history IDs is continued only by its own store", async () => {
    const store = shop("100");
    await archive.create(store);
    useLegacyNames();
    expect(await archive.create(write(store, "101"))).toMatchObject({ part: { fromRevision: 4 } });
    useLegacyNames();
    const impostor = storeWith("100");
    run(impostor, put("status", "other"));
    write(impostor, "101", "102");
    expect(await archive.create(impostor, { newHistory: true })).toMatchObject({
      fullSince: "another-store",
    });
    expect(await archive.verify()).toEqual([]);
  });

  it("a store that sends no hashes continues its chain", async () => {
    const store = storeWith("a");
    const old: BackupSource = {
      exportFrom: (revision) => {
        const { stateHashes: _, ...part } = store.exportFrom(revision);
        return part;
      },
    };
    await archive.create(store);
    for (const source of [old, old, store]) {
      write(store, "b");
      expect(await archive.create(source)).toMatchObject({ fullSince: undefined });
    }
    expect((await archive.locate()).parts).toHaveLength(4);
  });

  it.each([false, true])(
    "after a restore, the newest backup's revision is of the new history (legacy names: %s)",
    async (isLegacy) => {
      const store = identified(storeWith("a"));
      await archive.create(store);
      await archive.create(write(store, "b", "c", "d"));
      const restored = new KvStateMachine();
      await archive.restore(restored, { revision: 2 });
      await archive.create(write(restored, "new"));
      if (isLegacy) useLegacyNames();
      expect(await valueAt({ revision: 3 })).toBe("new");
      expect(await valueAt({ revision: 5 })).toBe("d");
    },
  );

  it("names the choices if a revision is in several histories", async () => {
    const ids: string[] = [];
    for (const store of [storeWith("a", "a", "a"), storeWith("b", "b", "b"), storeWith("c")]) {
      ids.push((await archive.create(store, { newHistory: true })).part!.history);
    }
    const error = await valueAt({ revision: 3 }).catch((thrown: unknown) => thrown);
    expect(error).toMatchObject({
      code: "invalid-option",
      message: expect.stringMatching(`${ids[0]}.*${ids[1]}`) as string,
    });
    expect(await valueAt({ history: ids[0], revision: 3 })).toBe("a");
    expect(await valueAt({ history: ids[1] })).toBe("b");
    await archive.create(storeWith("d", "d", "d"), { newHistory: true });
    expect(await valueAt({ revision: 4 })).toBe("d");
    expect(warnings).toEqual([]);
  });

  it("a time is ambiguous while two stores write to one archive", async () => {
    const original = storeWith("a");
    const writer = archive.writer(original);
    const { position } = await writer.add();
    const { part } = await archive.create(storeWith("other"), { newHistory: true });
    write(original, "b");
    await clock.advance(1_000);
    await writer.add();
    const timeMs = part!.madeAtMs;
    await expect(valueAt({ timeMs })).rejects.toThrow(/several histories/);
    expect(await valueAt({ timeMs, history: position.history })).toBe("a");
  });

  it("a revision jump starts a new history, and both stay restorable", async () => {
    const store = storeWith("a", "b");
    await archive.create(store);
    run(store, { kind: "advance-revision", revision: 2 ** 40 });
    expect(await archive.create(store)).toMatchObject({ fullSince: "forgotten" });
    expect(await archive.create(store)).toMatchObject({ part: undefined });
    expect(await archive.create(write(store, "c"))).toMatchObject({ fullSince: undefined });
    await archive.consolidate();
    expect(await archive.verify()).toEqual([]);
    expect(await valueAt({ revision: 2 })).toBe("a");
    expect(await valueAt({ revision: 2 ** 40 })).toBe("b");
    expect(await valueAt()).toBe("c");
    await expect(valueAt({ revision: 99 })).rejects.toMatchObject({ code: "compacted" });
  });

  it("a backup during a restore is not continued without the keys loaded later", async () => {
    const store = new KvStateMachine();
    const load = (key: string): void => {
      const entry = { key: Buffer.from(key), value: Buffer.from("v"), lease: 0 };
      const kvs = [{ ...entry, createRevision: 2, modRevision: 2, version: 1 }];
      run(store, { kind: "load", revision: 9, leases: [], kvs });
    };
    load("first");
    await archive.create(store);
    load("k");
    expect(await archive.create(store)).toMatchObject({ fullSince: "forgotten" });
    expect(await valueAt()).toBe("v");
  });
});

describe("a writer", () => {
  it("lists the archive once, and reports its position also without a new part", async () => {
    const store = storeWith("a");
    await using writer = archive.writer(store);
    const { position } = await writer.add();
    expect(await writer.add()).toEqual({ part: undefined, fullSince: undefined, position });
    write(store, "b", "c");
    expect((await writer.add()).position).toEqual({ ...position, revision: 4 });
    expect(objects.listings).toBe(1);
    const copy = new KvStateMachine();
    const report = await archive.restoreWithReport(copy, { ...position, revision: 3 });
    expect(report).toMatchObject({ ...position, revision: 3, parts: await archive.parts() });
    expect(copy.reads.get("k")?.value).toBe("b");
  });

  it("consolidates every hour, and `stop` waits for that", async () => {
    const store = storeWith("a");
    const writer = archive.writer(store);
    await writer.add();
    write(store, "b");
    await clock.advance(3_601_000);
    await writer.add();
    await writer.stop();
    expect((await archive.locate()).parts).toMatchObject([{ fromRevision: 0, revision: 3 }]);
    await expect(writer.add()).rejects.toMatchObject({ code: "stopped" });
  });

  it("does not add plaintext to an encrypted archive, even as a full backup", async () => {
    const keys = {
      wrap: async (key: Uint8Array) => ({ keyId: "test", wrapped: key }),
      unwrap: async ({ wrapped }: { readonly wrapped: Uint8Array }) => wrapped,
    };
    const store = storeWith("a");
    await new Archive({ objects: encryptedObjects(objects, { keys }) }).create(store);
    write(store, "b");
    await expect(archive.create(store)).rejects.toThrow(/is encrypted, but no keys were given/);
    await expect(valueAt()).rejects.toThrow(/the part is encrypted/);
    expect(objects.contents.size).toBe(1);
    await expect(archive.create(store, { kind: "full" })).rejects.toThrow(/another location/);
    expect(objects.contents.size).toBe(1);
  });
});

describe("corrupt and missing parts", () => {
  /** Returns the names of a full part, two incremental parts and their consolidation. */
  async function consolidated(): Promise<string[]> {
    const store = new KvStateMachine();
    const parts = [];
    for (const value of "abc") parts.push((await archive.create(write(store, value, value))).part);
    return [...parts, await archive.consolidate()].map((part) => part!.name);
  }

  it("a restore uses another chain, and otherwise names the corrupt object", async () => {
    const [, second = "", , full = ""] = await consolidated();
    objects.corrupt(full);
    const report = await archive.restoreWithReport(new KvStateMachine(), {});
    expect(report).toMatchObject({ revision: 7, skipped: [{ part: { name: full } }] });
    expect(warnings).toEqual([expect.stringContaining(full)]);
    objects.corrupt(second);
    await expect(valueAt()).rejects.toMatchObject({
      code: "corrupt",
      message: expect.stringContaining(second) as string,
    });
  });

  it("prune retains the chain that a corrupt full part would replace", async () => {
    const [, , , full = ""] = await consolidated();
    const store = new KvStateMachine();
    await archive.restore(store, { revision: 6 });
    await archive.create(write(store, "c", "d"));
    await clock.advance(DAY_MS);
    objects.corrupt(full);
    expect(await archive.prune({ days: 0 })).toEqual([]);
    expect(await valueAt()).toBe("d");
    objects.corrupt(full);
    expect(await archive.prune({ days: 0 })).toHaveLength(3);
    expect(await valueAt()).toBe("d");
  });

  it.each<[string, () => AsyncGenerator<Uint8Array>]>([
    [
      "encrypted",
      async function* () {
        yield Buffer.from("quorate-encrypted-object, and so on");
      },
    ],
    [
      "unreadable",
      () => {
        throw new KvError("refused", "access is denied");
      },
    ],
  ])("prune trusts a replacement that is %s only with verify: false", async (_, get) => {
    await consolidated();
    await clock.advance(DAY_MS);
    const before = await archive.parts();
    vi.spyOn(objects, "get").mockImplementation(get);
    await expect(archive.prune({ days: 0 })).rejects.toThrow("or set verify: false");
    expect(await archive.parts()).toEqual(before);
    expect(await archive.prune({ days: 0, verify: false })).not.toEqual([]);
  });

  it("prune retains positions, and verify reports those that are not restorable", async () => {
    const [, second = ""] = await consolidated();
    const position = { history: (await archive.locate()).history, revision: 4 };
    const positions = [position];
    await archive.create(storeWith("other"), { newHistory: true });
    await clock.advance(DAY_MS);
    expect(await archive.prune({ days: 0, positions })).toHaveLength(2);
    expect(await valueAt(position)).toBe("b");
    expect(await archive.verify({ positions })).toEqual([]);
    await objects.remove(second);
    expect(await archive.verify({ positions })).toMatchObject([{ position }]);
    expect(await archive.prune({ days: 0, positions })).toEqual([]);
  });

  it("verify fails if there is nothing to restore", async () => {
    await expect(archive.verify()).rejects.toMatchObject({ code: "not-found" });
  });

  it("rejects NaN, invalid positions and a store name that could not be listed", async () => {
    await consolidated();
    expect(() => new Archive({ objects, store: "orders:eu" })).toThrow(/store must be/);
    for (const call of [
      () => archive.prune({ days: 1, daily: NaN }),
      () => archive.prune({ days: 0, positions: [{ revision: 2 } as never] }),
      () => archive.prune({ days: 0, position: [] } as never),
      () => valueAt({ timeMs: NaN }),
      () => valueAt({ history: "latest" }),
      () => valueAt({ histroy: "0000000000000000" } as never),
    ]) {
      await expect(call()).rejects.toMatchObject({ code: "invalid-option" });
    }
  });
});
