import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { startLocalKv } from "@quorate/kv/local";
import { createLoadBalancer } from "@quorate/load-balancer";
import { createRegistry } from "@quorate/registry";

const server = createServer((_, response) => response.end("soup")).listen(0, "127.0.0.1");
await once(server, "listening");
const { port } = server.address() as AddressInfo;

await using store = await startLocalKv();
const registry = createRegistry(await store.client());
const registration = await registry.register(
  { service: "orders", id: "orders-1", host: "127.0.0.1", port },
  {
    checks: {
      http: {
        check: async (signal) => {
          const { ok, status } = await fetch(`http://127.0.0.1:${port}/health`, { signal });
          if (!ok) throw new Error(`answers ${status}`);
        },
        intervalMs: 5_000,
      },
    },
    deregisterAfterCriticalMs: 60_000,
  },
);

await using balancer = createLoadBalancer({ endpoints: registry.endpoints("orders") });
await balancer.start();
console.log(balancer.endpoints.map(({ endpoint }) => endpoint.id)); // [ "orders-1" ]

registration.report("critical", "about to stop");
await registration.deregister();
server.close();
