// An encrypted cluster with every optional part, whose only node n1 was replaced by n2.
// The key protects nothing but this fixture.
import { mkdirSync } from "node:fs";
import { resolve } from "node:path";
import { fileURLToPath } from "node:url";
import { ClusterNodes, openClusterFolder, runNode } from "@quorate/cluster/nodes";
import { createKey } from "@quorate/encryption";
import { createLeaderlessClient } from "@quorate/leaderless-store";
import { connectMessageQueue } from "@quorate/message-queue";

const parts = { shards: ["stock"], queue: true, files: true };
if (process.send) await runNode({ ...JSON.parse(process.argv[2]), ...parts, leaderless: ["carts"] });

mkdirSync("stored/data", { recursive: true });
await createKey("stored/keys");
const folder = await openClusterFolder(resolve("stored/data"), { nodes: 1, settings: { city: "Köln" } });
const program = fileURLToPath(import.meta.url);
const cluster = await ClusterNodes.open(folder, { program, keys: resolve("stored/keys"), ...parts });
try {
  await cluster.start();
  await cluster.stores.get("stock").put("noodles", "40");
  await cluster.config.set("kitchen", "closed");
  await cluster.members.replace("n1");

  const { ids: nodes, transport } = cluster.known;
  await createLeaderlessClient({ nodes, name: "carts" }, { transport }).put("ada", "soup");
  await cluster.files.writeFile("/menus/today", "Käsespätzle", { copies: 1, owner: "ada", mode: 0o640 });
  const queue = connectMessageQueue({ nodes }, { transport });
  await queue.createTopic("orders");
  const topic = queue.topic("orders");
  await topic.publish({ key: "table-1", value: "soup" });
  for await (const batch of topic.subscribe({ group: "kitchen" })) {
    await batch.commit();
    break;
  }
  await topic.publish({ key: "table-2", value: "tea" });
  await queue.close();
} finally {
  await cluster.stop();
}
process.exit();
