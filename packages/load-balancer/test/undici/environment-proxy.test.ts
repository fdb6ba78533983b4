import { execFile } from "node:child_process";
import { promisify } from "node:util";
import { EnvHttpProxyAgent, getGlobalDispatcher, RetryAgent, setGlobalDispatcher } from "undici";
import { expect, it, onTestFinished } from "vitest";
import { createLoadBalancer } from "../../src/index.ts";
import { createBalancedDispatcher } from "../../src/undici/index.ts";
import { deadPort, serve } from "./test-server.ts";

it("as the global dispatcher, it sends requests for other hosts through the environment's proxy", async () => {
  const service = await serve((_, response) => response.end("service"));
  const proxy = await serve((_, response) => response.end("proxy"));
  proxy.server.on("connect", (_, socket) => {
    socket.write("HTTP/1.1 200 OK\r\n\r\n");
    proxy.server.emit("connection", socket);
  });
  const program = `
    import { createLoadBalancer } from "@quorate/load-balancer";
    import { createBalancedDispatcher } from "@quorate/load-balancer/undici";
    import { setGlobalDispatcher } from "undici";
    const balancer = createLoadBalancer({ endpoints: ["http://127.0.0.1:${service.port}"] });
    for (const _ of ["first", "replacement"]) {
      await using dispatcher = createBalancedDispatcher(balancer, { origins: ["http://orders"] });
      setGlobalDispatcher(dispatcher);
      for (const url of ["http://orders", "http://127.0.0.1:${await deadPort()}"]) {
        console.log(await (await fetch(url)).text());
      }
    }
  `;
  const env = { NODE_USE_ENV_PROXY: "1", HTTP_PROXY: `http://127.0.0.1:${proxy.port}` };
  const { stdout } = await promisify(execFile)(
    process.execPath,
    ["--input-type=module", "--eval", program],
    { cwd: import.meta.dirname, env },
  );
  expect(stdout).toBe("service\nproxy\n".repeat(2));
});

it.each([
  ["a proxy agent", () => new EnvHttpProxyAgent()],
  ["a wrapper of a balanced one", (balancer) => new RetryAgent(createBalancedDispatcher(balancer))],
])("a dispatcher reaches other hosts after it replaces and closes %s", async (_name, create) => {
  const original = getGlobalDispatcher();
  onTestFinished(() => setGlobalDispatcher(original));
  const other = await serve((_, response) => response.end("other"));
  const balancer = createLoadBalancer({ endpoints: [`http://127.0.0.1:${await deadPort()}`] });
  const replaced = create(balancer);
  setGlobalDispatcher(replaced);
  await using dispatcher = createBalancedDispatcher(balancer, { origins: ["http://orders"] });
  setGlobalDispatcher(dispatcher);
  await replaced.close();
  expect(await (await fetch(`http://127.0.0.1:${other.port}`)).text()).toBe("other");
});
