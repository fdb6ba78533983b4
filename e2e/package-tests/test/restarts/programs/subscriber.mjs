import { connectMessageQueue } from "@quorate/message-queue";
import { neverExpiring, ready, record, serverAddress, work } from "./drill.mjs";

const queue = connectMessageQueue({ nodes: [serverAddress] });
const limits = neverExpiring("sessionTimeoutMs", "rebalanceTimeoutMs");
ready();

const stopping = new AbortController();
process.once("SIGTERM", () => stopping.abort());
const options = { group: "billing", signal: stopping.signal, ...limits };
for await (const batch of queue.topic("orders").subscribe(options)) {
  await Promise.all(batch.messages.map(({ value }) => work(value)));
  const { kind } = await batch.commit();
  for (const { value } of batch.messages) {
    record(kind === "committed" ? "done" : "failed", value, kind);
  }
}
await queue.stop();
