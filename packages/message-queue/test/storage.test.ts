import { systemClock } from "@quorate/runtime";
import { MemoryFileSystem } from "@quorate/runtime/testing";
import * as fc from "fast-check";
import { expect, it } from "vitest";
import { keyOf } from "../src/core/state.ts";
import { recordsOf } from "../src/records.ts";
import { compact } from "../src/storage/compaction.ts";
import { readSnapshot, writeSnapshot } from "../src/storage/snapshot.ts";
import { started, threeNodes, until, upTo, valuesOf } from "./fixtures.ts";

const segmentsIn = async (fileSystem) =>
  (await fileSystem.list("/q/topics")).filter((name) => name.endsWith(".segment"));

async function corrupt(fileSystem, name, position) {
  const file = await fileSystem.open(`/q/topics/${name}`);
  const byte = new Uint8Array(1);
  await file.read(byte, position);
  await file.write(Uint8Array.of(byte[0] ^ 1), position);
  await file.close();
}

async function stored(queue, values) {
  await Promise.all(values.map((value) => queue.topic("t").publish({ value })));
  await queue.raft.machine.checkpoint();
}

it("restores messages from both its segments and its log after a restart", async () => {
  const start = started.bind(null, { directory: "/q" }, { fileSystem: new MemoryFileSystem() });
  const queue = await start();
  await queue.createTopic("t");
  await stored(queue, [1, 2]);
  await queue.topic("t").publish({ value: 3 });
  await queue.close();
  expect(await valuesOf((await start()).topic("t").read())).toEqual([1, 2, 3]);
});

it.each([
  ["1.segment", 15],
  ["1.segment", 43],
  ["checkpoint", 30],
  ["1.segment", "missing"],
  ["checkpoint", "missing"],
])("names a corrupt or missing file: %s, %s", async (name, where) => {
  const fileSystem = new MemoryFileSystem();
  const queue = await started({ directory: "/q" }, { fileSystem });
  await queue.createTopic("t");
  await stored(queue, [1]);
  await queue.close();
  await (where === "missing"
    ? fileSystem.remove(`/q/topics/${name}`)
    : corrupt(fileSystem, name, where));
  const read = started({ directory: "/q" }, { fileSystem }).then((again) =>
    valuesOf(again.topic("t").read()),
  );
  await expect(read).rejects.toMatchObject({
    code: "damaged",
    message: expect.stringContaining(name),
  });
});

it("serves another node's replica when the leader's segment is corrupt", async () => {
  const { queue, fileSystem } = await (await threeNodes()).leader();
  await queue.createTopic("t");
  await stored(queue, upTo(10));
  await corrupt(fileSystem, "1.segment", 110);
  expect(await valuesOf(queue.topic("t").read())).toEqual(upTo(10));
});

it("sends a snapshot to a node that the log can no longer bring up to date", async () => {
  const { nodes, leader } = await threeNodes({ checkpointBytes: 1_024, segmentBytes: 50_000 });
  const { queue } = await leader();
  await queue.createTopic("t");
  const away = nodes.find((node) => node.queue !== queue);
  await until(() => expect(away.queue.raft.machine.state.topics.size).toBe(1));
  await away.queue.close();
  const values = upTo(60).map((at) => `${at}`.repeat(5_000));
  for (const value of values) await stored(queue, [value]);
  away.queue = await away.start();
  await until(() => expect(away.queue.raft.metrics().snapshotsReceived).toBeGreaterThan(0));
  await until(async () => (await leader()).queue.raft.transferLeadership(away.name));
  expect(await valuesOf(away.queue.topic("t").read())).toEqual(values);
});

it("removes the segments of expired messages, and warns a group that missed them", async () => {
  let nowMs = 1e12;
  const fileSystem = new MemoryFileSystem();
  const queue = await started(
    { directory: "/q", cleanEveryMs: 5 },
    { fileSystem, clock: { ...systemClock, wallTime: () => nowMs } },
  );
  await queue.createTopic("t", { retention: { ageMs: 1_000 } });
  const topic = queue.topic("t");
  await stored(queue, [1, 2]);
  for await (const _ of topic.subscribe({ group: "g" })) break;
  nowMs += 999;
  await stored(queue, [3]);
  nowMs += 1;
  await until(async () => expect(await valuesOf(topic.read())).toEqual([3]));
  const warnings = [];
  await topic.subscribe({ group: "g", onWarning: ({ message }) => warnings.push(message) }).next();
  expect(warnings).toEqual([expect.stringContaining("removed offsets 0 to 1")]);
  nowMs += 999;
  await until(async () => expect(await segmentsIn(fileSystem)).toEqual([]));
  expect(await topic.publish({ value: 4 })).toMatchObject({ offset: 3 });
});

async function compacting(queue, name) {
  await queue.createTopic(name, { retention: { byKey: true } });
  const key = keyOf((await queue.describeTopic(name)).id, 0);
  const { machine } = queue.raft;
  return async (messages, nowMs) => {
    await Promise.all(messages.map((message) => queue.topic(name).publish(message)));
    await machine.checkpoint();
    await compact(machine, key, { nowMs, tombstoneMs: 2, signal: new AbortController().signal });
    const left = [];
    for await (const message of queue.topic(name).read()) left.push(message);
    return left;
  };
}

it("compaction preserves the latest value of each key, and every offset", async () => {
  const queue = await started({ segmentBytes: 1_024 });
  const message = fc.record({
    key: fc.constantFrom("a", "b", "", "long".repeat(20)),
    value: fc.option(fc.nat()),
  });
  const tableOf = (all) =>
    new Map(
      [...new Map(all.map(({ key, value }) => [key, value]))].filter(([, value]) => value !== null),
    );
  let topics = 0;
  const property = fc.property(
    fc.array(fc.array(message, { maxLength: 30, size: "max" })),
    async (rounds) => {
      const add = await compacting(queue, `t${topics++}`);
      const all = [];
      for (const [nowMs, messages] of rounds.entries()) {
        all.push(...messages);
        const left = await add(messages, nowMs);
        expect(tableOf(left)).toEqual(tableOf(all));
        for (const each of left) expect(each).toMatchObject({ ...all[each.offset] });
        expect(left.at(-1)?.offset ?? -1).toBe(all.length - 1);
      }
    },
  );
  await fc.assert(property, { numRuns: 40 });
});

it("retains a tombstone for tombstoneMs after its value is removed, whatever its age", async () => {
  const add = await compacting(await started(), "t");
  const later = Date.now() + 1e9;
  const messages = [
    { key: "a", value: 1 },
    { key: "a", value: null },
    { key: "b", value: 2 },
  ];
  expect(await valuesOf(await add(messages, later))).toEqual([null, 2]);
  expect(await valuesOf(await add([], later + 1))).toEqual([null, 2]);
  expect(await valuesOf(await add([], later + 2))).toEqual([2]);
});

it("compacts more keys than one pass holds while messages arrive, and revives none", async () => {
  const queue = await started({ segmentBytes: 1_024, cleanEveryMs: 3_600_000 });
  await queue.createTopic("t", { retention: { byKey: true } });
  const partition = keyOf((await queue.describeTopic("t")).id, 0);
  const { machine } = queue.raft;
  const expected = new Map();
  const publish = async (at) => {
    const message = { key: `${at % 11}`, value: at % 4 === 0 ? null : at };
    await queue.topic("t").publish(message);
    await machine.checkpoint();
    expected.delete(message.key);
    if (message.value !== null) expected.set(message.key, at);
  };
  for (const at of upTo(30)) await publish(at);
  const options = { tombstoneMs: 1, maxKeys: 4, signal: new AbortController().signal };
  for (const pass of upTo(10)) {
    await Promise.all([
      compact(machine, partition, { ...options, nowMs: pass }),
      pass < 9 && publish(30 + pass),
    ]);
    expect(machine.logOf(partition).compacted.upTo).toBe(Math.min(4 * (pass + 1), 39));
    const latest = new Map();
    for await (const { key, value } of queue.topic("t").read()) latest.set(key, value);
    expect(new Map([...latest].filter(([, value]) => value !== null))).toEqual(expected);
  }
  await compact(machine, partition, { ...options, nowMs: 10 });
  expect(await valuesOf(queue.topic("t").read())).toEqual([...expected.values()]);
});

it("a snapshot of several parts has exactly the messages that preceded it", async () => {
  const [source, target] = [await started(), await started()];
  await source.createTopic("t");
  const key = keyOf((await source.describeTopic("t")).id, 0);
  const values = upTo(6).map((at) => `${at}`.repeat(900_000));
  await stored(source, values);
  const { machine } = source.raft;
  const chunks = writeSnapshot(machine.state, new Map([[key, machine.logOf(key)]]), systemClock);
  async function* betweenWrites() {
    for await (const chunk of chunks) {
      await stored(source, ["later"]);
      yield chunk;
    }
  }
  await target.createTopic("t");
  const { files } = target.raft.machine.logOf(key);
  const { logs } = await readSnapshot(betweenWrites(), files, {
    segmentBytes: 2 ** 21,
    clock: systemClock,
  });
  const copied = [];
  for await (const batches of logs.get(key).read(0, Infinity))
    copied.push(...batches.flatMap(({ bytes }) => recordsOf(bytes)));
  expect(copied.map(({ value }) => values.indexOf(JSON.parse(String(value))))).toEqual(upTo(6));
});

it("reads hundreds of batches from memory while they move to disk and others arrive", async () => {
  const queue = await started({ checkpointBytes: 2 ** 24 });
  await queue.createTopic("t");
  for (const value of upTo(520)) await queue.topic("t").publish({ value });
  const log = queue.raft.machine.logOf(keyOf((await queue.describeTopic("t")).id, 0));
  const offsets = [];
  for await (const batches of log.read(0, 520)) {
    offsets.push(...batches.map(({ offset }) => offset));
    if (offsets.length > 500) await stored(queue, ["later"]);
  }
  expect(offsets).toEqual(upTo(520));
});
