import * as kv from "@quorate/kv";
import * as raft from "@quorate/raft";
import { pause } from "@quorate/runtime";
import { VirtualClock } from "@quorate/runtime/testing";
import { KvCluster } from "@quorate/test-kit/kv-cluster";
import { expect, it } from "vitest";
import { createShardAdmin, createShardedKv } from "../src/index.ts";

it("moves between three-node groups lose no acknowledged write while leaders crash", async () => {
  const clock = new VirtualClock();
  const clusters = [new KvCluster({ kv, raft }, clock), new KvCluster({ kv, raft }, clock)];
  const groups = { g1: await clusters[0].start(), g2: await clusters[1].start() };
  const settled = (promise) => clock.until(promise, 60_000);
  const admin = createShardAdmin({ groups }, { clock });
  const db = createShardedKv({ groups }, { clock });
  await settled(admin.initialize("g1"));

  const acknowledged = new Map();
  const ending = new AbortController();
  const writer = async (name) => {
    for (let value = 0; !ending.signal.aborted; value++) {
      const key = `${name}/${value % 20}`;
      const outcome = await db.put(key, String(value));
      // A key whose last write has an unknown outcome is not checked.
      if (outcome.kind === "committed") acknowledged.set(key, String(value));
      else acknowledged.delete(key);
      await pause(clock, 3, []);
    }
  };
  const writing = Promise.all(["a", "b", "c"].map(writer));
  const killing = (async () => {
    for (let at = 0; !ending.signal.aborted; at++) {
      await pause(clock, 700, []);
      const cluster = clusters[at % 2];
      const { leader } = cluster;
      if (leader === undefined) continue;
      await cluster.crash(leader);
      await pause(clock, 300, []);
      await cluster.boot(leader);
    }
  })();
  const outcomes = [];
  for (let at = 0; at < 40; at++) {
    const to = at % 2 === 0 ? "g2" : "g1";
    await settled(pause(clock, 130, []));
    const moved = admin.move("b", { to }).catch((error) => ({ kind: error.code }));
    outcomes.push((await settled(moved)).kind);
  }
  ending.abort();
  await settled(Promise.all([writing, killing]));
  expect(outcomes.filter((kind) => kind === "moved").length).toBeGreaterThan(20);

  const found = new Map();
  const scanning = (async () => {
    for await (const { key, value } of db.scan(kv.withPrefix("")))
      found.set(kv.utf8(key), kv.utf8(value));
  })();
  await settled(scanning);
  expect(acknowledged.size).toBeGreaterThan(30);
  for (const [key, value] of acknowledged) expect([key, found.get(key)]).toEqual([key, value]);
  await settled(Promise.all(clusters.map((cluster) => cluster.stop())));
});
