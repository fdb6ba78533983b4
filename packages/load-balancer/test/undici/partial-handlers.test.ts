import { setImmediate } from "node:timers/promises";
import { afterAll, expect, it, onTestFinished, vi } from "vitest";
import { createLoadBalancer } from "../../src/index.ts";
import { createBalancedDispatcher } from "../../src/undici/index.ts";
import { startBackend } from "./pool-backend.ts";

const backend = await startBackend();
afterAll(() => backend.close());

function setUp(options = {}) {
  const balancer = createLoadBalancer({ endpoints: [backend.url] });
  const dispatcher = createBalancedDispatcher(balancer, options);
  const warn = vi.spyOn(process, "emitWarning").mockImplementation(() => {});
  onTestFinished(async () => {
    warn.mockRestore();
    await dispatcher.destroy();
    await balancer.stop();
  });
  const send = async (request: object, callbacks: string) => {
    const called = new Set<string>();
    const entries = callbacks.split(" ").map((name) => [name, () => void called.add(name)]);
    dispatcher.dispatch({ path: "/", method: "GET", ...request }, Object.fromEntries(entries));
    await dispatcher.close();
    await setImmediate();
    return [...called].join(" ");
  };
  return { dispatcher, warn, send };
}

it.each([
  [{}, "onConnect onHeaders onData onComplete", "onUpgrade"],
  [{ method: "HEAD" }, "onConnect onHeaders onComplete", "onError"],
  [{}, "onConnect onHeaders onData", "onError"],
  [{}, "onResponseStart onResponseData onResponseEnd", "onRequestUpgrade"],
  [{}, "onResponseEnd", "onError"],
  [{}, "onConnect onHeaders onData onComplete", "onError onRequestStart"],
  [{}, "onRequestStart onResponseStart onResponseEnd", "onConnect"],
])("the request %j calls %s, if the only other callbacks are %s", async (request, used, others) => {
  expect(await setUp().send(request, `${used} ${others}`)).toBe(used);
});

it("an error that the handler cannot receive becomes a warning", async () => {
  const { send, warn } = setUp();
  await send({ method: "A B" }, "onConnect onHeaders onData onComplete");
  expect(warn.mock.calls.map(([message]) => message).join()).toContain("invalid request method");
});

it.each([undefined, { maxPayloadSize: 7 }])("WebSockets get only the limits %j", (webSocket) => {
  const { dispatcher } = setUp({ pool: { webSocket } });
  expect(Reflect.get(dispatcher, "webSocketOptions")).toEqual(webSocket);
});
