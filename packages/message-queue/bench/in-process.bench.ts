import { defineBench, measured } from "@quorate/bench";
import { mkdtemp, rm } from "node:fs/promises";
import { join } from "node:path";
import { createMessageQueue, type NewMessage, text } from "../src/index.ts";

const PUBLISHERS = 1_000;
const value = "x".repeat(100);

/** Measures one node with a data directory, whose clients run in the same process. */
export default defineBench(async (options) => {
  const count = options.quick ? 2_000 : 100_000;
  const directory = await mkdtemp(join(options.dataDirectory, "queue-"));
  const queue = await createMessageQueue({ directory });
  const topic = queue.topic("t", text());
  const publishAll = (newMessage: () => NewMessage<string>): Promise<unknown> => {
    const publish = async (): Promise<void> => {
      for (let left = count / PUBLISHERS; left > 0; left--) {
        const outcome = await topic.publish(newMessage());
        if (outcome.kind !== "committed") throw new Error(outcome.message);
      }
    };
    return Promise.all(Array.from({ length: PUBLISHERS }, publish));
  };
  const fill = () => publishAll(() => ({ value }));
  let lastId = 0;
  // With a short window, any number of runs stays below the limit on job IDs.
  const fillWithIds = () =>
    publishAll(() => ({ value, jobId: `${++lastId}`, deduplicateForMs: 3_000 }));
  const subscribe = async (group: string): Promise<void> => {
    for await (const batch of topic.subscribe({ group })) {
      await batch.commit();
      if (batch.messages.at(-1)!.offset >= count - 1) return;
    }
  };
  const work = (group: string): Promise<void> => {
    const worker = topic.work({ group, concurrency: 100 }, ({ offset }): void => {
      if (offset === count - 1) void worker.stop();
    });
    return worker.done;
  };
  const rate = (name: string, run: (group: string) => Promise<unknown>) =>
    measured(options, {
      case: `in process: ${name}`,
      unit: "messages/s",
      ours: async () => {
        const startMs = performance.now();
        await run(`${startMs}`);
        return { value: (1_000 * count) / (performance.now() - startMs) };
      },
    });
  try {
    await queue.createTopic("t");
    await fill();
    return [
      await rate("publish, 1,000 concurrent calls", fill),
      await rate("publish with job IDs", fillWithIds),
      await rate("subscribe and commit", subscribe),
      await rate("work, concurrency 100", work),
    ];
  } finally {
    await queue.close();
    await rm(directory, { recursive: true });
  }
});
