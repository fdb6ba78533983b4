import { connectKv, startKvNode } from "@quorate/kv";
import { createRegistry } from "@quorate/registry";

const node = await startKvNode({ directory: "data/registry", listen: "127.0.0.1:0" });
const kv = await connectKv({ nodes: [node.address] });
const registry = createRegistry(kv);

// In the service:
const instance = { service: "orders", id: "orders-1", host: "127.0.0.1", port: 8081 };
const registration = await registry.register(instance);
setTimeout(() => registration.report("critical", "disk full"), 500);

// In its clients:
for await (const { instances } of registry.watch("orders")) {
  console.log(instances.map(({ id, port, health }) => `${id} on ${port}: ${health}`));
  if (instances[0]?.health === "critical") break;
}
// [ 'orders-1 on 8081: passing' ]
// [ 'orders-1 on 8081: critical' ]

await registration.stop();
await kv.stop();
await node.stop();
