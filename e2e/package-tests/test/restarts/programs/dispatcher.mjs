import assert from "node:assert/strict";
import { createLoadBalancer } from "@quorate/load-balancer";
import { createBalancedDispatcher } from "@quorate/load-balancer/undici";
import { fetch } from "undici";
import { load, ready, serverAddress } from "./drill.mjs";

const balancer = createLoadBalancer({ endpoints: [`http://${serverAddress}`] });
await balancer.start();
const dispatcher = createBalancedDispatcher(balancer, { origins: ["http://orders"] });
load([
  async ({ id }) => {
    const response = await fetch(`http://orders/${id}`, { dispatcher });
    assert.equal(await response.text(), "ok");
  },
  async ({ id }) => {
    const options = { origin: "http://orders", path: `/${id}`, method: "POST", body: "soup" };
    assert.equal(await (await dispatcher.request(options)).body.text(), "ok");
  },
]);
ready();

process.once("SIGTERM", async () => {
  await dispatcher.stop();
  await balancer.stop();
});
