// reopen-cluster.mjs DIRECTORY: starts the cluster of a release's `encrypted-cluster/write.mjs`,
// writes to it, and prints its contents as JSON. Its node runs this same file.
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { ClusterNodes, openClusterDirectory, runNode } from "@quorate/cluster/nodes/internal";
import { utf8 } from "@quorate/kv";
import { createLeaderlessClient } from "@quorate/leaderless-store";
import { connectMessageQueue } from "@quorate/message-queue";

const argument = process.argv[2];
const parts = { shards: ["stock"], queue: true, files: true };
if (process.send) await runNode({ ...JSON.parse(argument), ...parts, leaderless: ["carts"] });

const directory = await openClusterDirectory(join(argument, "data"), { nodes: 1 });
const program = fileURLToPath(import.meta.url);
const cluster = await ClusterNodes.open(directory, {
  program,
  keys: join(argument, "keys"),
  ...parts,
});
try {
  await cluster.start();
  const { ids: nodes, transport } = cluster.known;
  const stock = cluster.stores.get("stock");
  const carts = createLeaderlessClient({ nodes, name: "carts" }, { transport });
  const queue = connectMessageQueue({ nodes }, { transport });
  await queue.topic("orders").publish({ key: "table-3", value: "cake" });
  const orders = [];
  for await (const { value } of queue.topic("orders").read()) orders.push(value);
  const found = {
    directory,
    noodles: utf8((await stock.get("noodles")).value),
    write: (await stock.put("noodles", "39")).kind,
    config: await cluster.config.set("bar", "open"),
    cart: (await carts.get("ada")).values.map(utf8),
    file: String(await cluster.files.readFile("/menus/today")),
    fileStatus: await cluster.files.status("/menus/today"),
    orders,
    lag: await queue.lag("kitchen"),
  };
  await queue.close();
  console.log(JSON.stringify(found));
} finally {
  await cluster.stop();
}
