import { once } from "node:events";
import { connect, createServer } from "node:net";
import { describe, onTestFinished } from "vitest";
import { proxyCases } from "./proxy-cases.ts";

describe.each([
  ["a plain pipe", false],
  ["a proxy that closes both directions at a FIN", true],
])("through %s", (_, closesAtFin) => {
  proxyCases(async (port) => {
    const options = { allowHalfOpen: closesAtFin };
    const proxy = createServer(options, (client) => {
      const upstream = connect({ host: "127.0.0.1", port, ...options });
      const close = () => void (client.destroy(), upstream.destroy());
      client.pipe(upstream).pipe(client);
      for (const socket of [client, upstream]) {
        socket.on("error", close);
        if (closesAtFin) socket.on("finish", close);
      }
    });
    onTestFinished(() => void proxy.close());
    await once(proxy.listen(0, "127.0.0.1"), "listening");
    return proxy.address().port;
  });
});
