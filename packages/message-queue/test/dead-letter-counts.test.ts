import { seededRandom } from "@quorate/runtime";
import { renderMetrics } from "@quorate/runtime/metrics";
import { expect, test, vi } from "vitest";
import { MAX_GROUPS } from "../src/core/state.ts";
import { censusOf } from "../src/internal.ts";
import { virtualQueue } from "./worker-fixtures.ts";

const fail = () => Promise.reject(new Error("failed"));

/** Starts a failing worker on each topic, with the given dead-letter topic. */
async function failingTopics(deadLettersByTopic) {
  const fixture = await virtualQueue();
  const { clock, queue, run } = fixture;
  for (const [name, deadLetters] of Object.entries(deadLettersByTopic)) {
    await run(queue.createTopic(name, { partitions: 2 }));
    queue.topic(name).work({ group: name, attempts: 1, deadLetters, onWarning() {} }, fail);
  }
  const count = async () => {
    await clock.advance(500);
    censusOf(queue.metrics());
    await clock.advance(100);
    return censusOf(queue.metrics()).deadLetters;
  };
  return { ...fixture, count };
}

test.each([1, 2, 3])(
  "the count of dead letters equals their list, in default, named and shared topics (seed %i)",
  async (seed) => {
    const topics = {
      mail: "failed",
      sms: "failed",
      pdf: "pdf.dead",
      fax: "pdf.dead",
      tax: "tax.dead",
    };
    const { queue, broker, run, count } = await failingTopics(topics);
    const random = seededRandom(seed);
    const pick = (all) => all[Math.floor(random.next() * all.length)];
    const lettersOf = (name) => queue.topic(name).deadLetters({ topic: topics[name] });
    const idsOf = async (name) => {
      const ids = [];
      for await (const { id } of lettersOf(name).list()) ids.push(id);
      return ids;
    };
    for (let step = 0; step < 40; step++) {
      const name = pick(Object.keys(topics));
      const id = pick(await run(idsOf(name)));
      const action = id ? pick(["publish", "publish", "retry", "discard", "expire"]) : "publish";
      if (action === "publish") await run(queue.topic(name).publish({ value: step }));
      else if (action === "expire") {
        const key = `${broker.state.topics.get(topics[name]).id}/0`;
        await run(broker.command("dropBefore", { key, offset: Number(id.split("-")[1]) }));
      } else await run(lettersOf(name)[action](id));
      const counted = await count();
      for (const each of Object.keys(topics)) {
        const { length } = await run(idsOf(each));
        expect(counted.get(each), `${each} in step ${step}`).toEqual(
          length > 0 ? { count: length, topics: [topics[each]] } : undefined,
        );
      }
    }
  },
);

test("the metric counts a named dead-letter topic, and an unchanged queue is not read again", async () => {
  const { queue, broker, run, count, publish } = await failingTopics({ mail: "failed" });
  await run(queue.topic("mail").publish({ value: 1 }));
  await publish([1]);
  await count();
  await publish([2]);
  const fetch = vi.spyOn(broker, "fetch");
  await count();
  expect(fetch).not.toHaveBeenCalled();
  expect(await renderMetrics({ queue })).toContain('dead_letters{name="queue",topic="mail"} 1');
});

test("only what workers have dead-lettered counts, whatever else the topics hold", async () => {
  const { queue, broker, run, count } = await failingTopics({ mail: "failed", sms: "sms.dead" });
  for (const name of ["failed", "audit"]) await run(queue.createTopic(name, { partitions: 1 }));
  await run(queue.topic("failed").publish({ value: "an ordinary message" }));
  const audit = queue.topic("audit");
  for (const name of ["mail", "sms"]) await run(queue.topic(name).publish({ value: 1 }));
  await count();
  queue
    .topic("sms.dead")
    .work({ group: "audit" }, ({ value, headers }) => audit.publish({ value, headers }));
  await count();
  expect(broker.state.partitions.get(`${broker.state.topics.get("audit").id}/0`).end).toBe(1);
  expect(Object.fromEntries(await count())).toEqual({
    mail: { count: 1, topics: ["failed"] },
    sms: { count: 1, topics: ["sms.dead"] },
  });
});

test("a letter is stored in a named topic although the queue has no room for another group", async () => {
  const { queue, broker, run, count } = await failingTopics({ mail: "failed" });
  await count();
  const full = vi.spyOn(broker.state.groups, "size", "get").mockReturnValue(MAX_GROUPS);
  await run(queue.topic("mail").publish({ value: 1 }));
  await count();
  full.mockRestore();
  expect(
    await run(queue.topic("mail").deadLetters({ topic: "failed" }).discard("all")),
  ).toMatchObject({ resolved: 1 });
});

test("a count reads a bounded amount, has the right total, and becomes exact later", async () => {
  const { clock, queue, run, count } = await failingTopics({ mail: "failed", sms: "failed" });
  const value = "x".repeat(200_000);
  for (let each = 0; each < 50; each++) await run(queue.topic("mail").publish({ value }));
  await clock.advance(500);
  await run(queue.topic("sms").publish({ value: 1 }));
  const counts = async () => [...(await count())].map(([name, each]) => [name, each.count]);
  expect(await counts()).toEqual([["mail", 51]]);
  expect(await counts()).toEqual([
    ["mail", 50],
    ["sms", 1],
  ]);
});
