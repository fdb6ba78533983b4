import { seededRandom } from "@quorate/runtime";
import { describe, expect, it } from "vitest";
import { encodeBatch } from "../src/core/record-batch.ts";
import { groupOf, keyOf } from "../src/core/state.ts";
import { connectMessageQueue, text } from "../src/index.ts";
import { queueBackup } from "../src/backup/queue-backup.ts";
import { MessageQueue } from "../src/message-queue.ts";
import { compact } from "../src/storage/compaction.ts";
import { started, threeNodes, until, upTo, valuesOf } from "./fixtures.ts";

const TRANSACTIONAL = 0x10;

async function collect(items) {
  const all = [];
  for await (const item of items) all.push(item);
  return all;
}

const opener = (chunks) =>
  async function* () {
    yield* chunks;
  };

async function exportPart(queue, position, since?) {
  const { chunks, ...flags } = await queueBackup(queue).export(position, since);
  return { ...flags, chunks: await collect(chunks) };
}

async function restore(...parts) {
  const copy = await started();
  const counts = await queueBackup(copy).import(parts.map(({ chunks }) => opener(chunks)));
  return { copy, counts };
}

const capture = (queue) => queueBackup(queue).capture();
const brokerOf = (queue) => MessageQueue.partsOf(queue).broker;
const read = (queue, name, options?) => collect(queue.topic(name, text()).read(options));
const firstKey = async (queue, name) => keyOf((await queue.describeTopic(name)).id, 0);

async function publish(queue, name, ...pairs) {
  for (const [key, value] of pairs) await queue.topic(name, text()).publish({ key, value });
}

/** Runs a compaction pass. Without `isHeld`, it ignores the holds, like a node that served no capture. */
async function compactNow(queue, key, isHeld = true) {
  const { raft, compactionHolds, env } = brokerOf(queue);
  await raft.machine.checkpoint();
  const log = raft.machine.logOf(key);
  log.compacted = { ...log.compacted, length: 0 };
  const limit = isHeld ? compactionHolds.limitOf(key, env.clock.now()) : Infinity;
  const { signal } = new AbortController();
  await compact(raft.machine, key, { nowMs: 0, tombstoneMs: 0, limit, signal });
}

function latestValues(messages) {
  const latest = new Map(messages.map(({ key, value }) => [key, value]));
  return new Map([...latest].filter(([, value]) => value !== null));
}

/** Applies random operations to a queue, and records the messages that are committed. */
class Workload {
  readonly topics = new Map();
  readonly #transactions = new Map();
  readonly #broker;
  readonly #random;
  #counter = 0;

  constructor(
    readonly queue,
    seed,
  ) {
    this.#broker = brokerOf(queue);
    this.#random = seededRandom(seed);
  }

  below(limit) {
    return Math.floor(this.#random.next() * limit);
  }

  async create(name) {
    const retention = name === "compacted" ? { byKey: true } : { ageMs: 1e9 };
    await this.queue.createTopic(name, { partitions: 2, retention, maxMessageBytes: 2_000_000 });
    const { id } = await this.queue.describeTopic(name);
    this.topics.set(
      name,
      upTo(2).map((index) => ({ key: keyOf(id, index), messages: [] })),
    );
  }

  async step() {
    const name = ["plain", "compacted"][this.below(2)];
    const partition = this.topics.get(name)[this.below(2)];
    const { key } = partition;
    const id = `producer-${this.below(2)}`;
    const choice = this.below(12);
    if (choice < 4) partition.messages.push(...(await this.#append(key)));
    else if (choice < 7) await this.#appendInTransaction(id, partition);
    else if (choice < 9) await this.#endTransaction(id);
    else if (choice < 10) await this.#commitPosition(key);
    else if (name === "compacted") await compactNow(this.queue, key);
  }

  async dropPrefix() {
    const { key } = this.topics.get("plain")[this.below(2)];
    const offset = this.below(this.#broker.state.partitions.get(key).end + 1);
    await this.#broker.command("dropBefore", { key, offset });
  }

  async #append(key, sender?, transaction?) {
    const records = upTo(1 + this.below(3)).map(() => ({
      key: `k${this.below(5)}`,
      // Large values make an export take several pages and chunks.
      value: this.below(6) === 0 ? null : "v".repeat(this.below(12) === 0 ? 400_000 : 1),
      headers: { number: `${++this.#counter}` },
      timestampMs: this.below(1e6),
    }));
    const encoded = records.map((record) => ({
      key: Buffer.from(record.key),
      value: record.value && Buffer.from(record.value),
      headers: [[Buffer.from("number"), Buffer.from(record.headers.number)]],
      timestampMs: record.timestampMs,
    }));
    const batch = encodeBatch(encoded, sender, sender && TRANSACTIONAL);
    const first = await this.#broker.command("append", { key, batch, transaction });
    return records.map((record, at) => ({ ...record, offset: first + at }));
  }

  async #appendInTransaction(id, partition) {
    if (!this.#transactions.has(id)) {
      const wanted = { id, producer: -1, epoch: -1, timeoutMs: 900_000 };
      const holder = await this.#broker.command("holdTransactions", wanted);
      this.#transactions.set(id, { holder, written: new Map() });
    }
    const { holder, written } = this.#transactions.get(id);
    const earlier = written.get(partition) ?? [];
    await this.#broker.command("addToTransaction", { ...holder, keys: [partition.key] });
    const added = await this.#append(partition.key, { ...holder, sequence: earlier.length }, id);
    written.set(partition, [...earlier, ...added]);
  }

  async #endTransaction(id) {
    const transaction = this.#transactions.get(id);
    if (!this.#transactions.delete(id)) return;
    const commits = this.below(3) > 0;
    await this.#broker.command("endTransaction", { ...transaction.holder, commits });
    if (!commits) return;
    for (const [partition, messages] of transaction.written)
      partition.messages = [...partition.messages, ...messages].toSorted(byOffset);
  }

  #commitPosition(key) {
    const offset = this.#broker.state.partitions.get(key).end;
    const positions = new Map([[key, { offset, metadata: `m${++this.#counter}` }]]);
    const commit = { group: `g${this.below(2)}`, member: "", instance: null, epoch: -1 };
    return this.#broker.command("commitOffsets", { ...commit, positions });
  }
}

const byOffset = (a, b) => a.offset - b.offset;
/** Keeps the output of a failed comparison short. */
const summary = ({ offset, key, value, headers, timestampMs }) => ({
  offset,
  key,
  value: value && `${value.length}/${headers.number}`,
  timestampMs,
});

/** Returns the captured state without what a restore changes: topic IDs and open transactions. */
function comparable({ topics, groups }) {
  const names = new Map(topics.map(({ id, name }) => [id, name]));
  return {
    topics: topics.map(({ id, partitions, ...settings }) => ({
      ...settings,
      id: names.get(id),
      ranges: partitions.map(({ start, end }) => [start, end]),
    })),
    groups: JSON.stringify(groups).replaceAll(/[\da-f]{32}/g, (id) => names.get(id)),
  };
}

async function checkChain(seed) {
  const queue = await started({ segmentBytes: 500_000 });
  const workload = new Workload(queue, seed);
  for (const name of ["plain", "compacted"]) await workload.create(name);
  const parts = [];
  let since;
  for (let round = 0; round < 4; round++) {
    if (workload.below(6) === 0) {
      await queue.deleteTopic("plain");
      await workload.create("plain");
    }
    for (let left = workload.below(25); left > 0; left--) await workload.step();
    if (workload.below(2) === 0) await workload.dropPrefix();
    for (const { key } of workload.below(2) === 0 ? workload.topics.get("compacted") : []) {
      // The second pass removes the tombstones.
      await compactNow(queue, key, false);
      await compactNow(queue, key, false);
    }
    const position = await capture(queue);
    const expected = structuredClone(workload.topics);

    for (let left = workload.below(8); left > 0; left--) await workload.step();
    const { isFull, chunks } = await queueBackup(queue).export(position, since);
    expect(isFull).toBe(round === 0);
    const part = { chunks: [] };
    for await (const chunk of chunks) {
      part.chunks.push(chunk);
      for (let left = 3; left > 0; left--) await workload.step();
    }
    parts.push(part);
    since = position;

    const { copy, counts } = await restore(...parts);
    expect(comparable(await capture(copy))).toEqual(comparable(position));
    let total = 0;
    for (const { name, partitions } of position.topics) {
      for (const [partition, { start }] of partitions.entries()) {
        const found = (await read(copy, name, { partition })).map(summary);
        const { messages } = expected.get(name)[partition];
        const committed = messages.filter(({ offset }) => offset >= start).map(summary);
        total += found.length;
        if (name === "plain") expect(found).toEqual(committed);
        expect(committed).toEqual(expect.arrayContaining(found));
        expect(latestValues(found)).toEqual(latestValues(committed));
      }
    }
    expect(counts.messages).toBe(total);
    await copy.close();
  }
}

describe("a chain of parts restores the committed state at its capture, while writes continue", () => {
  it.each([1, 2])("seed %i", checkChain);
  it.each(upTo(20).map((at) => at + 3))("seed %i", checkChain);
});

describe("a backup", () => {
  it("restores delayed jobs, the attempts of retrying jobs, and dead letters", async () => {
    const queue = await started();
    await queue.createTopic("jobs");
    const topic = queue.topic("jobs");
    await topic.publish({ value: "done" });
    await topic.publish({ value: "delayed", delayMs: 3_600_000 });
    await topic.publish({ value: "dead" });
    await topic.publish({ value: "retrying" });
    const options = { group: "g", attempts: 3, backoffMs: 0, concurrency: 2, onWarning() {} };
    let isRetrying = false;
    topic.work({ ...options, graceMs: 0 }, async ({ value, attempt, signal }) => {
      if (value === "retrying" && attempt === 2) {
        isRetrying = true;
        await new Promise((resolve) => signal.addEventListener("abort", resolve));
      }
      if (value !== "done") throw new Error("failed");
    });
    await until(async () => {
      expect(isRetrying).toBe(true);
      expect(await valuesOf(queue.topic("jobs.dead").read())).toEqual(["dead"]);
    });

    const position = await capture(queue);
    const { copy, counts } = await restore(await exportPart(queue, position));
    expect(counts).toEqual({ topics: 2, messages: 5, groups: 1, jobs: 2 });
    expect(comparable(await capture(copy))).toEqual(comparable(position));
    expect(await read(copy, "jobs.dead")).toEqual(await read(queue, "jobs.dead"));
    const runs = [];
    copy.topic("jobs").work(options, ({ value, attempt }) => runs.push([value, attempt]));
    await until(async () => expect(await copy.lag("g")).toMatchObject([{ jobs: 1 }]));
    expect(runs).toEqual([["retrying", 2]]);
    expect(await copy.topic("jobs").publish({ value: "new" })).toMatchObject({ offset: 4 });
  });

  it("restores Kafka settings, and the interruptions of many waiting jobs", async () => {
    const queue = await started();
    await queue.createTopic("t");
    const { state } = brokerOf(queue);
    const kafkaConfigs = new Map([["min.compaction.lag.ms", "5000"]]);
    state.topics.set("t", { ...state.topics.get("t"), kafkaConfigs });
    const jobs = new Map(upTo(10_001).map((offset) => [offset, [1, 2, 3, offset % 5]]));
    const position = { offset: 0, metadata: "", jobs };
    groupOf(state, "g").positions.set(await firstKey(queue, "t"), position);

    const { copy } = await restore(await exportPart(queue, await capture(queue)));
    const restored = brokerOf(copy).state;
    expect(restored.topics.get("t").kafkaConfigs).toEqual(kafkaConfigs);
    expect([...restored.groups.get("g").positions.values()]).toEqual([position]);
  });

  it("is empty if nothing changed, and full for a recreated topic or a restored copy", async () => {
    const queue = await started();
    await queue.createTopic("t");
    await publish(queue, "t", ["a", "old"]);
    const first = await capture(queue);
    expect(await exportPart(queue, await capture(queue), first)).toMatchObject({ isEmpty: true });
    const { copy } = await restore(await exportPart(queue, first));
    expect(await exportPart(copy, await capture(copy), first)).toMatchObject({ isFull: true });

    await queue.deleteTopic("t");
    await queue.createTopic("t");
    await publish(queue, "t", ["a", "new"]);
    const part = await exportPart(queue, await capture(queue), first);
    expect(part).toMatchObject({ isFull: true, isEmpty: false });
    await expect(exportPart(queue, first)).rejects.toMatchObject({ code: "unknown-topic" });
  });

  it("starts later if retention overtakes it, unless a group consumed those messages", async () => {
    const queue = await started();
    await queue.createTopic("t");
    await publish(queue, "t", ["a", "0"], ["a", "1"], ["a", "2"]);
    const key = await firstKey(queue, "t");
    const commit = (offset) => {
      const positions = new Map([[key, { offset, metadata: "" }]]);
      const identity = { group: "g", member: "", instance: null, epoch: -1 };
      return brokerOf(queue).command("commitOffsets", { ...identity, positions });
    };
    await commit(1);
    const position = await capture(queue);
    await brokerOf(queue).command("dropBefore", { key, offset: 2 });
    const { copy } = await restore(await exportPart(queue, position));
    expect(await read(copy, "t")).toMatchObject([{ offset: 2, value: "2" }]);
    expect((await copy.describeTopic("t")).offsets).toEqual([{ start: 2, end: 3 }]);

    await commit(3);
    await expect(exportPart(queue, position)).rejects.toThrow(/group "g" had not consumed/);
  });

  it("delays compaction, and fails if a node compacted beyond the capture anyway", async () => {
    const queue = await started({ cleanEveryMs: 1 });
    await queue.createTopic("t", { retention: { byKey: true } });
    await publish(queue, "t", ["a", "old"]);
    const position = await capture(queue);
    await publish(queue, "t", ["a", "new"], ["b", "x".repeat(1_000)]);
    // Each round of upkeep handles the topics in order, so this one is compacted after "t".
    await queue.createTopic("later", { retention: { byKey: true } });
    await publish(queue, "later", ["a", "old"], ["a", "x".repeat(1_000)]);
    await until(async () => expect(await read(queue, "later")).toHaveLength(1));
    const { copy } = await restore(await exportPart(queue, position));
    expect(await read(copy, "t")).toMatchObject([{ value: "old" }]);

    await compactNow(queue, await firstKey(queue, "t"), false);
    await expect(exportPart(queue, position)).rejects.toThrow(/compacted beyond the captured/);
  });

  it("does not revive a key whose tombstone is removed during the export", async () => {
    const queue = await started();
    await queue.createTopic("t", { retention: { byKey: true } });
    const large = "x".repeat(600_000);
    await publish(queue, "t", ["a", "1"], ["b", large], ["c", large], ["a", null], ["d", "1"]);
    const key = await firstKey(queue, "t");
    const { chunks } = await queueBackup(queue).export(await capture(queue));
    const part = { chunks: [] };
    for await (const chunk of chunks) {
      part.chunks.push(chunk);
      await compactNow(queue, key);
      await compactNow(queue, key);
    }
    const { copy } = await restore(part);
    expect((await read(copy, "t")).map((message) => message.key)).toEqual(["b", "c", "d"]);
  });

  it("rejects a truncated part, a broken chain and a used target before writing", async () => {
    const queue = await started();
    await queue.createTopic("t");
    const parts = [];
    for (let since, left = 3; left > 0; left--) {
      await publish(queue, "t", ["a", "1"]);
      const position = await capture(queue);
      parts.push((await exportPart(queue, position, since)).chunks);
      since = position;
    }
    const target = await started();
    const importing = (...chain) => queueBackup(target).import(chain.map(opener));
    await expect(importing()).rejects.toThrow(/no parts/);
    await expect(importing(parts[1])).rejects.toThrow(/part 1 does not continue/);
    await expect(importing(parts[0], parts[2])).rejects.toThrow(/part 2 does not continue/);
    await expect(importing(parts[0], [parts[1][0].subarray(0, -1)])).rejects.toThrow(/truncated/);
    expect(await importing(...parts)).toMatchObject({ messages: 3 });
    await expect(importing(...parts)).rejects.toMatchObject({ code: "not-empty" });
    await expect(exportPart(queue, { version: 2 })).rejects.toThrow(/version must be 1, not 2/);
  });

  it("replaces an unused topic, whose running worker continues at the restored position", async () => {
    const queue = await started();
    await queue.createTopic("t");
    await publish(queue, "t", ["a", "1"], ["a", "2"]);
    const worker = queue.topic("t").work({ group: "g" }, () => {});
    await until(async () => expect(await queue.lag("g")).toMatchObject([{ offset: 2, lag: 0 }]));
    await worker.stop();
    await publish(queue, "t", ["a", "3"]);
    const { chunks } = await exportPart(queue, await capture(queue));

    const target = await started();
    await target.createTopic("t", { partitions: 3 });
    const values = [];
    target
      .topic("t")
      .work({ group: "g", sessionTimeoutMs: 1_000 }, (job) => values.push(job.value));
    await until(async () => expect((await capture(target)).groups).toHaveLength(1));
    expect(await queueBackup(target).isEmpty()).toBe(true);
    await queueBackup(target).import([opener(chunks)]);
    await until(async () => expect(await target.lag("g")).toMatchObject([{ offset: 3, lag: 0 }]));
    expect(values).toEqual([3]);
    expect(await target.topics()).toMatchObject([{ name: "t", partitions: 1 }]);
    expect(await queueBackup(target).isEmpty()).toBe(false);
  });

  it("does not replace a topic that receives a message during the restore", async () => {
    const queue = await started();
    const target = await started();
    for (const each of [queue, target]) await each.createTopic("t");
    const { chunks } = await exportPart(queue, await capture(queue));
    let passes = 0;
    const open = async function* () {
      if (++passes === 2) await publish(target, "t", ["a", "1"]);
      yield* chunks;
    };
    await expect(queueBackup(target).import([open])).rejects.toMatchObject({ code: "not-empty" });
    expect(await read(target, "t")).toHaveLength(1);
  });

  it("stores repeated batches once, and detects another writer", async () => {
    const queue = await started();
    await queue.createTopic("t");
    const key = await firstKey(queue, "t");
    const batches = encodeBatch([{ key: null, value: null, headers: [], timestampMs: 1 }]);
    const send = (from, end) =>
      brokerOf(queue).command("restoreBatches", { key, from, end, batches });
    await send(0, 1);
    await send(0, 1);
    expect(await read(queue, "t")).toHaveLength(1);
    await publish(queue, "t", ["a", "1"]);
    await expect(send(1, 2)).rejects.toMatchObject({ code: "not-empty" });
  });

  it("keeps an unknown call out of the log", async () => {
    const queue = await started();
    await expect(MessageQueue.partsOf(queue).link.call("later", {})).rejects.toThrow(
      /unknown call/,
    );
    expect(await queue.createTopic("t")).toBe(true);
  });

  it("survives the loss of the leader on both sides", async () => {
    const clusters = [await threeNodes(), await threeNodes()];
    const [source, target] = await Promise.all(
      clusters.map(async ({ voters, transportOf }) =>
        connectMessageQueue({ nodes: voters }, { transport: await transportOf("app") }),
      ),
    );
    await source.createTopic("t");
    await publish(source, "t", ...upTo(8).map((at) => [`${at}`, "x".repeat(600_000)]));
    const { chunks } = await queueBackup(source).export(await capture(source));
    const part = [];
    for await (const chunk of chunks)
      if (part.push(chunk) === 2) await (await clusters[0].leader()).queue.close();
    let reads = 0;
    const open = async function* () {
      for (const chunk of part) {
        if (++reads === part.length + 5) await (await clusters[1].leader()).queue.close();
        yield chunk;
      }
    };
    await queueBackup(target).import([open]);
    const keysIn = async (queue) =>
      (await read(queue, "t")).map(({ key, offset }) => [key, offset]);
    expect(await keysIn(target)).toEqual(await keysIn(source));
  });
});
