// Writes the directory `stored`: three restore points, of which two hold only the changed jobs.
// The argument is a free port.
import { execFile } from "node:child_process";
import { setTimeout as sleep } from "node:timers/promises";
import { fileURLToPath } from "node:url";
import { promisify } from "node:util";
import { ClusterApp } from "@quorate/cluster/app";

const PORT = Number(process.argv[2]);
const program = new URL("program.mjs", import.meta.url);
const stores = () => ({ shards: ["stock"] });
const app = new ClusterApp({ name: "shop", program, stores, queue: true });
const cluster = await app.start({ directory: "cluster", nodes: 1, port: PORT });
await cluster.queue.createTopic("jobs", { groups: ["mail"] });
const topic = cluster.queue.topic("jobs");
const worker = topic.work({ group: "mail" }, () => {});
const publish = (jobId, value) =>
  topic.publish({ jobId, value, delayMs: 365 * 86_400_000, replace: true });

async function backUp() {
  await sleep(1_000);
  const command = ["backup", "create", "stored", "--port", `${PORT}`];
  await promisify(execFile)(process.execPath, [fileURLToPath(program), ...command]);
}

for (let at = 0; at < 50; at++) await publish(`job-${at}`, "first");
await backUp();
await publish("job-50", "added");
await topic.jobs({ group: "mail" }).cancel("job-10");
await backUp();
await publish("job-20", "replaced");
await backUp();
await worker.stop();
await cluster.stop();
