// A server with a slow action and a failing job, for telemetry.drill.test.ts, which also converts
// its imports to CommonJS.
import { createServer } from "node:http";
import { createMessageQueue } from "quorate/message-queue";
import { connect, replicate } from "quorate/raft";

function buy(state) {
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 100);
  return ++state.sold;
}

async function main() {
  await import("./logger.mjs");
  const shop = { state: { sold: 0 }, actions: { buy } };
  const node = await replicate({
    ...shop,
    directory: "data",
    listen: "127.0.0.1:0",
    serveClients: true,
  });
  const client = await connect({ nodes: node.address });
  const queue = await createMessageQueue();
  await queue.createTopic("mail", { groups: ["senders"] });
  const mail = queue.topic("mail");
  mail.work({ group: "senders", attempts: 2, backoffMs: 10 }, ({ value }) => {
    throw new Error(`the mailbox of ${value} is full`);
  });
  const handle = async ({ url }, response) => {
    await client.actions.buy();
    await mail.publish({ value: url.slice(1), jobId: url.slice(1) });
    response.end();
  };
  const server = createServer((...exchange) => void handle(...exchange));
  server.listen(0, "127.0.0.1", () => console.log(`http://127.0.0.1:${server.address().port}`));
  const { stopTelemetry } = await import("./telemetry.mjs");
  process.once("SIGTERM", () => void stopTelemetry().then(() => process.exit()));
}

void main();
