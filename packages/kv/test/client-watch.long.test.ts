import { afterEach, beforeEach, describe, expect, it } from "vitest";
import { type KvClient, type KvWatch, put } from "../src/index.ts";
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
  it("a slow reader gets every event from history, or fails as `compacted`", async () => {
    const value = "x".repeat(500_000);
    const slow = client.watch("k");
    const other = client.watch("k");
    await cluster.settled(Promise.all([slow.started, other.started]));
    for (let each = 0; each < 24; each++) await write("k", value);
    const { value: first } = await cluster.settled(slow.next());
    expect(first.events.length).toBeGreaterThan(0);
    let received = first.events.length;
    while (received < 24) received += (await cluster.settled(slow.next())).value.events.length;
    expect(received).toBe(24);
    // The reader's buffer is bounded, and the remaining events are compacted.
    await write("k", "small");
    await cluster.settled(client.compact(26));
    await cluster.clock.advance(100);
    let missed = 0;
    const reading = (async () => {
      for await (const { events } of other) missed += events.length;
    })();
    await expect(cluster.settled(reading)).rejects.toMatchObject({ code: "compacted" });
    expect(missed).toBeGreaterThan(0);
    expect(missed).toBeLessThan(12);
  });

  it("thousands of watches share one stream and all receive their events", async () => {
    const watches = Array.from({ length: 3_000 }, (_, at) => client.watch(at % 2 ? "k" : `k${at}`));
    await cluster.settled(Promise.all(watches.map(({ started }) => started)));
    await cluster.settled(
      client.transaction({ compares: [], success: [put("k", "1"), put("k8", "1")], failure: [] }),
    );
    const received = watches.filter((_, at) => at % 2 || at === 8).map((watch) => taken(watch, 1));
    expect(await cluster.settled(Promise.all(received))).toHaveLength(1_501);
    const streams = [...cluster.members.values()].map((each) => each.watches.streams);
    expect(streams.toSorted((a, b) => a - b)).toEqual([0, 0, 1]);
  });
});
