/** @module-tag long */
import { rm } from "node:fs/promises";
import { join } from "node:path";
import { createFileSystem, createStorageNode } from "@quorate/file-system";
import { createKvClient, KvStateMachine, serveKv } from "@quorate/kv";
import { createMessageQueue } from "@quorate/message-queue";
import { createRaftNode } from "@quorate/raft";
import { createMemoryNetwork } from "@quorate/transport";
import { describe, expect, it, onTestFinished } from "vitest";
import { releases, unpacked } from "./releases.ts";

describe.each(releases("queue-and-files"))("what $release has stored", (kept) => {
  async function stored() {
    const folder = await unpacked(kept, ["stored"]);
    onTestFinished(() => rm(folder, { recursive: true }));
    return join(folder, "stored");
  }

  it("in a queue has every message, and the job that waits", async () => {
    await using queue = await createMessageQueue({ directory: join(await stored(), "queue") });
    const topic = queue.topic("numbers");
    await topic.publish({ value: 100 });
    const values = [];
    for await (const { value } of topic.read()) values.push(value);
    expect(values).toEqual(Array.from({ length: 101 }, (_, at) => at));
    expect(await queue.lag("workers")).toMatchObject([{ offset: 100, jobs: 1 }]);
  });

  it("in a file system has every byte", async () => {
    const folder = await stored();
    const transport = createMemoryNetwork().transport("n1");
    await transport.start();
    await using raft = createRaftNode(
      { voters: ["n1"], directory: join(folder, "names") },
      { transport, machine: new KvStateMachine() },
    );
    onTestFinished(serveKv(raft, transport));
    await raft.start();
    const world = { transport, kv: createKvClient({ nodes: ["n1"] }, { transport }) };
    onTestFinished(() => world.kv.stop());
    await using node = createStorageNode({ directory: join(folder, "blocks") }, world);
    await node.start();
    expect(String(await createFileSystem({}, world).readFile("/logs/today"))).toBe(
      `${"an order\n".repeat(20_000)}one more`,
    );
  });
});
