// Measures the costs that must not grow with the number of partitions or delayed jobs.
import { type BenchOptions, defineBench, measured, type Sample } from "@quorate/bench";
import { mkdtemp, rm } from "node:fs/promises";
import { join } from "node:path";
import { monitorEventLoopDelay } from "node:perf_hooks";
import { setTimeout as sleep } from "node:timers/promises";
import { createMessageQueue, type MessageQueue } from "../src/index.ts";

const MAX_STALL_MS = 100;
const PUBLISH_BATCH = 1_000;
const POLL_MS = 50;

export default defineBench(async (options) => {
  const idle = (partitions: number) => () =>
    withQueue(options, (queue) => idleCpu(queue, partitions, options.quick ? 100 : 10_000));
  return [
    await measured(options, {
      case: "jobs: idle worker and node, 5,000 partitions",
      unit: "% of a core",
      ours: idle(options.quick ? 20 : 5_000),
      peers: { "one partition": idle(1) },
    }),
    await measured(options, {
      case: "jobs: longest event-loop stall, 250,000 delayed jobs",
      unit: "ms",
      ours: () =>
        withQueue(options, (queue) => longestStall(queue, options.quick ? 1_000 : 250_000)),
      goal: ({ ours }) => ({ goal: MAX_STALL_MS, met: ours <= MAX_STALL_MS }),
    }),
  ];
});

async function withQueue(
  options: BenchOptions,
  measure: (queue: MessageQueue) => Promise<Sample>,
): Promise<Sample> {
  const directory = await mkdtemp(join(options.dataDirectory, "queue-"));
  try {
    await using queue = await createMessageQueue({ directory });
    return await measure(queue);
  } finally {
    await rm(directory, { recursive: true });
  }
}

/** Runs a job in every partition first, so that the worker is known to own them all. */
async function idleCpu(queue: MessageQueue, partitions: number, idleMs: number): Promise<Sample> {
  await queue.createTopic("t", { partitions });
  const topic = queue.topic("t");
  await Promise.all(
    Array.from({ length: partitions }, (_, partition) => topic.publish({ value: 1, partition })),
  );
  let remaining = partitions;
  await new Promise<void>((resolve, reject) => {
    const options = { group: "g", concurrency: 100 };
    topic.work(options, () => --remaining === 0 && resolve()).done.catch(reject);
  });
  // Lets the last commits and the garbage collection after them finish.
  await sleep(idleMs);
  const before = process.cpuUsage();
  const startMs = performance.now();
  await sleep(idleMs);
  const { user, system } = process.cpuUsage(before);
  return { value: (100 * (user + system)) / 1_000 / (performance.now() - startMs) };
}

/** Covers publishing the jobs, scheduling them, checkpoints, and the takeover by a new worker. */
async function longestStall(queue: MessageQueue, count: number): Promise<Sample> {
  await queue.createTopic("t");
  const topic = queue.topic("t");
  const delays = monitorEventLoopDelay({ resolution: 1 });
  delays.enable();
  const publish = async (total: number, value: string, delayMs: number): Promise<void> => {
    for (let left = total; left > 0; left -= PUBLISH_BATCH)
      await Promise.all(
        Array.from({ length: PUBLISH_BATCH }, () => topic.publish({ value, delayMs })),
      );
  };
  const first = topic.work({ group: "g" }, () => {});
  await publish(count, "delayed", 3_600_000);
  while ((await queue.lag("g"))[0]?.jobs !== count) await sleep(POLL_MS);
  await first.stop();

  const second = topic.work({ group: "g" }, () => {});
  // At full size this is 25 MB, which causes three checkpoints that include all the jobs.
  await publish(count / 10, "x".repeat(1_000), 0);
  await sleep(count / 100);
  await second.stop();
  delays.disable();
  return { value: delays.max / 1e6 };
}
