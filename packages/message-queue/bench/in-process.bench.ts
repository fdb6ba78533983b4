import { defineBench, measured } from "@quorate/bench";
import { mkdtemp, rm } from "node:fs/promises";
import { join } from "node:path";
import { createMessageQueue, text } from "../src/index.ts";

const PUBLISHERS = 1_000;
const value = "x".repeat(100);

/** One node in a folder, and its users in the same process. */
export default defineBench(async (options) => {
  const count = options.quick ? 2_000 : 100_000;
  const directory = await mkdtemp(join(options.dataDirectory, "queue-"));
  const queue = await createMessageQueue({ directory });
  const topic = queue.topic("t", text());
  const publish = async (): Promise<void> => {
    for (let left = count / PUBLISHERS; left > 0; left--) await topic.publish({ value });
  };
  const fill = () => Promise.all(Array.from({ length: PUBLISHERS }, publish));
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
        const beganMs = performance.now();
        await run(`${beganMs}`);
        return { value: (1_000 * count) / (performance.now() - beganMs) };
      },
    });
  try {
    await queue.createTopic("t");
    await fill();
    return [
      await rate("publish, 1,000 at once", fill),
      await rate("subscribe and commit", subscribe),
      await rate("work, 100 at once", work),
    ];
  } finally {
    await queue.close();
    await rm(directory, { recursive: true });
  }
});
