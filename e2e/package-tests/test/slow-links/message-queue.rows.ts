import { bytes, connectMessageQueue, createMessageQueue } from "@quorate/message-queue";
import { randomBytes } from "node:crypto";
import { expect } from "vitest";
import type { Lab, Rows } from "@quorate/test-kit/slow-link-cases";

const LARGEST = 7_999_000;
const MEDIUM = 900_000;
const THREE = ["a", "b", "c"];

async function start(lab: Lab, voters = ["a"], partitions = 1) {
  const processes = [];
  for (const name of voters) processes.push(await lab.process(name));
  const nodes = await Promise.all(
    processes.map((each) => createMessageQueue({ directory: "/data", voters }, each)),
  );
  lab.defer(() => Promise.all(nodes.map((node) => node.stop())));
  const client = connectMessageQueue({ nodes: voters }, await lab.process("client"));
  lab.defer(() => client.stop());
  await client.createTopic("t", { partitions, maxMessageBytes: 8_000_000, groups: ["g"] });
  const leader = nodes.findIndex((node) => node.raft.status().role === "leader");
  return { client, topic: client.topic("t", bytes()), node: nodes[leader], leader: voters[leader] };
}

async function publish(queue, sizes) {
  const topic = queue.topic("t", bytes());
  const outcomes = await Promise.all(
    sizes.map((size) => topic.publish({ value: randomBytes(size) })),
  );
  expect(outcomes.filter(({ kind }) => kind !== "committed")).toEqual([]);
}

const times = (length, size) => Array.from({ length }, () => size);

function publishes(count, size, voters, from = "client") {
  return {
    name: `publishing ${count} × ${size} bytes from a ${from} to a queue of ${voters.length}`,
    bytes: count * size * (voters.length - (from === "client" ? 0 : 1)),
    async prepare(lab) {
      const started = await start(lab, voters, count);
      return () => publish(started[from], times(count, size));
    },
  };
}

/** `work` moves the stored messages over the link `trips` times. */
function stored(name, sizes, work, { trips = 1, partitions = 1 } = {}) {
  return {
    name,
    bytes: trips * sizes.reduce((sum, size) => sum + size),
    async prepare(lab) {
      const started = await start(lab, ["a"], partitions);
      await publish(started.node, sizes);
      return () => work(started, sizes.length);
    },
  };
}

function working(workers, concurrency, options = {}) {
  return ({ topic }, count) =>
    new Promise((resolve, onWarning) => {
      const ran = new Set();
      for (let at = 0; at < workers; at++) {
        topic.work({ group: "g", concurrency, onWarning, ...options }, ({ offset }) => {
          if (ran.add(offset).size === count) resolve(undefined);
        });
      }
    });
}

async function subscribe({ topic }, count) {
  const warnings = [];
  let received = 0;
  for await (const _ of topic.subscribe({ group: "s", onWarning: (it) => warnings.push(it) }))
    if (++received === count) break;
  expect(warnings).toEqual([]);
}

async function lookUp({ topic }) {
  const job = await topic.jobs({ group: "g" }).get({ partition: 0, offset: 0 });
  expect(job.value.length).toBe(LARGEST);
}

async function buryAndRetry({ topic }) {
  let worker;
  await new Promise((onWarning) => {
    worker = topic.work({ group: "g", attempts: 1, onWarning }, () =>
      Promise.reject(new Error("no")),
    );
  });
  await worker.stop();
  expect((await topic.deadLetters().retry("all")).resolved).toBe(1);
}

async function backUpAndRestore({ client }) {
  await client.backup("/backup");
  await client.deleteTopic("t");
  expect(await client.restore("/backup")).toMatchObject({ messages: 1 });
}

function frozen(name, withinMs, work) {
  return {
    name,
    withinMs,
    async prepare(lab) {
      const started = await start(lab, THREE);
      await publish(started.client, [10]);
      return () => {
        lab.freeze(started.leader);
        return work(started, 1);
      };
    },
  };
}

export const rows: Rows = {
  transfers: [
    publishes(1, LARGEST, THREE),
    publishes(1, LARGEST, THREE, "node"),
    publishes(16, MEDIUM, ["a"]),
    publishes(16, MEDIUM, THREE),
    stored("the largest job before ten small ones", [LARGEST, ...times(10, 10)], working(1, 5)),
    stored("20 medium jobs for ten workers", times(20, MEDIUM), working(10, 1)),
    stored("28 medium jobs for 14 workers", times(28, MEDIUM), working(14, 1)),
    stored(
      "40 medium jobs for 40 workers with long sessions",
      times(40, MEDIUM),
      working(40, 1, { sessionTimeoutMs: 90_000 }),
    ),
    stored("subscribing to 16 partitions", times(48, MEDIUM), subscribe, { partitions: 16 }),
    stored("looking up the largest job", [LARGEST], lookUp),
    stored("the largest dead letter and its retry", [LARGEST], buryAndRetry, { trips: 4 }),
    stored("a backup and restore of the largest message", [LARGEST], backUpAndRestore, {
      trips: 2,
    }),
  ],
  freezes: [
    frozen("a publisher", 12_400, ({ client }) => publish(client, [20_000])),
    frozen("a worker", 12_400, working(1, 1)),
  ],
};
