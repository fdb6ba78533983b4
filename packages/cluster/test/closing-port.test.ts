import { Agent, request } from "node:http";
import { expect, it, onTestFinished } from "vitest";
import { awaitQuietPort } from "../src/gateway/http/connections.ts";
import { createProblemServer } from "../src/gateway/http/problem-server.ts";

async function start() {
  const server = createProblemServer();
  server.get("/", async () => "ok");
  const url = await server.listen({ host: "127.0.0.1", port: 0 });
  const agent = new Agent({ keepAlive: true });
  onTestFinished(() => agent.destroy());
  const get = () =>
    new Promise((resolve) => {
      request(url, { agent }, (response) =>
        response.resume().on("end", () => resolve(response.headers.connection)),
      )
        .on("error", ({ code }) => resolve(code))
        .end();
    });
  return { get, stop: () => awaitQuietPort(server.server).then(() => server.close()) };
}

it("a gateway that stops serves the connections that wait in its backlog", async () => {
  const { get, stop } = await start();
  const responses = Promise.all(Array.from({ length: 50 }, get));
  await stop();
  expect((await responses).filter((each) => each.startsWith("E"))).toEqual([]);
});

it("a gateway that stops tells a client not to reuse its connection", async () => {
  const { get, stop } = await start();
  expect(await get()).toBe("keep-alive");
  const stopped = stop();
  expect(await get()).toBe("close");
  await stopped;
});
