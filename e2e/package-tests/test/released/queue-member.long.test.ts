import { join } from "node:path";
import { createMessageQueue } from "@quorate/message-queue";
import { createMemoryNetwork } from "@quorate/transport";
import { describe, expect, it } from "vitest";
import { releases, storedData } from "./releases.ts";

async function valuesAfterPublishing(queue) {
  await queue.topic("orders").publish({ value: "new" });
  const values = [];
  for await (const { value } of queue.topic("orders").read()) values.push(value);
  return values;
}

describe.each(releases("queue-member"))(
  "a queue node with an address, of $release",
  (recording) => {
    it("opens with its checkpoint and its log", async () => {
      const network = createMemoryNetwork();
      await using queue = await createMessageQueue(
        { directory: join(await storedData(recording), "node"), listen: "queue:7000" },
        { createTransport: (address) => network.transport(address) },
      );
      expect(await valuesAfterPublishing(queue)).toEqual(["checkpointed", "logged", "new"]);
    });

    it("wrote a backup file that can be restored", async () => {
      await using queue = await createMessageQueue();
      await queue.restore(join(await storedData(recording), "queue.backup"));
      expect(await valuesAfterPublishing(queue)).toEqual(["checkpointed", "logged", "new"]);
    });
  },
);
