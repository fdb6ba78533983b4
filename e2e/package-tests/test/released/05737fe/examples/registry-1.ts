import { startLocalKv } from "@quorate/kv/local"; // in production: a client of your cluster
import { createRegistry } from "@quorate/registry";

await using store = await startLocalKv();
const registry = createRegistry(await store.client());

const registration = await registry.register({
  service: "orders",
  id: "orders-1",
  host: "127.0.0.1",
  port: 8080,
  zone: "a",
  version: "2.1.0",
});

const watch = registry.watch("orders");
for await (const { instances } of watch) {
  console.log(instances.map(({ id, health }) => `${id} is ${health}`)); // [ "orders-1 is passing" ]
  break;
}
console.log(await registration.deregister()); // deregistered
