// Run with the release's packages, next to `stored`, a copy of its recipe's `.ts` files.
import { setTimeout as sleep } from "node:timers/promises";
import { pathToFileURL } from "node:url";

const { hotels } = await import(pathToFileURL("stored/cluster.ts").href);
const instances = { bookings: 1, mailer: 1 };
const cluster = await hotels.start({ directory: "stored/.hotels", port: 0, instances });
const call = (path, method) => fetch(cluster.url + path, { method });
for (const [hotel, shard] of Object.entries({ ritz: "a", plaza: "b" })) {
  while (!(await call(`/book/${hotel}/101/ada`, "PUT")).ok) await sleep(200);
  while (!(await cluster.nodes.stores.get(shard).get(`confirmed/${hotel}/101`))) await sleep(200);
}
while ((await (await call("/counts", "GET")).json()).length !== 2) await sleep(200);
await cluster.stop();
