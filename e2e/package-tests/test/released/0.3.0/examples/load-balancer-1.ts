import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { createLoadBalancer } from "@quorate/load-balancer";

const endpoints = [];
for (const id of ["a", "b", "c"]) {
  const server = createServer((_, response) => response.writeHead(id === "c" ? 500 : 200).end(id));
  await once(server.listen(0, "127.0.0.1").unref(), "listening");
  const { port } = server.address() as AddressInfo;
  endpoints.push({ id, host: "127.0.0.1", port });
}
const balancer = createLoadBalancer({ endpoints });
const get = () =>
  balancer.execute(
    async ({ endpoint }, { signal }) => {
      const response = await fetch(`http://${endpoint.host}:${endpoint.port}/`, { signal });
      const body = await response.text(); // An unread body would keep its connection busy.
      if (response.status >= 500) throw new Error(`status ${response.status}`);
      return body;
    },
    { idempotent: true }, // Allows a retry on another server.
  );
console.log(await Promise.all([get(), get(), get(), get()])); // e.g. [ 'a', 'b', 'a', 'b' ]
await balancer.stop();
