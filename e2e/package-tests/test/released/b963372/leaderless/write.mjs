// Three nodes. Each log has a snapshot; n1 and n2 also have later changes, which n3 missed.
import assert from "node:assert/strict";
import { writeFile } from "node:fs/promises";
import { createLeaderlessClient, LeaderlessSets, startLeaderlessNode } from "@quorate/leaderless-store";
import { createMemoryNetwork } from "@quorate/transport";

const nodes = ["n1", "n2", "n3"];

async function withNodes(names, work) {
  const network = createMemoryNetwork();
  const started = [];
  const clients = [];
  for (const name of names) {
    const transport = network.transport(name);
    await transport.start();
    started.push(await startLeaderlessNode({ directory: `stored/${name}`, nodes }, { transport }));
    const order = [name, ...names.filter((other) => other !== name)];
    clients.push(createLeaderlessClient({ nodes: order, copies: names.length }, { transport }));
  }
  await work(...clients);
  for (const node of started) await node.stop();
}

async function put(client, key, value, options) {
  assert.equal((await client.put(key, value, options)).kind, "written");
}

async function remove(client, key) {
  const { context } = await client.get(key);
  assert.equal((await client.delete(key, { context })).kind, "written");
}

await withNodes(nodes, async (one, two) => {
  // More keys than fit into one snapshot record.
  for (let at = 0; at < 120; at++) await put(one, `key/${at}`, `Käse ${at}`);
  await put(one, "binary", Uint8Array.of(0, 255, 128));
  await put(one, "siblings/snapshot", "soup");
  await put(two, "siblings/snapshot", "tea");
  for (const key of ["replaced", "deleted/snapshot", "deleted/log"]) await put(one, key, "old");
  await remove(two, "deleted/snapshot");
  await new LeaderlessSets(one).update("cart", () => ({ add: ["soup", "tea"] }));
});
// A node writes a snapshot when it starts.
await withNodes(nodes, async () => {});
await withNodes(["n1", "n2"], async (one, two) => {
  await put(two, "replaced", "new", { context: (await two.get("replaced")).context });
  await remove(one, "deleted/log");
  await put(one, "siblings/log", "rice");
  // A client can hold on to a context across an upgrade. This one covers "rice" only.
  await writeFile("stored/context.txt", (await one.get("siblings/log")).context);
  await put(two, "siblings/log", "noodles");
  await new LeaderlessSets(two).update("cart", (elements) => ({
    add: ["cake"],
    remove: [...elements].filter(([, dish]) => dish === "soup").map(([id]) => id),
  }));
});
process.exit();
