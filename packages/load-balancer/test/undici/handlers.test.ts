import { setImmediate } from "node:timers/promises";
import { type Dispatcher, Dispatcher1Wrapper, request } from "undici";
import { afterAll, expect, it, onTestFinished } from "vitest";
import { createLoadBalancer } from "../../src/index.ts";
import { createBalancedDispatcher } from "../../src/undici/index.ts";
import { startBackend } from "./pool-backend.ts";

const backend = await startBackend();
afterAll(() => backend.close());

function setUp(options = {}) {
  const balancer = createLoadBalancer({ endpoints: [backend.url] });
  const dispatcher = createBalancedDispatcher(balancer, options);
  onTestFinished(async () => {
    await dispatcher.destroy();
    await balancer.stop();
  });
  const send = async (callbacks: string, through: Dispatcher = dispatcher) => {
    const called = new Set<string>();
    const entries = callbacks.split(" ").map((name) => [name, () => void called.add(name)]);
    through.dispatch({ path: "/", method: "GET" }, Object.fromEntries(entries));
    await dispatcher.close();
    await setImmediate();
    return [...called].join(" ");
  };
  return { dispatcher, send };
}

it.each(["onResponseStart onResponseData onResponseEnd", "onResponseEnd"])(
  "a handler may have only onResponseError and %s",
  async (used) => expect(await setUp().send(`${used} onResponseError`)).toBe(used),
);

const UNDICI_7 = "onConnect onHeaders onData onComplete";

it("a handler of undici 7 is rejected with the remedy, instead of waiting forever", async () => {
  await expect(setUp().send(`${UNDICI_7} onError`)).rejects.toThrow("Dispatcher1Wrapper");
});

it("a handler of undici 7 works through Dispatcher1Wrapper", async () => {
  const { send, dispatcher } = setUp();
  expect(await send(`${UNDICI_7} onError`, new Dispatcher1Wrapper(dispatcher))).toBe(UNDICI_7);
});

it("the option dispatcher, which the request() of undici 7 passes on, is ignored", async () => {
  const { dispatcher } = setUp();
  const { promise, resolve } = Promise.withResolvers();
  dispatcher.dispatch(
    { path: "/", method: "GET", dispatcher },
    { onResponseStart: (_, status) => resolve(status), onResponseError: (_, e) => resolve(e) },
  );
  expect(await promise).toBe(200);
});

it("the global FormData is sent, although undici accepts only its own", async () => {
  const body = new FormData();
  body.set("guest", "ada");
  const { dispatcher } = setUp();
  const response = await request(`${backend.url}/echo`, { dispatcher, method: "POST", body });
  expect(await response.body.text()).toMatch(/guest[^]*ada/);
});

it.each([undefined, { maxPayloadSize: 7 }])("WebSockets get only the limits %j", (webSocket) => {
  const { dispatcher } = setUp({ pool: { webSocket } });
  expect(Reflect.get(dispatcher, "webSocketOptions")).toEqual(webSocket);
});
