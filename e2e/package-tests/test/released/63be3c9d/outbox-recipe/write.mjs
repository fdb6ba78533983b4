// Copies the recipe's `.ts` files to `stored`, and runs them. Each shard gets a booking and a
// cancelled one, which are counted.
import { mkdirSync, readdirSync, readFileSync, writeFileSync } from "node:fs";
import { setTimeout as sleep } from "node:timers/promises";
import { pathToFileURL } from "node:url";

const recipe = "../../../../../../packages/reference-cluster/recipe";
mkdirSync("stored");
for (const name of readdirSync(recipe).filter((each) => each.endsWith(".ts"))) {
  const source = readFileSync(`${recipe}/${name}`, "utf8");
  writeFileSync(`stored/${name}`, source.replaceAll('"quorate/', '"@quorate/'));
}

const { hotels } = await import(pathToFileURL("stored/cluster.ts").href);
const instances = { bookings: 1, mailer: 1 };
const cluster = await hotels.start({ directory: "stored/.hotels", port: 0, instances });
const call = (path, method) => fetch(cluster.url + path, { method });
for (const [method, room, rooms] of [["PUT", 101, 1], ["PUT", 102, 2], ["DELETE", 102, 1]]) {
  for (const hotel of ["plaza", "ritz"]) {
    while (!(await call(`/book/${hotel}/${room}/ada`, method)).ok) await sleep(200);
    while (!(await (await call("/counts", "GET")).text()).includes(JSON.stringify({ hotel, rooms }))) await sleep(200);
  }
}
await cluster.stop();
