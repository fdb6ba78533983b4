import { startLocalKv } from "@quorate/kv/local"; // a store in this process, for tests and trials
import { createRegistry } from "@quorate/registry";

const store = await startLocalKv();
const registry = createRegistry(await store.client());

const instance = { service: "orders", host: "127.0.0.1" };
const first = await registry.register({ ...instance, id: "orders-1", port: 8081 });
const second = await registry.register({ ...instance, id: "orders-2", port: 8082 });

setTimeout(() => first.report("critical", "disk full"), 200);
setTimeout(() => second.deregister(), 400);

for await (const { instances } of registry.watch("orders")) {
  console.log(instances.map(({ id, port, health }) => `${id} on ${port}: ${health}`));
  if (instances.length === 1) break;
}
// [ 'orders-1 on 8081: passing', 'orders-2 on 8082: passing' ]
// [ 'orders-1 on 8081: critical', 'orders-2 on 8082: passing' ]
// [ 'orders-1 on 8081: critical' ]

await first.deregister();
await store[Symbol.asyncDispose]();
