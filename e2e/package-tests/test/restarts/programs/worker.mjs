import { connectMessageQueue } from "@quorate/message-queue";
import { neverExpiring, ready, record, serverAddress, work } from "./drill.mjs";

const queue = connectMessageQueue({ nodes: [serverAddress] });
const limits = neverExpiring("sessionTimeoutMs", "rebalanceTimeoutMs");
const worker = queue
  .topic("orders")
  .work({ group: "senders", concurrency: 20, ...limits }, async ({ value, signal }) => {
    await work(value, signal);
    record("done", value);
  });
ready();

process.once("SIGTERM", () => void worker.stop());
await worker.done;
await queue.stop();
