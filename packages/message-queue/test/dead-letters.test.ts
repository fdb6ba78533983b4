import { MemoryFileSystem } from "@quorate/runtime/testing";
import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { encodeHeaders } from "../src/client/messages.ts";
import { QueueClient } from "../src/client/queue-client.ts";
import { createTopic, dropBefore, resolveDeadLetters } from "../src/core/commands.ts";
import { MAX_RESOLVED_RANGES, resolvedDeadLetters } from "../src/core/dead-letters.ts";
import { encodeBatch } from "../src/core/record-batch.ts";
import { COMMAND_VERSION, emptyState, keyOf } from "../src/core/state.ts";
import { connectMessageQueue, text } from "../src/index.ts";
import { queueBackup } from "../src/backup/queue-backup.ts";
import { pack } from "../src/packing.ts";
import { batchOf, started, threeNodes, until, upTo, valuesOf } from "./fixtures.ts";

async function collect(items) {
  const all = [];
  for await (const item of items) all.push(item);
  return all;
}

/** Writes dead letters as workers do that record no stack. */
async function addLetters(queue, values, { origin = "t", group = "g", topic = "t.dead" } = {}) {
  await queue.createTopic(origin, { groups: [group] });
  await queue.createTopic(topic);
  const headersOf = (offset) => ({
    "quorate-origin": `${origin}/0/${offset}`,
    "quorate-group": group,
    "quorate-attempts": "5",
    "quorate-error": "Error: failed",
  });
  const dead = queue.topic(topic, text());
  await Promise.all(
    values.map((value, offset) => dead.publish({ value: `${value}`, headers: headersOf(offset) })),
  );
}

describe("dead letters", () => {
  it("show the failure, and a retry runs once with fresh attempts in the failed group only", async () => {
    const queue = await started();
    await queue.createTopic("t", { partitions: 3 });
    const topic = queue.topic("t");
    const dead = topic.deadLetters();
    expect(await collect(dead.list())).toEqual([]);
    const message = { value: 7, key: "k", partition: 2, jobId: "id", headers: { trace: "1" } };
    await topic.publish({ ...message, delayMs: 1 });
    const runs = { mail: [], audit: [] };
    const options = { attempts: 2, backoffMs: 0, onWarning: () => {} };
    topic.work({ group: "audit", ...options }, (job) => runs.audit.push(job));
    topic.work({ group: "mail", ...options }, (job) => {
      if (runs.mail.push(job) <= 2) throw new Error("the mail server is down");
    });
    await until(async () => expect(await collect(dead.list())).toHaveLength(1));
    const [letter] = await collect(dead.list());
    expect(letter).toMatchObject({
      value: 7,
      key: "k",
      jobId: "id",
      group: "mail",
      attempts: 2,
      origin: { topic: "t", partition: 2, offset: 0 },
      error: expect.stringContaining("the mail server is down"),
      stack: expect.stringContaining("dead-letters.test.ts"),
    });

    expect(await dead.retry(letter.id)).toEqual({ resolved: 1, skipped: [] });
    expect(await dead.retry(letter.id)).toEqual({ resolved: 0, skipped: [letter.id] });
    await until(async () => expect((await queue.groups()).map(({ lag }) => lag)).toEqual([0, 0]));
    expect(runs.audit).toHaveLength(1);
    expect(runs.mail.map(({ attempt }) => attempt)).toEqual([1, 2, 1]);
    expect(runs.mail[2]).toMatchObject({ ...message, offset: 1 });
    const [retried] = await collect(topic.read({ partition: 2, from: 1 }));
    expect(retried.headers).toEqual({
      trace: "1",
      "quorate-job-id": "id",
      "quorate-retry-group": "mail",
    });
    expect(await collect(dead.list())).toEqual([]);
  });

  it("are listed without a stack or a decodable value, and other messages are ignored", async () => {
    const queue = await started();
    await addLetters(queue, ["{", "1"]);
    await queue.topic("t.dead").publish({ value: "not a dead letter" });
    const dead = queue.topic("t").deadLetters();
    expect(await collect(dead.list())).toMatchObject([
      { value: undefined, valueBytes: Buffer.from("{"), decodeError: expect.any(String) },
      { value: 1, attempts: 5, error: "Error: failed", stack: undefined },
    ]);
    await dead.retry("all");
    expect(await valuesOf(queue.topic("t", text()).read())).toEqual(["{", "1"]);
  });

  it("of other topics and groups are untouched in a shared topic", async () => {
    const queue = await started();
    await addLetters(queue, [1], { origin: "a", topic: "dead" });
    await addLetters(queue, [2], { origin: "b", topic: "dead" });
    await addLetters(queue, [3], { origin: "a", topic: "dead", group: "other" });
    const of = (name, group?) => queue.topic(name).deadLetters({ topic: "dead", group });
    const [{ id }] = await collect(of("b").list());
    expect(await of("a").discard(id)).toEqual({ resolved: 0, skipped: [id] });
    expect(await of("a", "g").discard("all")).toEqual({ resolved: 1, skipped: [] });
    expect(await valuesOf(of("a").list())).toEqual([3]);
    expect(await valuesOf(of("b").list())).toEqual([2]);
    expect(await valuesOf(queue.topic("a").read())).toEqual([]);
  });

  it("are not selected by an ID from a deleted dead-letter topic", async () => {
    const queue = await started();
    await addLetters(queue, [1]);
    const dead = queue.topic("t").deadLetters();
    const [{ id }] = await collect(dead.list());
    await dead.discard(id);
    await queue.deleteTopic("t.dead");
    await addLetters(queue, [2]);
    expect(await dead.discard(id)).toEqual({ resolved: 0, skipped: [id] });
    expect(await valuesOf(dead.list())).toEqual([2]);
  });

  it("stay listed if their topic is missing or compacted", async () => {
    const queue = await started();
    await addLetters(queue, [1]);
    const dead = queue.topic("t").deadLetters();
    await queue.changeTopic("t", { retention: { byKey: true } });
    await expect(dead.retry("all")).rejects.toThrow("is compacted");
    await queue.deleteTopic("t");
    await expect(dead.retry("all")).rejects.toMatchObject({ code: "unknown-topic" });
    expect(await valuesOf(dead.list())).toEqual([1]);
    const misspelled = queue.topic("tt").deadLetters().list();
    await expect(misspelled.next()).rejects.toMatchObject({ code: "unknown-topic" });
  });

  it("are resolved once when two operators race, across several commands and pages", async () => {
    const queue = await started();
    const values = upTo(600).map((at) => `${at}`.padEnd(500));
    await addLetters(queue, values);
    const dead = queue.topic("t").deadLetters();
    const ids = (await collect(dead.list())).map(({ id }) => id);
    const [some, all] = await Promise.all([dead.retry(ids.toReversed()), dead.retry("all")]);
    expect(some.resolved + all.resolved).toBe(600);
    expect(some.skipped).toHaveLength(all.resolved);
    expect(await valuesOf(queue.topic("t").read())).toEqual(upTo(600));
  });

  it("are each retried once if their bytes fill several commands", async () => {
    const queue = await started();
    await addLetters(
      queue,
      upTo(5).map((at) => `${at}`.padEnd(200_000)),
    );
    expect(await queue.topic("t").deadLetters().retry("all")).toMatchObject({ resolved: 5 });
    expect(await valuesOf(queue.topic("t").read())).toEqual(upTo(5));
  });

  it("stay resolved after a restart and in a backup, and no group shows that", async () => {
    const fileSystem = new MemoryFileSystem();
    const before = await started({ directory: "/q" }, { fileSystem });
    await addLetters(before, upTo(5));
    const ids = (await collect(before.topic("t").deadLetters().list())).map(({ id }) => id);
    await before.topic("t").deadLetters().discard([ids[0], ids[2], ids[3]]);
    await before.stop();
    const restarted = await started({ directory: "/q" }, { fileSystem });
    const backup = queueBackup(restarted);
    const chunks = await collect((await backup.export(await backup.capture())).chunks);
    const restored = await started();
    await queueBackup(restored).import([
      async function* () {
        yield* chunks;
      },
    ]);
    for (const queue of [restarted, restored]) {
      const letters = await collect(queue.topic("t").deadLetters().list());
      expect(letters.map(({ id }) => id)).toEqual([ids[1], ids[4]]);
      expect(await queue.groups()).toMatchObject([{ name: "g" }]);
    }
  });

  it("of a worker on the dead-letter topic are retried without listing the job twice", async () => {
    const queue = await started();
    await addLetters(queue, [1]);
    const [letter] = await collect(queue.topic("t.dead").read());
    await queue.createTopic("t.dead", { groups: ["alerts"] });
    await queue.createTopic("t.dead.dead");
    const second = { "quorate-origin": "t.dead/0/0", "quorate-group": "alerts" };
    const headers = [...encodeHeaders(letter.headers), ...encodeHeaders(second)];
    await QueueClient.linkOf(queue).call("append", {
      key: keyOf((await queue.describeTopic("t.dead.dead")).id, 0),
      batch: encodeBatch([{ key: null, value: Buffer.from("1"), headers, timestampMs: 1 }]),
    });
    await queue.topic("t.dead").deadLetters().retry("all");
    const [, retried] = await collect(queue.topic("t.dead").read());
    expect(retried.headers).toEqual({ ...letter.headers, "quorate-retry-group": "alerts" });
    expect(await valuesOf(queue.topic("t").deadLetters().list())).toEqual([1]);
  });

  it("are retried once while the leader stops", async () => {
    const { voters, leader, transportOf } = await threeNodes();
    const transport = await transportOf("app");
    await using client = connectMessageQueue({ nodes: voters }, { transport });
    await addLetters(client, upTo(40));
    const dead = client.topic("t").deadLetters();
    const letters = await collect(dead.list());
    const { queue } = await leader();
    const retries = letters.map(({ id }) => dead.retry(id));
    await Promise.race(retries);
    await queue.stop();
    expect(await Promise.all(retries)).toEqual(letters.map(() => ({ resolved: 1, skipped: [] })));
    const values = await valuesOf(client.topic("t").read());
    expect(values.toSorted((a, b) => a - b)).toEqual(upTo(40));
  });
});

describe("resolveDeadLetters", () => {
  const key = keyOf("d".repeat(32), 0);
  const retry = { key: keyOf("a".repeat(32), 0), batch: batchOf([1]) };

  function withLetters(count) {
    const stored = [];
    const store = (_key, offset) => stored.push(offset);
    const step = { state: emptyState(), atMs: 0, version: COMMAND_VERSION, store };
    createTopic(step, { name: "t", id: "a".repeat(32) });
    createTopic(step, { name: "t.dead", id: "d".repeat(32) });
    step.state.partitions.get(key).end = count;
    const resolve = (request, offsets) =>
      resolveDeadLetters(step, {
        request,
        key,
        letters: offsets.map((offset) => ({ offset, retry })),
      });
    return { step, stored, resolve };
  }

  it("matches a set of offsets, and gives a repeated request its first result", async () => {
    const requests = fc.array(fc.subarray(upTo(20), { maxLength: 5 }), { maxLength: 12 });
    const property = fc.property(requests, (all) => {
      const { step, stored, resolve } = withLetters(20);
      const model = new Set();
      const results = all.map((offsets) => offsets.filter((at) => !model.has(at) && model.add(at)));
      const sendAll = () => all.map((offsets, index) => resolve(`${index}`, offsets));
      expect([sendAll(), sendAll()]).toEqual([results, results]);
      expect(stored).toEqual(upTo(model.size));
      const ranges = resolvedDeadLetters(step.state, { key });
      const covered = ranges.flatMap(([first, end]) => upTo(end).slice(first));
      expect(new Set(covered)).toEqual(model);
      expect(ranges).toHaveLength([...model].filter((at) => !model.has(at - 1)).length);
    });
    await fc.assert(property, { seed: 1 });
  });

  it("rejects a range beyond the limit until ranges are merged or retention removes them", () => {
    const end = 2 * MAX_RESOLVED_RANGES;
    const { step, stored, resolve } = withLetters(end + 10);
    const letters = upTo(MAX_RESOLVED_RANGES).map((at) => ({ offset: 2 * at }));
    resolveDeadLetters(step, { request: "fill", key, letters });
    expect(() => resolve("a", [end])).toThrow(expect.objectContaining({ code: "too-many" }));
    expect(stored).toEqual([]);
    expect(resolve("b", [1, end])).toEqual([1, end]);
    dropBefore(step, { key, offset: 4 });
    expect(resolve("c", [3, end + 2])).toEqual([end + 2]);
  });

  it("changes nothing if one letter of the request is invalid", () => {
    const { step, stored } = withLetters(5);
    const before = pack(step.state);
    for (const letter of [
      { offset: 0, retry },
      { offset: 5 },
      { offset: 1, retry: { ...retry, key: "gone/0" } },
      { offset: 1, retry: { ...retry, batch: batchOf([1, 2]) } },
      null,
    ]) {
      const request = { request: "r", key, letters: [{ offset: 0, retry }, letter] };
      const call = () => resolveDeadLetters(step, request);
      expect(call).toThrow(expect.objectContaining({ name: "QueueError" }));
    }
    expect([pack(step.state), stored]).toEqual([before, []]);
  });
});
