import { expect, it } from "vitest";
import { pack, unpack } from "../src/packing.ts";
import { batchOf } from "./fixtures.ts";
import { virtualQueue } from "./worker-fixtures.ts";

const MALFORMED = [undefined, null, -1.5, "x", [null], { toString: 1 }, new Map([[1, 2]])];

async function connected() {
  const world = await virtualQueue();
  const app = await world.connect();
  const send = async (bytes) =>
    unpack(await world.run(app.transport.request("n1", "quorate/queue/1/queue", bytes)));
  return { ...world, app, send };
}

it("keeps running when any field of a real call is malformed", async () => {
  const { app, send, run, clock, publish } = await connected();
  await run(app.client.createTopic("u", { partitions: 1, retention: {}, maxMessageBytes: 99 }));
  await run(app.client.changeTopic("u", { partitions: 2 }));
  await run(app.client.deleteTopic("u"));
  await run(app.client.deleteGroup("none"));
  await run(app.client.topic("t").publish({ value: 1 }));
  await run(app.client.topic("t").publish({ value: 2, jobId: "id" }));
  app.work({ attempts: 1, sessionTimeoutMs: 600_000 }, () => Promise.reject("failed"));
  const { value: batch } = await run(app.client.topic("t").subscribe({ group: "s" }).next());
  await run(batch.commit());
  await clock.advance(100);
  app.isCutOff = true;

  // `take` and `reconcile` go last, because they end the lease that the other calls need.
  const calls = [...new Map(app.calls.map(({ name, argument }) => [name, argument]))];
  const order = ["take", "reconcile"];
  calls.sort(([a], [b]) => order.indexOf(a) - order.indexOf(b));
  expect(calls.map(([name]) => name)).toEqual(
    expect.arrayContaining(["advance", "exchangeJobs", "buryJob"]),
  );
  for (const [name, argument] of calls) {
    for (const value of MALFORMED) await send(pack([name, value]));
    for (const field of Object.keys(argument))
      for (const value of MALFORMED) await send(pack([name, { ...argument, [field]: value }]));
  }
  expect(await publish([3])).toMatchObject([{ kind: "committed" }]);
});

it("responds with an error and writes nothing to the log", async () => {
  const { send, queue, run } = await connected();
  const key = `${(await run(queue.describeTopic("t"))).id}/0`;
  const lease = { group: "g", member: "m", key, lease: "l" };
  const before = queue.raft.status().appliedIndex;
  for (const request of [
    Buffer.from("?"),
    pack(null),
    pack(["constructor", {}]),
    pack(["joinGroup", {}]),
    pack(["newProducer", null]),
    pack(["newProducer", { deep: JSON.parse("[".repeat(99) + "]".repeat(99)) }]),
    pack(["append", { key, batch: Buffer.alloc(3) }]),
    pack(["advance", { ...lease, offset: 0, change: 1, jobs: new Map([[0, "state"]]) }]),
    pack(["bury", { ...lease, offset: 0, topic: "t", batch: batchOf([1]) }]),
    pack(["buryJob", { ...lease, offset: 0, topic: "t", batch: batchOf([1, 2]) }]),
  ])
    expect((await send(request)).refusal.code).toMatch(/^(invalid-option|corrupt)$/);
  expect(queue.raft.status().appliedIndex).toBe(before);
});

it("serves the protocol on which a client of 0.3.0 sends its calls for jobs", async () => {
  const { app, run } = await connected();
  const request = pack(["addWorkerGroup", { group: "g", topic: "t" }]);
  const response = await run(app.transport.request("n1", "quorate/queue-backup/1/queue", request));
  expect(unpack(response)).toEqual({ leader: "n1" });
});

it.for(["protocol-violation", "stream-reset", "connection-lost"])(
  "reports a stored message as unknown if its response ends in %s",
  async (lossCode) => {
    const { app, run, queue } = await connected();
    await run(app.client.topic("t").publish({ value: 1 }));
    Object.assign(app, { lossCode, loses: () => true });
    const outcome = await run(app.client.topic("t").publish({ value: 2 }));
    const stored = [];
    for await (const { value } of queue.topic("t").read()) stored.push(value);
    expect(stored).toEqual([1, 2]);
    expect(outcome.kind).toBe("unknown");
  },
);
