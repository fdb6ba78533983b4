// Starts the real cluster, and kills its leaders while guests book and cancel.
import assert from "node:assert/strict";
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { test } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import type { ClusterStatus } from "quorate/cluster/nodes";
import { hotels } from "./cluster.ts";
import { shardOf } from "./routing.ts";

const HOTELS = ["plaza", "ritz"]; // One on Paxos, one on Raft.
const ROOMS = Array.from({ length: 20 }, (_, index) => String(101 + index));

await test("no acknowledged change is lost with its leader", { timeout: 180_000 }, async (t) => {
  const directory = await mkdtemp(join(tmpdir(), "hotels-"));
  const cluster = await hotels.start({ directory, port: 0 });
  t.after(() => cluster.stop().then(() => rm(directory, { recursive: true })));

  const call = (path: string, method = "GET") => fetch(cluster.url + path, { method });
  const pause = () => sleep(100, undefined, { signal: t.signal });

  /** Repeats a request until its outcome is known, as a client should. */
  async function request(method: string, path: string) {
    for (; ; await pause()) {
      const response = await call(path, method);
      const body = await response.text();
      if (response.status < 500) return JSON.parse(body).result;
    }
  }

  async function killLeader(shard: string) {
    const headers = { authorization: `Bearer ${cluster.adminToken}` };
    for (; ; await pause()) {
      const response = await fetch(`${cluster.url}/_cluster/status`, { headers });
      const { shards, nodes } = (await response.json()) as ClusterStatus;
      const leader = shards.find(({ name }) => name === shard)?.leader;
      const pid = nodes.find(({ id }) => id === leader)?.pid;
      // Waits for the node that was killed before, so that a majority remains.
      if (pid && nodes.every(({ state }) => state === "up")) return process.kill(pid, "SIGKILL");
    }
  }

  async function eventually(path: string, expected: string) {
    while ((await (await call(path)).text()) !== expected) await pause();
  }

  async function rebookAll(hotel: string) {
    for (const room of ROOMS) {
      const path = `/book/${hotel}/${room}`;
      assert.equal(await request("PUT", `${path}/cy`), "taken"); // Unless Ada's booking was lost.
      assert.equal(await request("DELETE", `${path}/ada`), "cancelled");
      assert.equal(await request("PUT", `${path}/bob`), "booked");
    }
  }

  for (const hotel of HOTELS) {
    for (const room of ROOMS) {
      assert.equal(await request("PUT", `/book/${hotel}/${room}/ada`), "booked");
    }
    await Promise.all([killLeader(shardOf(hotel)), rebookAll(hotel)]);
    // One more room, so that the final counts differ from all earlier ones.
    assert.equal(await request("PUT", `/book/${hotel}/suite/cy`), "booked");
    await eventually(`/taken/${hotel}`, JSON.stringify([...ROOMS, "suite"]));
  }
  await eventually("/counts", JSON.stringify(HOTELS.map((hotel) => ({ hotel, rooms: 21 }))));
  await eventually("/report", "bob 40\ncy 2\n");
});
