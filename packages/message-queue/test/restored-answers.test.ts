import { seededRandom } from "@quorate/runtime";
import { expect, it } from "vitest";
import { queueBackup } from "../src/backup/queue-backup.ts";
import { upTo } from "./fixtures.ts";
import { virtualQueue } from "./worker-fixtures.ts";

const DAY_MS = 86_400_000;

async function collect(items) {
  const all = [];
  for await (const item of items) all.push(item);
  return all;
}

/** Each operation takes a function that picks one of its arguments, and resolves with an answer. */
function operationsOn({ queue, sleep, connect }) {
  const topic = queue.topic("t");
  const jobs = (pick) => topic.jobs({ group: pick("g", "h", "i") });
  const job = (pick) => pick("a", "b", { partition: pick(0, 1), offset: pick(0, 1, 2, 3) });
  const message = (pick) => ({ value: pick("good", "bad"), key: pick("k", "l", "m") });
  return {
    publish: (pick) => topic.publish({ ...message(pick), delayMs: pick(0, DAY_MS) }),
    // A backup omits deduplication windows, so they end before the next operation.
    replace: (pick) =>
      topic.publish({
        ...message(pick),
        jobId: pick("a", "b"),
        delayMs: pick(0, DAY_MS, DAY_MS),
        replace: true,
        deduplicateForMs: 1,
      }),
    cancel: (pick) => jobs(pick).cancel(job(pick)),
    // `deadLettered` is documented as unknown after a restore.
    get: async (pick) => ({ ...(await jobs(pick).get(job(pick))), deadLettered: undefined }),
    counts: (pick) => jobs(pick).counts(),
    lag: (pick) => queue.lag(pick("g", "h", "i", "s")),
    grow: (pick) => queue.changeTopic("t", { partitions: pick(2, 3, 4) }),
    deleteGroup: () => queue.deleteGroup("i"),
    read: () => collect(topic.read()),
    letters: async () =>
      (await collect(topic.deadLetters().list())).map(({ value, group }) => [value, group]),
    resolve: (pick) =>
      topic.deadLetters({ group: pick("g", "h") })[pick("retry", "discard")]("all"),
    async work(pick) {
      const ran = [];
      const options = pick(
        { group: "g", ordered: false },
        { group: "h", from: "latest" },
        { group: "i" },
      );
      const worker = topic.work({ ...options, attempts: 1, onWarning() {} }, (each) => {
        ran.push(`${each.partition}/${each.offset}`);
        if (each.value === "bad") throw new Error("bad");
      });
      await sleep(20);
      await worker.stop();
      return ran.toSorted((a, b) => a.localeCompare(b));
    },
    async subscribe() {
      const { client } = await connect();
      const received = [];
      void sleep(20).then(() => client.stop());
      for await (const batch of client.topic("t").subscribe({ group: "s" })) {
        received.push(...batch.messages.map(({ offset }) => `${batch.partition}/${offset}`));
        await batch.commit();
      }
      return new Set(received);
    },
  };
}

async function answersOf(world, seed) {
  const random = seededRandom(seed);
  const pick = (...choices) => choices[Math.floor(random.next() * choices.length)];
  const operations = operationsOn(world);
  const answers = [];
  for (const _ of upTo(40)) {
    const name = pick(...Object.keys(operations), "replace", "replace", "work", "work", "cancel");
    const endMs = world.clock.now() + 50;
    const answer = operations[name](pick).catch((error) => error.code ?? Promise.reject(error));
    answers.push([name, await world.run(answer)]);
    await world.clock.advance(Math.max(2, endMs - world.clock.now()));
  }
  return answers;
}

/** The fields that a backup leaves out or rebuilds. Any other field must survive a restore. */
const OMITTED = new Set(
  Object.values({
    topicIds: ["id", "names", "deletedTopics"],
    producers: ["producers", "lastProducer", "forgottenProducer"],
    members: ["epoch", "protocol", "dispatches", "lease", "change"],
    repeatedRequests: ["resolveRequests", "restoredEnd"],
    summaries: ["delayRuns"],
    finishedJobs: ["jobIdTable", "buried"],
  }).flat(),
);

function fieldsOf({ state }) {
  const json = JSON.stringify(state, (field, value) => {
    if (OMITTED.has(field) || value?.size === 0) return undefined;
    return value instanceof Map ? Object.fromEntries(value) : value;
  });
  return JSON.parse(json.replaceAll(/[\da-f]{32}/g, (id) => state.names.get(id)));
}

it.each(upTo(16))("a restored queue answers as the original does (seed %i)", async (seed) => {
  const original = await virtualQueue({ partitions: 2, groups: ["g"] });
  const restored = await virtualQueue();
  await answersOf(original, `history ${seed}`);
  await restored.clock.advance(original.clock.now() - restored.clock.now());
  const source = queueBackup(original.queue);
  const chunks = await collect((await source.export(await source.capture())).chunks);
  await queueBackup(restored.queue).import([
    async function* () {
      yield* chunks;
    },
  ]);
  expect(fieldsOf(restored.broker)).toEqual(fieldsOf(original.broker));
  const expected = await answersOf(original, seed);
  for (const [at, answer] of (await answersOf(restored, seed)).entries())
    expect(answer, `operation ${at}: ${answer[0]}`).toEqual(expected[at]);
});
