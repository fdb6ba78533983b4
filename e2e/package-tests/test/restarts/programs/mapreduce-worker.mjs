import { startWorker, threadTasks } from "@quorate/mapreduce/cluster";
import { createTcpTransport } from "@quorate/transport/tcp";
import { addresses, index, ready, serverAddress } from "./drill.mjs";

const nodeId = `worker-${index}`;
const peers = { master: serverAddress, "worker-0": addresses[0], "worker-1": addresses[1] };
const transport = createTcpTransport({ nodeId, clusterId: "words", listen: peers[nodeId], peers });
await transport.start();
const tasks = threadTasks();
const options = { masters: ["master"], directory: nodeId, heartbeatMs: 50 };
const worker = await startWorker(options, { transport, runTask: tasks.runTask });
ready();

process.once("SIGTERM", async () => {
  await worker.stop();
  await tasks.stop();
  await transport.stop();
});
