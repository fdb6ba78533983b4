import { createServer } from "node:http";
import { createLoadBalancer } from "@quorate/load-balancer";
import { createProxyHandler } from "@quorate/load-balancer/http";

const backend = createServer((request, response) => {
  response.end(`${request.url} for ${request.headers["x-forwarded-for"]}\n`);
}).listen(0, "127.0.0.1");
await new Promise((listening) => backend.once("listening", listening));
const { port } = backend.address() as { port: number };

const balancer = createLoadBalancer({ endpoints: [{ id: "a", host: "127.0.0.1", port }] });
const proxy = createProxyHandler(balancer, { affinity: { cookie: "server" } });
const front = createServer().listen(0, "127.0.0.1");
const detach = proxy.attach(front); // request, upgrade (WebSockets), checkContinue
await new Promise((listening) => front.once("listening", listening));

const { port: frontPort } = front.address() as { port: number };
console.log(await (await fetch(`http://127.0.0.1:${frontPort}/orders`)).text());

detach();
await proxy.close();
await balancer.stop();
for (const server of [front, backend]) {
  server.closeAllConnections();
  server.close();
}
