// Made the folder `stored`.
import { createFileSystem, createStorageNode } from "quorate/file-system";
import { createKvClient, KvStateMachine, serveKv } from "quorate/kv";
import { createMessageQueue } from "quorate/message-queue";
import { createRaftNode } from "quorate/raft";
import { createMemoryNetwork } from "quorate/transport";

const queue = await createMessageQueue({ directory: "stored/queue", checkpointBytes: 4_096 });
await queue.createTopic("numbers");
const topic = queue.topic("numbers");
for (let value = 0; value < 100; value++) await topic.publish({ value, delayMs: value === 7 ? 1e13 : 0 });
await new Promise((resolve) => topic.work({ group: "workers" }, ({ value }) => value === 99 && resolve()));
await queue.close();

const transport = createMemoryNetwork().transport("n1");
await transport.start();
const raft = createRaftNode({ voters: ["n1"], directory: "stored/names" }, { transport, machine: new KvStateMachine() });
serveKv(raft, transport);
await raft.start();
const world = { transport, kv: createKvClient({ nodes: ["n1"] }, { transport }) };
await createStorageNode({ directory: "stored/blocks" }, world).start();
const fs = createFileSystem({ copies: 1, blockBytes: 100_000 }, world);
await fs.writeFile("/logs/today", "an order\n".repeat(20_000));
await fs.append("/logs/today", "one more");
process.exit();
