import { MemoryFileSystem } from "@quorate/runtime/testing";
import { expect, it } from "vitest";
import { countJobs } from "../src/jobs/job-lookup.ts";
import { started, upTo, valuesOf } from "./fixtures.ts";
import { virtualQueue } from "./worker-fixtures.ts";

it("reports more results than one exchange holds, while jobs arrive", async () => {
  const { clock, connect, publish, sleep, lag } = await virtualQueue();
  await publish(upTo(5_200));
  const app = await connect();
  const finished = sleep(300);
  const values = [];
  app.work({ concurrency: 6_000 }, ({ value }) => finished.then(() => values.push(value)));
  await clock.advance(300);
  await publish([5_200]);
  await clock.advance(300);
  expect(app.calls.map(({ argument }) => argument.results?.length)).toContain(5_000);
  const [runs, distinct] = [values.length, new Set(values).size];
  expect({ runs, distinct, lag: await lag() }).toEqual({ runs: 5_201, distinct: 5_201, lag: 0 });
});

it("counts and runs a key's backlog of more bytes than one round reads, while jobs arrive", async () => {
  const { clock, broker, connect, publish, run, lag } = await virtualQueue({ groups: ["g"] });
  await publish(
    upTo(60).map((at) => `${at}`.padEnd(300_000)),
    { key: "busy" },
  );
  expect(await run(countJobs(broker, { group: "g", topic: "t" }))).toMatchObject({ waiting: 60 });
  const values = [];
  (await connect()).work({ ordered: true, concurrency: 10 }, ({ value }) =>
    values.push(parseInt(value)),
  );
  await publish(["60"], { key: "busy" });
  await clock.advance(1_000);
  expect([values, await lag()]).toEqual([upTo(61), 0]);
});

it("grants large jobs in several responses, while jobs arrive", async () => {
  const { clock, connect, publish, lag } = await virtualQueue();
  await publish(upTo(9).map((at) => `${at}`.padEnd(300_000)));
  const app = await connect();
  const values = [];
  app.work({ concurrency: 100 }, ({ value }) => values.push(parseInt(value)));
  await publish(["9"]);
  await clock.advance(300);
  expect([values, await lag()]).toEqual([upTo(10), 0]);
  expect(Math.max(...app.calls.map(({ bytes }) => bytes))).toBeLessThan(1_300_000);
});

it("publishes in order to more partitions than it writes to concurrently", async () => {
  const { queue, run } = await virtualQueue({ partitions: 300 });
  const topic = queue.topic("t");
  const publishTwice = async (partition) => {
    await topic.publish({ partition, value: 0 });
    return topic.publish({ partition, value: 1 });
  };
  expect(await run(Promise.all(upTo(300).map(publishTwice)))).toMatchObject(
    upTo(300).map((partition) => ({ partition, offset: 1 })),
  );
});

it("restores a backup file of several reads, with more positions than it sends concurrently", async () => {
  const fileSystem = new MemoryFileSystem();
  const source = await started({ directory: "/source" }, { fileSystem });
  const groups = upTo(40).map((at) => `g${at}`);
  await source.createTopic("t", { groups });
  const values = upTo(2).map((at) => `${at}`.repeat(600_000));
  for (const value of values) await source.topic("t").publish({ value });
  await source.backup("/backup");
  const target = await started({ directory: "/target" }, { fileSystem });
  await target.restore("/backup");
  expect(await valuesOf(target.topic("t").read())).toEqual(values);
  const restored = [...target.raft.machine.state.groups].filter(
    ([, { positions }]) => positions.size === 1,
  );
  expect(new Set(restored.map(([name]) => name))).toEqual(new Set(groups));
});
