// Writes the directory `stored`: the data of a queue node with an address, and a backup file.
import { createMessageQueue } from "@quorate/message-queue";
import { createMemoryNetwork } from "@quorate/transport";
import { rmSync } from "node:fs";

const network = createMemoryNetwork();
const queue = await createMessageQueue(
  { directory: "stored/node", listen: "queue:7000", checkpointBytes: 65_536 },
  { createTransport: (address) => network.transport(address) },
);
await queue.createTopic("orders");
await queue.topic("orders").publish({ value: "checkpointed" });
await queue.raft.takeSnapshot();
await queue.topic("orders").publish({ value: "logged" });
await queue.backup("stored/queue.backup");
await queue.close();
// The reserve is incompressible filler, which a node creates again.
rmSync("stored/node/reserve", { recursive: true });
