import assert from "node:assert/strict";
import { once } from "node:events";
import { createServer } from "node:http";
import { createLoadBalancer } from "@quorate/load-balancer";
import { createProxyHandler } from "@quorate/load-balancer/http";
import { createBalancedDispatcher } from "@quorate/load-balancer/undici";
import { request } from "undici";
import { signal } from "./steps.mjs";

/** A server on a new port replaces the oldest of three, behind the proxy and the dispatcher. */
export async function endpoints() {
  const backends = [];
  const balancer = createLoadBalancer({ endpoints: [] });
  await balancer.start();
  const front = createServer();
  createProxyHandler(balancer).attach(front);
  const url = `http://127.0.0.1:${await listen(front)}/`;
  const dispatcher = createBalancedDispatcher(balancer, { origins: [url] });
  return {
    async cycle(id) {
      const server = createServer((_, response) => response.end("soup"));
      const endpoint = { id: `server-${id}`, host: "127.0.0.1", port: await listen(server) };
      backends.push({ server, endpoint });
      const oldest = backends.length > 3 ? backends.shift() : undefined;
      balancer.update(backends.map((backend) => backend.endpoint));
      oldest?.server.close();
      for (const options of [{ signal }, { signal, dispatcher }]) {
        const { body } = await request(url, options);
        assert.equal(await body.text(), "soup");
      }
      await balancer.execute(async () => {}, { signal });
    },
  };
}

async function listen(server) {
  await once(server.listen(0, "127.0.0.1"), "listening");
  return server.address().port;
}
