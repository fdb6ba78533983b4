// Locks and registry entries in a key-value store.
import { writeFile } from "node:fs/promises";
import { createQuorateStore } from "@quorate/distributed-lock/quorate";
import { createRegistry } from "@quorate/registry";
import { writeLocks } from "../held-locks.mjs";
import { FIFTY_YEARS_MS, openKv } from "../writing.mjs";

const { kv, stop } = await openKv("stored/store");
await writeFile("stored/locks.json", await writeLocks(createQuorateStore(kv)));

const registry = createRegistry(kv);
const options = { ttlSeconds: FIFTY_YEARS_MS / 1_000 };
const details = { url: "http://orders.test/v2", zone: "north", version: "2.1", weight: 3, priority: 1, metadata: { city: "Köln" } };
await registry.register({ service: "orders", id: "orders-1", host: "127.0.0.1", port: 8081, ...details }, options);
const second = await registry.register({ service: "orders", id: "orders-2", host: "127.0.0.1", port: 8082 }, options);
await registry.register({ service: "menus", id: "menus-1", host: "127.0.0.1", port: 8083 }, options);
second.report("critical", "disk full");
for await (const { instances } of registry.watch("orders")) {
  if (instances.some(({ health }) => health === "critical")) break;
}
await stop();
process.exit();
