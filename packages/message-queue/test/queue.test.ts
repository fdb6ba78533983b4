import { describe, expect, it, vi } from "vitest";
import { bytes, connectMessageQueue, createMessageQueue, text } from "../src/index.ts";
import { MessageQueue } from "../src/message-queue.ts";
import { started, threeNodes, until, upTo, valuesOf } from "./fixtures.ts";

async function filled(values, settings = {}) {
  const queue = await started();
  await queue.createTopic("t", settings);
  const topic = queue.topic("t");
  const outcomes = await Promise.all(values.map((value) => topic.publish({ value })));
  const lag = async () => (await queue.groups())[0].lag;
  return { queue, topic, outcomes, lag };
}

describe("publish and read", () => {
  it("keeps the order of calls that are not awaited, and numbers them without gaps", async () => {
    const { topic, outcomes } = await filled(upTo(20_000));
    expect(outcomes.map(({ offset }) => offset)).toEqual(upTo(20_000));
    expect(await valuesOf(topic.read())).toEqual(upTo(20_000));
    expect(await valuesOf(topic.read({ from: 19_998 }))).toEqual([19_998, 19_999]);
  });

  it("stores what a buffer had at the call, and any name of a header", async () => {
    const topic = (await filled([])).queue.topic("t", bytes());
    const memory = Buffer.from("ä");
    const headers = JSON.parse('{"__proto__":"😀","$bytes":""}');
    const stored = topic.publish({ key: memory, value: memory, headers });
    memory.fill(0);
    await stored;
    const { value: message } = await topic.read().next();
    expect([message.key, `${message.value}`, Object.entries(message.headers)]).toEqual([
      "ä",
      "ä",
      Object.entries(headers),
    ]);
  });

  it("reads from a time on, and follows until its signal aborts", async () => {
    const { topic } = await filled([]);
    for (const value of [10, 30, 20]) await topic.publish({ value, timestampMs: value });
    expect(await valuesOf(topic.read({ from: new Date(11) }))).toEqual([30, 20]);
    const ending = new AbortController();
    const following = topic.read({ from: 3, follow: true, signal: ending.signal });
    const next = following.next();
    await topic.publish({ value: "new" });
    expect((await next).value.value).toBe("new");
    const rest = valuesOf(following);
    ending.abort();
    expect(await rest).toEqual([]);
  });

  it.each([
    ["unknown-topic", (queue) => queue.topic("other").publish({ value: 1 })],
    ["unknown-topic", (queue) => queue.topic("t").publish({ value: 1, partition: 1 })],
    ["unknown-topic", (queue) => queue.topic("other").subscribe({ group: "g" }).next()],
    ["unknown-topic", (queue) => queue.topic("other").work({ group: "g" }, () => {}).done],
    ["invalid-option", (queue) => queue.topic("t").publish({ dish: "no value" })],
    ["invalid-option", (queue) => queue.topic("t").publish({ key: 42, value: 1 })],
    ["invalid-option", (queue) => queue.createTopic("u", { retention: { days: 7 } })],
    ["invalid-option", (queue) => queue.deleteGroup(undefined)],
    ["invalid-option", () => createMessageQueue({ voters: ["a", "b"] })],
    ["invalid-name", (queue) => queue.createTopic("../t")],
    ["invalid-partitions", (queue) => queue.createTopic("u", { partitions: 0 })],
    ["too-many", (queue) => queue.createTopic("u", { partitions: 10_000 })],
    ["too-large", (queue) => queue.topic("t").publish({ value: "x".repeat(2e6) })],
    ["out-of-range", (queue) => queue.topic("t").read({ from: 5 }).next()],
  ])("names a caller's mistake, and goes on: %s (%#)", async (code, call) => {
    const { queue, topic } = await filled([1]);
    await expect(call(queue)).rejects.toMatchObject({ code });
    expect(await topic.publish({ value: 2 })).toEqual({
      kind: "committed",
      partition: 0,
      offset: 1,
    });
  });

  it("begins anew, for publishers and groups, when a topic is made again under its name", async () => {
    const { queue, topic } = await filled([1, 2]);
    const batches = topic.subscribe({ group: "g", sessionTimeoutMs: 2_000 });
    await (await batches.next()).value.commit();
    await queue.deleteTopic("t");
    expect([await queue.createTopic("t"), await queue.createTopic("t")]).toEqual([true, false]);
    await topic.publish({ value: 3 });
    expect((await batches.next()).value.messages).toMatchObject([{ offset: 0, value: 3 }]);
  });

  it("stores what was published before it closes, and rejects what comes later", async () => {
    const { queue, topic } = await filled([]);
    const last = topic.publish({ value: 1 });
    await queue.close();
    expect(await last).toMatchObject({ kind: "committed" });
    expect(await topic.publish({ value: 2 })).toMatchObject({ kind: "rejected", reason: "closed" });
  });
});

describe("subscribe", () => {
  it("gives the next member what was not committed", async () => {
    const { topic, lag } = await filled(upTo(6));
    const first = topic.subscribe({ group: "g", maxMessages: 2 });
    await (await first.next()).value.commit();
    const { value: uncommitted } = await first.next();
    await first.return();
    expect(await uncommitted.commit()).toEqual({ kind: "rejected" });
    expect(await lag()).toBe(4);
    expect(await valuesOf((await topic.subscribe({ group: "g" }).next()).value.messages)).toEqual([
      2, 3, 4, 5,
    ]);
  });

  it("hands a partition over only when its batch is dealt with, and explains the wait", async () => {
    const { queue, topic } = await filled([], { partitions: 2 });
    for (const value of [1, 2]) await topic.publish({ partition: 1, value });
    const first = topic.subscribe({ group: "g", maxMessages: 1 });
    const { value: batch } = await first.next();
    const second = topic.subscribe({ group: "g" }).next();
    await until(() => expect(batch.signal.aborted).toBe(true));
    expect(queue.explain()).toEqual([expect.stringContaining('the group "g" waits')]);
    expect(await batch.commit()).toEqual({ kind: "committed" });
    void first.next();
    expect(await valuesOf((await second).value.messages)).toEqual([2]);
  });

  it("gives all before a message that it cannot decode, and then names that", async () => {
    const { queue, topic } = await filled([1]);
    await queue.topic("t", text()).publish({ value: "{" });
    const batches = topic.subscribe({ group: "g" });
    expect(await valuesOf((await batches.next()).value.messages)).toEqual([1]);
    await expect(batches.next()).rejects.toThrow("message 1 of partition 0 cannot be decoded");
  });
});

describe("work", () => {
  it("runs as many jobs at once as it may and no more, each once", async () => {
    const { topic, lag } = await filled(upTo(50), { partitions: 3 });
    let open;
    const gate = new Promise((resolve) => (open = resolve));
    const begun = [];
    topic.work({ group: "g", concurrency: 7 }, ({ value }) => (begun.push(value), gate));
    await until(() => expect(begun).toHaveLength(7));
    expect([await lag(), begun.length]).toEqual([50, 7]);
    open();
    await until(async () => expect(await lag()).toBe(0));
    expect(begun.toSorted((a, b) => a - b)).toEqual(upTo(50));
  });

  it("lets neither a delayed nor a failing job hold up others, and keeps the one that it gives up", async () => {
    const { queue, topic, lag } = await filled(["bad"]);
    await topic.publish({ value: "in a year", delayMs: 3e10 });
    await topic.publish({ value: "soon", delayMs: 30 });
    const [runs, warnings] = [[], []];
    topic.work(
      { group: "g", attempts: 3, backoffMs: 1, onWarning: (each) => warnings.push(each) },
      ({ value, attempt }) => {
        runs.push([value, attempt].join(" "));
        if (value === "bad") throw new Error("no such address");
      },
    );
    await until(async () => expect([await lag(), warnings.length]).toEqual([1, 3]));
    expect(runs.toSorted((a, b) => a.localeCompare(b))).toEqual([
      "bad 1",
      "bad 2",
      "bad 3",
      "soon 1",
    ]);
    const headers = {
      "quorate-origin": "t/0/0",
      "quorate-attempts": "3",
      "quorate-error": "Error: no such address",
    };
    expect((await queue.topic("t.dead").read().next()).value).toMatchObject({
      value: "bad",
      headers,
    });
    await expect(topic.subscribe({ group: "g" }).next()).rejects.toMatchObject({
      code: "other-protocol",
    });
  });

  it("does not read a batch anew for each job that comes due out of order", async () => {
    const { queue, topic, lag } = await filled([]);
    const fetch = vi.spyOn(MessageQueue.partsOf(queue).broker, "fetch");
    let open;
    const gate = new Promise((resolve) => (open = resolve));
    let failed = 0;
    await Promise.all(upTo(1_000).map(() => topic.publish({ value: ".".repeat(500) })));
    // They fail in another order than that of their offsets.
    topic.work(
      { group: "g", concurrency: 1_000, backoffMs: 0, onWarning() {} },
      async ({ attempt, offset }) => {
        if (attempt > 1) return;
        if (++failed === 1_000) open();
        for (let turn = 0; turn <= offset % 100; turn++) await gate;
        throw new Error("later");
      },
    );
    await gate;
    await until(async () => expect(await lag()).toBe(0));
    expect(fetch.mock.calls.length).toBeLessThan(100);
  });

  it("counts no attempt that its own stop has broken off", async () => {
    const { topic } = await filled([1]);
    const attempts = [];
    for (const count of [1, 2]) {
      const worker = topic.work({ group: "g", attempts: 1 }, ({ attempt, signal }) => {
        attempts.push(attempt);
        return new Promise((_, reject) => signal.addEventListener("abort", reject));
      });
      await until(() => expect(attempts).toHaveLength(count));
      await worker.stop();
    }
    expect(attempts).toEqual([1, 1]);
  });
});

describe("three nodes", () => {
  it("store each message of another process once and in order, while the leader goes", async () => {
    const { voters, leader, transportOf } = await threeNodes();
    await using client = connectMessageQueue(
      { nodes: voters },
      { transport: await transportOf("app") },
    );
    await client.createTopic("t");
    const topic = client.topic("t");
    const outcomes = upTo(20_000).map((value) => topic.publish({ value }));
    await outcomes[0];
    await (await leader()).queue.close();
    await Promise.all(outcomes);
    expect(await valuesOf(topic.read())).toEqual(upTo(20_000));
  });

  it("never say of a message that it is committed without a majority", async () => {
    const { nodes, leader } = await threeNodes({ timeoutMs: 500 });
    await until(() => nodes[0].queue.createTopic("t"));
    const last = await leader();
    await Promise.all(nodes.filter((node) => node !== last).map(({ queue }) => queue.close()));
    expect((await last.queue.topic("t").publish({ value: 1 })).kind).not.toBe("committed");
    await until(() => expect(last.queue.explain()).not.toEqual([]));
  });
});
