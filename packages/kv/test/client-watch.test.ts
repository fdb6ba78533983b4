import { afterEach, beforeEach, describe, expect, it } from "vitest";
import { MemoryFileSystem } from "@quorate/runtime/testing";
import {
  ALL_KEYS,
  encodeCommand,
  type KvClient,
  type KvWatch,
  put,
  utf8,
  withPrefix,
} from "../src/index.ts";
import { RaftCluster } from "./raft-cluster.ts";
import { takeEvents } from "./take-events.ts";

let cluster: RaftCluster;
let client: KvClient;

beforeEach(async () => {
  cluster = new RaftCluster();
  client = await cluster.start({ watchProgressMs: 1_000 });
});

afterEach(() => cluster.stop());

async function write(key: string, value: string): Promise<void> {
  expect(await cluster.settled(client.put(key, value))).toMatchObject({ kind: "committed" });
}

const taken = (watch: KvWatch, count: number) => takeEvents(cluster, watch, count);

describe("watches through the client", () => {
  it("serves a watch after an earlier one has timed out as it started", async () => {
    const first = client.watch("a", { timeoutMs: Number.MIN_VALUE });
    await expect(cluster.settled(first.next())).rejects.toMatchObject({ code: "unavailable" });
    const second = client.watch("a", { startRevision: 1 });
    await write("a", "x");
    expect(await taken(second, 1)).toHaveLength(1);
  });

  it("delivers puts and deletes, starting after the current revision", async () => {
    await write("a/1", "before");
    const watch = client.watch(withPrefix("a/"), { prevKv: true });
    expect(await cluster.settled(watch.started)).toBe(3);
    await write("a/1", "x");
    await write("b", "elsewhere");
    await cluster.settled(client.delete("a/1"));
    const { value: first } = await cluster.settled(watch.next());
    expect(first.events).toMatchObject([{ kind: "put", kv: { version: 2 } }]);
    expect(utf8(first.events[0].prevKv.value)).toBe("before");
    expect(await taken(watch, 1)).toEqual(["a/1 deleted@5"]);
    await watch.return!();
    expect(await watch.next()).toEqual({ done: true, value: undefined });
  });

  it("delivers history from `startRevision`, and applies the filters", async () => {
    for (const value of ["1", "2", "3"]) await write("k", value);
    await cluster.settled(client.delete("k"));
    const past = client.watch("k", { startRevision: 3, noDeletes: true });
    expect(await taken(past, 2)).toEqual(["k=2@3", "k=3@4"]);
    const deletes = client.watch("k", { startRevision: 2, noPuts: true });
    expect(await taken(deletes, 1)).toEqual(["k deleted@5"]);
  });

  it("resumable: no event is missed or duplicated when nodes crash under load", async () => {
    const watches = Array.from({ length: 20 }, () => client.watch(withPrefix("k")));
    await cluster.settled(Promise.all(watches.map(({ started }) => started)));
    const received = watches.map(async (watch) => {
      const revisions: number[] = [];
      for await (const { events } of watch) {
        revisions.push(...events.map(({ kv }) => kv.modRevision));
        if (revisions.at(-1)! >= 601) break;
      }
      return revisions;
    });
    let written = 0;
    const writers = Array.from({ length: 5 }, async () => {
      while (written < 600) await client.put(`k${written++ % 7}`, "v", { timeoutMs: 60_000 });
    });
    for (const [at, victim] of ["a", "b", "c", "a"].entries()) {
      await cluster.until(() => written > 120 * (at + 1));
      await cluster.crash(victim);
      await cluster.until(() => cluster.leader !== undefined && cluster.leader !== victim);
      await cluster.boot(victim);
    }
    await cluster.settled(Promise.all(writers));
    const expected = Array.from({ length: 600 }, (_, at) => at + 2);
    for (const revisions of await cluster.settled(Promise.all(received))) {
      expect(revisions).toEqual(expected);
    }
  });

  it("moves from a partitioned node to another, which delivers the remaining events", async () => {
    const watch = client.watch("k");
    await cluster.settled(watch.started);
    await write("k", "1");
    expect(await taken(watch, 1)).toEqual(["k=1@2"]);
    const serving = [...cluster.members].find(([, { watches }]) => watches.streams > 0)![0];
    cluster.cutOff(
      serving,
      ["a", "b", "c"].filter((name) => name !== serving),
    );
    await write("k", "2");
    expect(await taken(watch, 1)).toEqual(["k=2@3"]);
    expect(cluster.members.get(serving)!.machine.revision).toBe(2);
  });

  it("a lagging replica does not deliver events from before the start revision", async () => {
    for (let each = 0; each < 10; each++) await write("k", `${each}`);
    await cluster.crash("a");
    for (let each = 0; each < 10; each++) await write("k", `${each}`);
    const watch = client.watch("k", { startRevision: 15 });
    await cluster.boot("a");
    expect((await taken(watch, 7)).at(0)).toBe("k=3@15");
  });

  it("fails as `compacted`, with the revision, if its events were compacted", async () => {
    for (let each = 0; each < 10; each++) await write("k", `${each}`);
    await cluster.settled(client.compact(8));
    await cluster.clock.advance(100); // Lets every node apply the compaction.
    const watch = client.watch("k", { startRevision: 3 });
    await expect(cluster.settled(watch.next())).rejects.toMatchObject({
      code: "compacted",
      compactRevision: 8,
    });
    expect(await watch.next()).toEqual({ done: true, value: undefined });
    const again = client.watch("k", { startRevision: 8 });
    expect(await taken(again, 4)).toHaveLength(4);
  });

  it("fails as `compacted` if the store comes back empty, and a new watch works", async () => {
    const watch = client.watch("k");
    await cluster.settled(watch.started);
    for (let each = 0; each < 10; each++) await write("k", `${each}`);
    expect(await taken(watch, 10)).toHaveLength(10);
    for (const name of ["a", "b", "c"]) await cluster.crash(name);
    for (const name of ["a", "b", "c"]) await cluster.boot(name, new MemoryFileSystem());
    await write("k", "in the new store");
    const compacted = { code: "compacted", compactRevision: 1 };
    await expect(cluster.settled(watch.next())).rejects.toMatchObject(compacted);
    const again = client.watch("k", { startRevision: 1 });
    expect(await taken(again, 1)).toEqual(["k=in the new store@2"]);
  });

  it("notices a wiped cluster whose revision has already passed the old one", async () => {
    const watch = client.watch("k", { timeoutMs: Infinity });
    await cluster.settled(watch.started);
    await write("k", "old");
    await taken(watch, 1);
    for (const name of ["a", "b", "c"]) await cluster.crash(name);
    for (const name of ["a", "b", "c"]) await cluster.boot(name, new MemoryFileSystem());
    cluster.cutOffClient();
    await cluster.until(() => cluster.leader !== undefined);
    const { node } = cluster.members.get(cluster.leader!)!;
    const writes = ["1", "2", "3"].map((value) => node.propose(encodeCommand(put("k", value))));
    await cluster.settled(Promise.all(writes));
    cluster.heal();
    await expect(cluster.settled(watch.next())).rejects.toMatchObject({ isStoreReplaced: true });
  });

  it("an idle watch survives compaction and failover, because progress marks advance it", async () => {
    const watch = client.watch("quiet");
    await cluster.settled(watch.started);
    for (let each = 0; each < 10; each++) await write("k", `${each}`);
    await cluster.clock.advance(2_500);
    await cluster.settled(client.compact(10));
    const serving = [...cluster.members].find(([, { watches }]) => watches.streams > 0)![0];
    await cluster.crash(serving);
    await write("quiet", "now");
    expect(await taken(watch, 1)).toEqual(["quiet=now@12"]);
  });

  it("a progress mark means that every event up to its revision was delivered", async () => {
    const watch = client.watch("quiet", { progress: true });
    await cluster.settled(watch.started);
    await write("k", "1");
    const marks: number[] = [];
    while (marks.at(-1) !== 2) {
      const { value } = await cluster.settled(watch.next());
      expect(value.events).toEqual([]);
      marks.push(value.revision);
    }
    expect(marks).toEqual(marks.toSorted((a, b) => a - b));
  });

  it("a large revision arrives once, in marked fragments, even across a failover", async () => {
    for (let at = 0; at < 9; at++) await write(`k${at}`, "x".repeat(400_000));
    await cluster.settled(client.delete(withPrefix("k")));
    const watch = client.watch(ALL_KEYS, { startRevision: 11, prevKv: true });
    const keys: string[] = [];
    const marks: boolean[] = [];
    for (let crashed = false; keys.length < 9;) {
      const { value } = await cluster.settled(watch.next());
      keys.push(...value.events.map(({ kv }: { kv: { key: Uint8Array } }) => utf8(kv.key)));
      marks.push(value.isFragment);
      if (crashed || !value.isFragment) continue;
      crashed = true;
      const serving = [...cluster.members].find(([, { watches }]) => watches.streams > 0)![0];
      await cluster.crash(serving);
    }
    expect(keys).toEqual(Array.from({ length: 9 }, (_, at) => `k${at}`));
    expect(marks.at(0)).toBe(true);
    expect(marks.at(-1)).toBe(false);
  });

  it("fails as `unavailable` after timeoutMs without a node, and not before", async () => {
    const watch = client.watch("k", { timeoutMs: 3_000 });
    const patient = client.watch("k", { timeoutMs: Infinity });
    await cluster.settled(Promise.all([watch.started, patient.started]));
    await cluster.clock.advance(1_000);
    cluster.cutOffClient();
    const cutAtMs = cluster.clock.now();
    await expect(cluster.settled(watch.next())).rejects.toMatchObject({ code: "unavailable" });
    expect(cluster.clock.now() - cutAtMs).toBeGreaterThanOrEqual(2_900);
    cluster.heal();
    await write("k", "1");
    expect(await taken(patient, 1)).toEqual(["k=1@2"]);
  });

  it("is cancelled by its signal, by leaving the loop, and by stop", async () => {
    const control = new AbortController();
    const aborted = client.watch("k", { signal: control.signal });
    const left = client.watch("k");
    const stopped = client.watch("k");
    await cluster.settled(Promise.all([aborted, left, stopped].map(({ started }) => started)));
    await write("k", "1");
    const leaving = (async () => {
      for await (const _ of left) break;
    })();
    await cluster.settled(leaving);
    const reason = new Error("enough");
    control.abort(reason);
    await expect(aborted.next()).rejects.toBe(reason);
    expect(await taken(stopped, 1)).toEqual(["k=1@2"]);
    const last = stopped.next();
    const expectation = expect(last).rejects.toMatchObject({ code: "stopped" });
    await cluster.settled(client.stop());
    await expectation;
    await cluster.until(() => [...cluster.members.values()].every((each) => !each.watches.streams));
  });

  it("rejects an empty key and invalid options", () => {
    expect(() => client.watch("")).toThrow(expect.objectContaining({ code: "empty-key" }) as Error);
    for (const options of [{ startRevision: -1 }, { timeoutMs: 0 }]) {
      const invalid = expect.objectContaining({ code: "invalid-option" }) as Error;
      expect(() => client.watch("k", options)).toThrow(invalid);
    }
  });
});
