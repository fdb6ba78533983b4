import { createServer } from "node:http";
import { createLoadBalancer } from "@quorate/load-balancer";

const servers = ["a", "b", "c"].map((id) => {
  const server = createServer((_request, response) => response.end(`hello from ${id}`));
  return { id, server };
});
const endpoints = await Promise.all(
  servers.map(
    ({ id, server }) =>
      new Promise<{ id: string; host: string; port: number }>((resolve) => {
        server.listen(0, "127.0.0.1", () => {
          const { port } = server.address() as { port: number };
          resolve({ id, host: "127.0.0.1", port });
        });
      }),
  ),
);

const balancer = createLoadBalancer({ endpoints });
const text = await balancer.execute(
  async ({ endpoint }, { signal }) => {
    const response = await fetch(`http://${endpoint.host}:${endpoint.port}/`, { signal });
    return response.text();
  },
  { idempotent: true },
);
console.log(text);

await balancer.stop();
for (const { server } of servers) {
  server.close();
  server.closeAllConnections();
}
