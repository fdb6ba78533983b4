import { createServer } from "node:http";
import { createLoadBalancer } from "@quorate/load-balancer";
import { createProxyHandler } from "@quorate/load-balancer/http";
import { ports, ready, serverAddress } from "../programs/drill.mjs";

const balancer = createLoadBalancer({ endpoints: [`http://${serverAddress}`] });
const proxy = createProxyHandler(balancer);
const front = createServer();
proxy.attach(front);
front.listen({ host: "127.0.0.1", port: ports[0], reusePort: true }, ready);

process.once("SIGTERM", async () => {
  front.close();
  await proxy.close();
  await balancer.stop();
});
