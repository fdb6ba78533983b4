import { createServer } from "node:http";
import { createLoadBalancer } from "@quorate/load-balancer";
import { createBalancedDispatcher } from "@quorate/load-balancer/undici";
import { fetch } from "undici"; // Node's own fetch takes the dispatcher as well

const server = createServer((_, response) => response.end("hello")).listen(0, "127.0.0.1");
await new Promise((listening) => server.once("listening", listening));
const { port } = server.address() as { port: number };

const balancer = createLoadBalancer({ endpoints: [{ id: "a", host: "127.0.0.1", port }] });
const dispatcher = createBalancedDispatcher(balancer);
console.log(await (await fetch("http://orders/", { dispatcher })).text());

await dispatcher.close();
await balancer.stop();
server.close();
