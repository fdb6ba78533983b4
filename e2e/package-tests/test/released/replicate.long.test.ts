import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import * as paxos from "@quorate/paxos";
import * as raft from "@quorate/raft";
import { systemClock } from "@quorate/runtime";
import { createMemoryNetwork } from "@quorate/transport";
import { describe, expect, it } from "vitest";
import { releases, storedData } from "./releases.ts";

const VALUE = [1.5, 2n, "é😀", null, true, new Date(3), new Set(["a"]), Buffer.from("b"), { c: 4 }];

describe.each(releases("replicate"))("a replicated state written by $release", (recording) => {
  it.each([
    ["raft", raft],
    ["paxos", paxos],
  ])("%s: has every value, also those in its log", async (name, { replicate }) => {
    await using node = await replicate({
      directory: join(await storedData(recording), name),
      state: { values: new Map(), ids: [] },
      actions: {
        put(state, key, value) {
          state.values.set(key, value);
          state.ids.push(this.randomUUID());
        },
      },
    });
    await node.actions.put("new", VALUE);
    const keys = ["in the snapshot", "in the log", "new"];
    expect(await node.read((state) => [...state.values])).toEqual(keys.map((key) => [key, VALUE]));
  });
});

describe.each(releases("replicate-backup"))("a backup written on Raft by $release", (recording) => {
  it("restores on Paxos, but not into the node that has already restored it", async () => {
    const stored = await storedData(recording);
    const path = join(stored, "state.backup");
    const empty = { state: {}, actions: {} };
    await using fresh = await paxos.replicate({ ...empty, directory: join(stored, "fresh") });
    await fresh.restore(path);
    await using used = await raft.replicate({ ...empty, directory: join(stored, "restored") });
    await expect(used.restore(path)).rejects.toMatchObject({ code: "not-empty" });
    for (const node of [fresh, used]) {
      expect(await node.read((state) => state)).toEqual({ value: VALUE });
    }
  });
});

describe.each(releases("backup-marks"))(
  "a location that two clusters of $release shared",
  (recording) => {
    const start = async (location: string) => {
      const stored = await storedData(recording);
      const backups = { to: join(stored, location) };
      return raft.replicate({
        state: { orders: [] },
        actions: {},
        backups,
        directory: join(stored, "new"),
      });
    };

    it("restores the original, and still reports the copy", async () => {
      await using node = await start("copied");
      expect(await node.read((state) => state.orders)).toEqual(["first", "second"]);
      await expect.poll(() => node.explain().join()).toContain("is a copy of");
    });

    it("restores neither of two rivals", async () => {
      await using node = await start("rivals");
      await expect.poll(() => node.explain().join()).toContain("ran at the same time");
    });
  },
);

describe.each(releases("stopped-replicate"))("nodes that $release stopped", (recording) => {
  it("need the action of the call that none has applied, and can then be migrated", async () => {
    const stored = await storedData(recording);
    const network = createMemoryNetwork();
    const peers = ["a:1", "b:1", "c:1"];
    const last = await readFile(join(stored, "last.txt"), "utf8");
    const others = peers.filter((peer) => peer !== last);
    const code = {
      version: 2,
      state: { ids: new Set() },
      actions: {},
      migrate: ({ ids }) => ({ ids: new Set(ids) }),
    };
    const old = { state: { ids: [] }, actions: { add: (state, id) => state.ids.push(id) } };
    const start = (listen: string, definition = code) =>
      raft.replicate(
        { ...definition, directory: join(stored, listen[0]), listen, peers },
        { createTransport: (address) => network.transport(address) },
      );
    // Of these two, only the node with the last call can be elected.
    await using first = await start(last);
    await using second = await start(others[0]);
    await new Promise((resolve) => first.onLeader((leader) => leader && resolve(leader)));
    await using third = await start(others[1], old);
    await expect.poll(() => third.status().version, { timeout: 60_000 }).toBe(2);
    for (const node of [first, second]) {
      expect(await node.read((state) => [...state.ids])).toEqual([1, 2, 3]);
    }
  });
});

describe.each(releases("replicate-timers"))("the timers that $release stored", (recording) => {
  it.each([
    ["node", ["ran", "restored", "logged"]],
    ["backup", ["restored"]],
  ])("%s: each runs once, with its arguments", async (source, names) => {
    const stored = await storedData(recording);
    const { definition } = await import(pathToFileURL(join(recording.folder, "program.mjs")).href);
    const clock = { ...systemClock, wallTime: () => Date.UTC(2201, 0) };
    await using node = await raft.replicate(
      { ...definition, directory: join(stored, source) },
      { clock },
    );
    if (source === "backup") await node.restore(join(stored, "state.backup"));
    await node.ready();
    await expect.poll(() => node.metrics().timers, { timeout: 60_000 }).toBe(0);
    const rung = await node.read((state) => state.rung);
    expect(new Set(rung)).toEqual(new Set(names.map((name) => ({ name, values: new Set([1n]) }))));
  });
});

describe.each(releases("replicate-keys"))("the idempotency keys of $release", (recording) => {
  it.each([
    ["node", ["restored", "in the snapshot", "in the log"]],
    ["backup", ["restored"]],
  ])("%s: each repeat gets its first result", async (source, keys) => {
    const stored = await storedData(recording);
    await using node = await raft.replicate({
      directory: join(stored, source),
      state: { calls: 0, rung: 0 },
      actions: { add: () => "a second run" },
    });
    if (source === "backup") await node.restore(join(stored, "state.backup"));
    for (const [at, key] of keys.entries()) {
      const order = { key, items: new Set([1n]) };
      const result = await raft.withIdempotencyKey(node, key).actions.add(order);
      expect(result).toEqual({ order, call: at + 1 });
    }
  });
});

describe.each(releases("declared-shape"))("the shape that $release recorded", (recording) => {
  it.each([
    ["node", { tips: 5, coupons: 1 }],
    ["backup", { sold: 0, tips: 1, coupons: 1 }],
  ])("%s: a new nested property is added, and a deleted one is not", async (source, totals) => {
    const stored = await storedData(recording);
    await using node = await raft.replicate({
      directory: join(stored, source),
      state: { totals: { sold: 1, refunds: 1, tips: 1, coupons: 1 } },
      actions: {},
    });
    if (source === "backup") await node.restore(join(stored, "state.backup"));
    expect(await node.read((state) => state)).toEqual({ totals });
    expect(await node.timers.list({ failed: true })).toMatchObject([{ name: "failed" }]);
  });
});

describe.each(releases("failed-timers"))("the failed timers that $release stored", (recording) => {
  it.each([
    ["node", ["kept"], ["rerun", "kept"]],
    ["backup", ["kept", "rerun", "discarded"], ["kept"]],
  ])("%s: each has its error, and can be rerun", async (source, names, rung) => {
    const stored = await storedData(recording);
    await using node = await raft.replicate({
      directory: join(stored, source),
      version: 2,
      state: { rung: [] },
      actions: { ring: (state, name) => state.rung.push(name) },
    });
    if (source === "backup") await node.restore(join(stored, "state.backup"));
    const failure = { error: "RangeError: planned" };
    expect(await node.timers.list({ failed: true })).toMatchObject(
      names.map((name) => ({ name, failure })),
    );
    await node.timers.rerun("kept");
    await expect.poll(() => node.metrics().timers, { timeout: 60_000 }).toBe(0);
    expect(await node.read((state) => state.rung)).toEqual(rung);
  });
});

describe.each(releases("unused-replicate"))("a snapshot of $release", (recording) => {
  it("still accepts a restore if only timers have run", async () => {
    const stored = await storedData(recording);
    await using node = await raft.replicate({
      directory: join(stored, "node"),
      state: { rung: [] },
      actions: { ring: (state, name) => state.rung.push(name) },
    });
    expect(await node.read((state) => state.rung)).toEqual(["timer"]);
    await node.restore(join(stored, "state.backup"));
    expect(await node.read((state) => state.rung)).toEqual(["backup"]);
  });
});

describe.each(releases("restarted-replicate"))("a log of $release", (recording) => {
  it("is replayed past the notice of a restart", async () => {
    const stored = await storedData(recording);
    const network = createMemoryNetwork();
    const peers = ["a:1", "b:1"];
    const code = { state: { ids: [] }, actions: { add: (state, id) => state.ids.push(id) } };
    const start = (listen: string) =>
      raft.replicate(
        { ...code, directory: join(stored, listen[0]), listen, peers },
        { createTransport: (address) => network.transport(address) },
      );
    await using first = await start("a:1");
    await using second = await start("b:1");
    await first.actions.add(3);
    expect(await second.read((state) => state.ids)).toEqual([1, 2, 3]);
  });
});

describe.each(releases("replicate-history"))("a history that $release wrote", (recording) => {
  it.each(["node", "new"])("is read and restored from the directory %s", async (name) => {
    const { options } = await import(join(recording.folder, "program.mjs"));
    const stored = await storedData(recording);
    await using node = await raft.replicate(options(stored, name));
    expect(await node.read(({ stock }) => stock)).toEqual({ tea: 1, rice: 2, milk: 0, salt: 3 });
    const changes = [];
    const after = await readFile(join(stored, "position"), "utf8");
    for await (const change of node.changes({ after })) if (changes.push(change) === 7) break;
    expect(changes).toMatchObject([
      { action: "addLater" },
      { args: ["rice", 2], timer: "rice", events: [{ topic: "added", event: "rice" }] },
      { kind: "migrated", version: 2 },
      { args: ["tea", 1_000] },
      { kind: "restored", path: ["stock", "tea"] },
      { kind: "restored", path: [] },
      { args: ["salt", 3] },
    ]);
  });
});
