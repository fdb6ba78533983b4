import { AsyncLocalStorage } from "node:async_hooks";
import { execFile } from "node:child_process";
import { fileURLToPath } from "node:url";
import { promisify } from "node:util";
import { type Clock, systemClock } from "@quorate/runtime";
import { Agent, request } from "undici";
import { expect, it, onTestFinished } from "vitest";
import { balance, createBalancedDispatcher } from "../../src/undici/index.ts";
import { FakeBalancer } from "./fake-balancer.ts";
import { serve } from "./test-server.ts";

it("every attempt runs in its caller's async context, on reused connections too", async () => {
  const failing = await serve((_, response) => response.writeHead(503).end());
  const good = await serve((_, response) => response.end());
  const fake = new FakeBalancer([failing.port, good.port]);
  fake.retriesLeft = 3;
  const storage = new AsyncLocalStorage<string>();
  onTestFinished(() => storage.disable());
  // The timer's own context stands in for that of a connection opened by another request.
  const clock: Clock = {
    ...systemClock,
    setTimer: (ms, fire) => systemClock.setTimer(ms, () => storage.run("other", fire)),
  };
  const contexts: (string | undefined)[] = [];
  const dispatcher = new Agent().compose(
    (dispatch) => (options, handler) => {
      contexts.push(storage.getStore());
      return dispatch(options, handler);
    },
    balance(fake.balancer, { origins: ["http://orders"] }, { clock }),
  );
  onTestFinished(() => dispatcher.destroy());
  for (const name of ["a", "b", "c"]) {
    await storage.run(name, async () =>
      (await request("http://orders", { dispatcher })).body.dump(),
    );
  }
  expect(contexts).toEqual(["a", "a", "b", "b", "c", "c"]);
});

it("a retry sends the same headers, even if they were given as an iterator", async () => {
  const failing = await serve((_, response) => response.writeHead(503).end());
  const echo = await serve((incoming, response) => response.end(incoming.headers["traceparent"]));
  const fake = new FakeBalancer([failing.port, echo.port]);
  fake.retriesLeft = 1;
  const dispatcher = createBalancedDispatcher(fake.balancer, { origins: ["http://orders"] });
  onTestFinished(() => dispatcher.destroy());
  const headers = new Map([["traceparent", "00-1-2-01"]]).entries();
  const { body } = await request("http://orders", { dispatcher, headers });
  expect(await body.text()).toBe("00-1-2-01");
});

it("with OpenTelemetry, each attempt has its own span and one traceparent of its caller's trace", async () => {
  const script = fileURLToPath(new URL("traced-client.ts", import.meta.url));
  const { stdout } = await promisify(execFile)(process.execPath, [script]);
  const results = JSON.parse(stdout) as Record<
    string,
    { path: string; traces: string[]; traceparent: string }[]
  >;
  expect(Object.keys(results)).toHaveLength(7);
  for (const [scenario, received] of Object.entries(results)) {
    const spans = new Set(received.map(({ traceparent }) => traceparent)).size;
    const misplaced = received.filter(({ path, traces }) => traces.join() !== path);
    expect({ scenario, spans, misplaced }).toEqual({
      scenario,
      spans: scenario.endsWith("queue") ? 6 : 12,
      misplaced: [],
    });
  }
});
