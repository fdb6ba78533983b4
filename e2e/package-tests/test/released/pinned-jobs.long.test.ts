import { join } from "node:path";
import { setImmediate } from "node:timers/promises";
import { createMessageQueue } from "@quorate/message-queue";
import { describe, expect, it, vi } from "vitest";
import { releases, storedData } from "./releases.ts";

const until = (check) => vi.waitFor(check, { timeout: 60_000, interval: 5 });

/** Runs two workers that add each deposit to one balance, and yield between the read and the write. */
async function balanceAfter(queue, count) {
  let balance = 0;
  let finished = 0;
  for (const _ of [1, 2]) {
    queue.topic("deposits").work({ group: "ledger", concurrency: 1 }, async ({ value }) => {
      const before = balance;
      await setImmediate();
      balance = before + value;
      finished++;
    });
  }
  await until(() => expect(finished).toBe(count));
  return balance;
}

describe.each(releases("pinned-jobs"))("pinned jobs that $release stored", (recording) => {
  it.each(["logged", "checkpointed"])("stay on one worker in a %s queue", async (name) => {
    const directory = join(await storedData(recording), name);
    await using queue = await createMessageQueue({ directory });
    expect(await balanceAfter(queue, 20)).toBe(2_000);
  });
});
