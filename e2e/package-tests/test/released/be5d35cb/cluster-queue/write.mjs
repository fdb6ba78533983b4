// Writes the directory `stored`: a cluster that was created with a queue, and one that gained it.
import { ClusterApp } from "@quorate/cluster/app";

const program = new URL("program.mjs", import.meta.url);
const stores = () => ({ shards: ["rooms"] });
for (const [name, queue] of [["initial", true], ["added", false], ["added", true]]) {
  const app = new ClusterApp({ name: "hotel", program, stores, queue });
  const cluster = await app.start({ directory: `stored/${name}`, nodes: 1, port: 0 });
  await cluster.queue?.createTopic("jobs", { groups: ["mail"] });
  await cluster.queue?.topic("jobs").publish({ value: name });
  await cluster.stop();
}
