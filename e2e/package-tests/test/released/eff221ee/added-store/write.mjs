import { ClusterApp } from "@quorate/cluster/app";

const program = new URL("program.mjs", import.meta.url);
for (const stores of [["rooms"], ["rooms", "guests"]]) {
  const cluster = await new ClusterApp({ name: "hotel", program, stores }).start({
    directory: "stored",
    nodes: 1,
    port: 0,
  });
  await cluster.nodes.stores.get(stores.at(-1)).put("first", stores.at(-1));
  await cluster.stop();
}
