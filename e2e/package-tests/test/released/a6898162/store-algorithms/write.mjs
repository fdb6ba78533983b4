// Writes a cluster of one node, whose logs.json names Paxos.
process.env.CHOOSES_PAXOS = "1";
const { app } = await import("./program.mjs");

await using cluster = await app.start({ directory: "stored", nodes: 1, port: 0 });
await cluster.nodes.stores.get("a").put("soup", "tomato");
