import { once } from "node:events";
import { createServer } from "node:http";
import { createLoadBalancer } from "@quorate/load-balancer";

const servers = [];
const endpoints = [];
for (const id of ["a", "b", "c"]) {
  const server = createServer((_, response) => {
    response.statusCode = id === "c" ? 500 : 200;
    setTimeout(() => response.end(id), 5);
  }).listen(0, "127.0.0.1");
  await once(server, "listening");
  const { port } = /** @type {import("node:net").AddressInfo} */ (server.address());
  servers.push(server);
  endpoints.push({ id, host: "127.0.0.1", port });
}

const balancer = createLoadBalancer({ endpoints });
const get = () =>
  balancer.execute(
    async ({ endpoint }, { signal }) => {
      const response = await fetch(`http://${endpoint.host}:${endpoint.port}/`, { signal });
      // What throws is a failure of the server. A 404 is none: another server would say the same.
      if (response.status >= 500) throw new Error(`status ${response.status}`);
      return response.text();
    },
    { idempotent: true }, // a request that failed may be sent again, to another server
  );

for (let round = 0; round < 50; round++) await Promise.all([get(), get(), get(), get()]);
for (const { id, successes, failures } of balancer.metrics().endpoints) {
  console.log(`${id}: ${successes} answered, ${failures} failed`);
}

await balancer.stop();
for (const server of servers) server.close().closeAllConnections();
