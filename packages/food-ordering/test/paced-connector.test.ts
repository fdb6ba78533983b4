import { once } from "node:events";
import { createServer, get } from "node:http";
import type { AddressInfo } from "node:net";
import { systemClock } from "@quorate/runtime";
import { expect, it } from "vitest";
import { HttpCaller, MAX_IN_FLIGHT } from "../src/load/workload.ts";

it("a browser does not wait behind a burst of the load's connections", async () => {
  const paths: string[] = [];
  await using server = createServer(({ url }, response) => {
    paths.push(url!);
    response.end("{}");
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  await using caller = new HttpCaller(url, MAX_IN_FLIGHT, systemClock);

  const load = Array.from({ length: MAX_IN_FLIGHT }, () => caller.get("/load"));
  await once(server, "connection");
  const [page] = await once(get(`${url}/page`, { agent: false }), "response");
  page.resume();

  // The delay is counted in requests, and so does not depend on the machine's speed.
  expect(paths.indexOf("/page")).toBeLessThan(MAX_IN_FLIGHT / 4);
  expect(await Promise.all(load)).toEqual(load.map(() => ({ status: 200 })));
});
