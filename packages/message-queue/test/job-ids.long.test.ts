import { MemoryFileSystem } from "@quorate/runtime/testing";
import * as fc from "fast-check";
import { hash } from "node:crypto";
import { describe, expect, it } from "vitest";
import { QueueClient } from "../src/client/queue-client.ts";
import { appendJobs, createTopic, forgetIdle } from "../src/core/commands.ts";
import { jobIdsOf, MAX_JOB_IDS, registerJobId } from "../src/core/job-ids.ts";
import { COMMAND_VERSION, emptyState, keyOf } from "../src/core/state.ts";
import { connectMessageQueue } from "../src/index.ts";
import { pack, unpack } from "../src/packing.ts";
import { recordsOf } from "../src/records.ts";
import { batchOf, started, threeNodes, upTo, valuesOf } from "./fixtures.ts";

const TOPIC_ID = "0".repeat(32);
const at = (partition, offset) => ({ kind: "committed", partition, offset });
const duplicateOf = (outcome) => ({ ...outcome, duplicate: true });

describe("a job ID", () => {
  it("is stored once, whatever the key, after added partitions and a restart", async () => {
    const fileSystem = new MemoryFileSystem();
    const queue = await started({ directory: "/q" }, { fileSystem });
    await queue.createTopic("t", { partitions: 2 });
    const first = await queue.topic("t").publish({ value: 1, partition: 1, jobId: "ä" });
    expect(first).toStrictEqual(at(1, 0));
    await queue.changeTopic("t", { partitions: 5 });
    const again = { value: 2, key: "k", partition: 4, jobId: "ä" };
    expect(await queue.topic("t").publish(again)).toEqual(duplicateOf(first));
    await queue.stop();

    const topic = (await started({ directory: "/q" }, { fileSystem })).topic("t");
    expect(await topic.publish(again)).toEqual(duplicateOf(first));
    const jobs = [];
    const worker = topic.work({ group: "g" }, ({ value, jobId }) => {
      jobs.push({ value, jobId });
      void worker.stop();
    });
    await worker.done;
    expect(jobs).toEqual([{ value: 1, jobId: "ä" }]);
    expect(await valuesOf(topic.read())).toEqual([1]);
  });

  it("keeps the order of concurrent calls, which share one command", async () => {
    const queue = await started();
    await queue.createTopic("t", { partitions: 2 });
    const topic = queue.topic("t");
    await topic.publish({ value: "old", partition: 0, jobId: "old" });
    const before = queue.raft.status().commitIndex;
    const ids = [undefined, "old", "a", "a", undefined, "b"];
    const outcomes = await Promise.all(
      ids.map((jobId, value) => topic.publish({ value, jobId, partition: 0 })),
    );
    expect(outcomes).toStrictEqual([
      at(0, 1),
      duplicateOf(at(0, 0)),
      at(0, 2),
      duplicateOf(at(0, 2)),
      at(0, 3),
      at(0, 4),
    ]);
    expect(queue.raft.status().commitIndex).toBe(before + 1);
    expect(await valuesOf(topic.read())).toEqual(["old", 0, 2, 4, 5]);
    expect(await topic.publish({ value: 0, jobId: "b" })).toEqual(duplicateOf(at(0, 4)));
  });

  it("belongs to the first of two calls for different partitions, unless that is invalid", async () => {
    const queue = await started();
    await queue.createTopic("t", { partitions: 2, maxMessageBytes: 500 });
    const topic = queue.topic("t");
    const outcomes = await Promise.all([
      topic.publish({ value: "warm-up", partition: 0 }),
      topic.publish({ value: "x".repeat(500), partition: 1, jobId: "a" }).catch(({ code }) => code),
      topic.publish({ value: "first", partition: 1, jobId: "a" }),
      topic.publish({ value: "second", partition: 0, jobId: "a" }),
    ]);
    expect(outcomes).toEqual([at(0, 0), "too-large", at(1, 0), duplicateOf(at(1, 0))]);
  });

  it("is separate for each topic, and is deleted with its topic", async () => {
    const queue = await started();
    for (const name of ["a", "b", "a"]) {
      await queue.createTopic(name);
      expect(await queue.topic(name).publish({ value: 1, jobId: "x" })).toStrictEqual(at(0, 0));
      if (name === "b") await queue.deleteTopic("a");
    }
  });

  it("is not inherited by a message that forwards a job's headers", async () => {
    const queue = await started();
    await queue.createTopic("t");
    const headers = { "quorate-job-id": "x", "quorate-retry-group": "g", trace: "1" };
    await queue.topic("t").publish({ value: 1, headers });
    const { value: message } = await queue.topic("t").read().next();
    expect(message.headers).toEqual({ trace: "1" });
    expect(message).not.toHaveProperty("jobId");
  });

  it("holds for racing clients while the leader stops", async () => {
    const { voters, leader, transportOf } = await threeNodes();
    const connect = async (name) =>
      connectMessageQueue({ nodes: voters }, { transport: await transportOf(name) });
    await using a = await connect("a");
    await using b = await connect("b");
    await a.createTopic("t", { partitions: 3 });
    const publishAll = async (client, onProgress = async (_value) => {}) => {
      const outcomes = [];
      for (const value of upTo(60)) {
        outcomes.push(await client.topic("t").publish({ value, jobId: `${value}` }));
        await onProgress(value);
      }
      return outcomes;
    };
    const stopLeader = async (value) => (value === 20 ? (await leader()).queue.stop() : undefined);
    const [fromA, fromB] = await Promise.all([publishAll(a, stopLeader), publishAll(b)]);
    for (const [index, outcome] of fromA.entries()) {
      expect(duplicateOf(outcome)).toEqual(duplicateOf(fromB[index]));
      expect(outcome.duplicate).not.toBe(fromB[index].duplicate);
    }
    const values = await valuesOf(a.topic("t").read());
    expect(values.toSorted((x, y) => x - y)).toEqual(upTo(60));
  });

  it("is rejected at the limit, while other messages are stored", async () => {
    const queue = await started();
    await queue.createTopic("t");
    const topic = queue.topic("t");
    await topic.publish({ value: 0, jobId: "known" });
    const { id } = await queue.describeTopic("t");
    const { state } = QueueClient.linkOf(queue).options.broker;
    jobIdsOf(state, id, Date.now(), 0).count = MAX_JOB_IDS;
    const outcomes = await Promise.all(
      ["new", "known", undefined].map((jobId) => topic.publish({ value: 1, jobId })),
    );
    expect(outcomes).toMatchObject([
      { kind: "rejected", reason: "too-many", message: expect.stringContaining("1000000") },
      duplicateOf(at(0, 0)),
      at(0, 1),
    ]);
  });
});

describe("the table of job IDs", () => {
  function newTopic() {
    const stored = [];
    const store = (_key, offset, batch) =>
      stored.push(...recordsOf(batch).map((record) => [offset + record.offset, record.value]));
    const step = { state: emptyState(), atMs: 0, version: COMMAND_VERSION, store };
    createTopic(step, { name: "t", id: TOPIC_ID });
    return { step, stored };
  }

  /** All digests fall into two buckets, so that entries move when others are pruned. */
  const digestOf = (id) =>
    hash("sha256", `${id}`, "buffer")
      .fill(id % 2, 0, 2)
      .subarray(0, 16);

  it("matches a map with expiry, through repeated commands and checkpoints", async () => {
    const job = fc.record({ id: fc.nat(15), windowMs: fc.constantFrom(0, 1, 40_000, 100_000) });
    const command = fc.record({
      jobs: fc.array(job, { minLength: 1, maxLength: 8 }),
      elapsedMs: fc.constantFrom(0, 1, 39_999, 40_000, 60_000),
      next: fc.constantFrom("nothing", "repeat", "checkpoint", "prune"),
    });
    const property = fc.property(fc.array(command, { size: "medium" }), (commands) => {
      const { step, stored } = newTopic();
      const model = new Map();
      const expected = [];
      let sequence = 0;
      for (const { jobs, elapsedMs, next } of commands) {
        step.atMs += elapsedMs;
        const result = { offset: expected.length, skipped: new Map() };
        for (const [index, { id, windowMs }] of jobs.entries()) {
          const known = model.get(id);
          if (windowMs > 0 && known?.expiresAtMs > step.atMs) {
            result.skipped.set(index, [0, known.offset]);
            continue;
          }
          const offset = expected.length;
          if (windowMs > 0) model.set(id, { offset, expiresAtMs: step.atMs + windowMs });
          expected.push([offset, Buffer.from(`${id}`)]);
        }
        const values = jobs.map(({ id }) => id);
        const request = {
          key: keyOf(TOPIC_ID, 0),
          batch: batchOf(values, { producer: 1, epoch: 0, sequence }),
          windowsMs: jobs.map(({ windowMs }) => windowMs),
          digests: Buffer.concat(
            jobs.flatMap(({ id, windowMs }) => (windowMs ? digestOf(id) : [])),
          ),
        };
        sequence += jobs.length;
        expect(appendJobs(step, request)).toEqual(result);
        if (next === "repeat") {
          step.atMs += 1;
          expect(appendJobs(step, request)).toEqual(result);
        }
        if (next === "checkpoint") step.state = unpack(pack(step.state));
        if (next === "prune") forgetIdle(step, {});
      }
      expect(stored).toEqual(expected);
    });
    await fc.assert(property, { seed: 1, numRuns: 30 });
  });

  it("holds a million IDs, and frees only the expired ones", () => {
    const { state } = newTopic().step;
    const register = (id, nowMs) => {
      const digest = hash("sha256", `${id}`, "buffer").subarray(0, 16);
      const windowMs = id % 2 ? 2_000 : 1e9;
      return registerJobId(jobIdsOf(state, TOPIC_ID, nowMs, 1), digest, [0, id], nowMs, windowMs);
    };
    expect(upTo(MAX_JOB_IDS).every((id) => register(id, 0) === "registered")).toBe(true);
    expect(register(MAX_JOB_IDS, 1_000)).toBe("full");
    expect(pack(state).length).toBeLessThan(42_000_000);
    expect(register(MAX_JOB_IDS, 2_000)).toBe("registered");
    expect(jobIdsOf(state, TOPIC_ID, 2_000, 0).count).toBe(MAX_JOB_IDS / 2 + 1);
    expect(upTo(50_000).every((id) => register(20 * id, 2_000)[1] === 20 * id)).toBe(true);
  });

  it("frees expired IDs before a batch would exceed the limit", () => {
    const { step } = newTopic();
    const appendIds = (ids, sequence) =>
      appendJobs(step, {
        key: keyOf(TOPIC_ID, 0),
        batch: batchOf(ids, { producer: 1, epoch: 0, sequence }),
        windowsMs: ids.map(() => 1),
        digests: Buffer.concat(ids.map(digestOf)),
      });
    appendIds([1], 0);
    jobIdsOf(step.state, TOPIC_ID, 0, 0).count = MAX_JOB_IDS - 1;
    step.atMs = 1_000;
    expect(appendIds([2, 3], 1).skipped.size).toBe(0);
    expect(appendIds([4], 3).skipped.get(0)).toBe("full");
  });

  it("is unchanged by a request whose IDs do not match its batch", () => {
    const { step } = newTopic();
    const before = pack(step.state);
    const batch = batchOf([1, 2], { producer: 1, epoch: 0, sequence: 0 });
    const valid = { key: keyOf(TOPIC_ID, 0), batch, windowsMs: [0, 5], digests: digestOf(1) };
    for (const wrong of [
      { windowsMs: [5] },
      { windowsMs: [5, 5] },
      { windowsMs: [-1, 5] },
      { digests: "0".repeat(16) },
      { batch: batch.subarray(0, -1) },
    ]) {
      const call = () => appendJobs(step, { ...valid, ...wrong });
      expect(call).toThrow(expect.objectContaining({ code: "corrupt" }));
    }
    expect(pack(step.state)).toEqual(before);
  });
});
