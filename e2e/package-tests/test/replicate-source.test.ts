import { defineState, replicateInMemory } from "@quorate/raft";
import { createPipeline, MemorySink, memoryCheckpoints, runPipeline } from "@quorate/stream";
import { replicateSource } from "@quorate/stream/replicate";
import { expect, it } from "vitest";

const shop = defineState({
  state: { sold: 0 },
  actions: { buy: (state, count: number) => (state.sold += count) },
});
const textOf = (change) => change.args?.[0] ?? change.kind;

it("each change reaches the sink once, through failures within a round and a later run", async () => {
  await using cluster = await replicateInMemory({ ...shop, history: true });
  const checkpoints = memoryCheckpoints();
  const sink = new MemorySink();
  const failing = new Set([2, 5]);
  const exportUpTo = async (length: number) => {
    const pipeline = createPipeline();
    pipeline
      .from(replicateSource(cluster.client))
      .map((change) => {
        if (failing.delete(textOf(change))) throw new Error("planned");
        return textOf(change);
      })
      .to(sink, "out");
    const run = runPipeline(pipeline, {
      checkpoints,
      restart: { delayMs: () => 1 },
      onRestart() {},
      checkpointIntervalMs: 10,
    });
    await expect
      .poll(() => sink.committed.length, { timeout: 30_000 })
      .toBeGreaterThanOrEqual(length);
    await run.stop();
  };
  await Promise.all([1, 2, 3].map((count) => cluster.client.actions.buy(count)));
  await exportUpTo(4);
  await Promise.all([4, 5, 6].map((count) => cluster.client.actions.buy(count)));
  await cluster.restart(0);
  await exportUpTo(7);
  expect(sink.committed).toEqual(["created", 1, 2, 3, 4, 5, 6]);
});

it("a source that starts now and is opened again before any checkpoint misses nothing", async () => {
  await using cluster = await replicateInMemory({ ...shop, history: true });
  const source = replicateSource(cluster.nodes[0], { after: "now" });
  const read = async (count: number, positions = new Map()) => {
    const records = [];
    const { signal } = new AbortController();
    for await (const batch of source.open({
      id: "s",
      subtask: 0,
      subtasks: 1,
      positions,
      signal,
    })) {
      records.push(
        ...batch.records.map((change, at) => ({
          text: textOf(change),
          before: batch.positionBefore(at),
        })),
      );
      if (records.length >= count) break;
    }
    return records;
  };
  await cluster.client.actions.buy(1);
  await read(1);
  await Promise.all([2, 3].map((count) => cluster.client.actions.buy(count)));
  const records = await read(3);
  expect(records.map(({ text }) => text)).toEqual(["gap", 2, 3]);
  expect(await read(1, new Map([["", records[2].before]]))).toMatchObject([{ text: 3 }]);
});

it("a position that the cluster does not have ends the run as position-lost", async () => {
  await using one = await replicateInMemory({ ...shop, history: true });
  await using other = await replicateInMemory({ ...shop, history: true });
  const { value } = await one.client.changes()[Symbol.asyncIterator]().next();
  const source = replicateSource(other.client, { after: value.position });
  const results = createPipeline().from(source).results({ checkpoints: memoryCheckpoints() });
  await expect(Array.fromAsync(results)).rejects.toMatchObject({
    cause: { code: "position-lost" },
  });
});
