import * as undici from "undici";
import { afterAll, describe, expect, it, onTestFinished } from "vitest";
import { createLoadBalancer, type LoadBalancer } from "../../src/index.ts";
import { balance, createBalancedDispatcher } from "../../src/undici/index.ts";
import { startBackend } from "./pool-backend.ts";
import {
  describeError,
  type Interceptor,
  INTERCEPTORS,
  type Scenario,
  SCENARIOS,
} from "./pool-scenarios.ts";

const backend = await startBackend();
afterAll(() => backend.close());

type Create = (balancer: LoadBalancer, interceptors: Interceptor[]) => undici.Dispatcher;

const unchanged: Interceptor = (dispatch) => (options, handler) => dispatch(options, handler);

describe("in an app with undici", () => {
  const agent = () => {
    const created = new undici.Agent();
    onTestFinished(() => created.destroy());
    return created;
  };
  const pool: Create = (_, list) => new undici.BalancedPool([backend.url]).compose(list);
  const composedPool: Create = (_, list) => pool(_, [unchanged, ...list]);
  const ours: Create = (balancer, list) =>
    createBalancedDispatcher(balancer, { origins: ["http://orders"] }).compose(list);
  const external: Create = (_, list) => {
    const options = { origins: ["http://orders"], external: agent() };
    return createBalancedDispatcher(createLoadBalancer({ endpoints: [] }), options).compose(list);
  };
  const balanceFirst: Create = (balancer, list) =>
    agent().compose([balance(balancer, { origins: ["http://orders"] }), ...list]);
  const balanceLast: Create = (balancer, list) =>
    agent().compose([...list, balance(balancer, { origins: ["http://orders"] })]);

  async function observe(create: Create, { run, interceptor }: Omit<Scenario, "name">) {
    backend.hits.clear();
    const balancer = createLoadBalancer({ endpoints: [backend.url] });
    const dispatcher = create(balancer, interceptor ? [interceptor(undici)] : []);
    onTestFinished(() => dispatcher.destroy().then(() => balancer.stop()));
    const result = await run({ undici, dispatcher, origin: backend.url }).catch(describeError);
    await expect.poll(() => balancer.metrics().inFlight, { interval: 1, timeout: 20_000 }).toBe(0);
    // Only these routes fail. The caller's own faults must not count against the endpoint.
    const hasFailed = backend.hits.has("/broken-once") || backend.hits.has("/cut-once");
    return { result, wrongFailures: hasFailed ? 0 : balancer.metrics().endpoints[0]?.failures };
  }

  const all = SCENARIOS.map((each) => [each.name, each] as const);

  describe.each([
    ["the dispatcher", ours, pool, all],
    ["balance", balanceFirst, composedPool, all],
    [
      "balance after an interceptor",
      balanceLast,
      composedPool,
      all.filter(([, each]) => each.interceptor),
    ],
    [
      "the app's Agent as `external`",
      external,
      pool,
      all.filter(([name]) => !name.includes("handler")),
    ],
  ])("%s behaves as BalancedPool does", (_, create, reference, scenarios) => {
    it.each(scenarios)("%s", async (__, scenario) => {
      const expected = await observe(reference, scenario);
      expect(await observe(create, scenario)).toEqual(expected);
    });
  });

  it("the scenarios cover every interceptor", () => {
    expect(new Set(INTERCEPTORS.map(([name]) => name))).toEqual(
      new Set(Object.keys(undici.interceptors)),
    );
  });

  it("`balance` retries a 500 that an interceptor has turned into an error", async () => {
    const run: Scenario["run"] = async ({ dispatcher, origin }) =>
      (await dispatcher.request({ origin, path: "/broken-once", method: "GET" })).body.text();
    const interceptor = () => undici.interceptors.responseError();
    expect((await observe(balanceLast, { run, interceptor })).result).toBe("2");
  });

  it("`pool.factory` may return the app's Client", async () => {
    const factory = (url: URL, options: object) => new undici.Client(url, options);
    const create: Create = (balancer) =>
      createBalancedDispatcher(balancer, {
        origins: ["http://orders"],
        pool: { factory, connections: 1 },
      });
    const run: Scenario["run"] = (app) => Promise.all([1, 2, 3].map(() => SCENARIOS[0]!.run(app)));
    expect(await observe(create, { run })).toEqual(await observe(pool, { run }));
  });

  it.each<[string, Scenario["run"]]>([
    [
      "its state and connections",
      async ({ dispatcher, origin }) => {
        const seen: unknown[] = [];
        const state = () =>
          seen.push(["closed", "destroyed"].map((key) => Reflect.get(dispatcher, key)));
        dispatcher.on("connect", (url, targets) => seen.push(String(url), targets.length));
        const disconnected = new Promise((resolve) => dispatcher.on("disconnect", resolve));
        await (await dispatcher.request({ origin, path: "/", method: "GET" })).body.dump();
        state();
        const closed = new Promise((resolve) => dispatcher.close((...args) => resolve(args)));
        state();
        seen.push(await closed, String(await disconnected));
        state();
        return seen;
      },
    ],
    [
      "a missing handler",
      async ({ dispatcher }) => dispatcher.dispatch({ path: "/", method: "GET" }, null as never),
    ],
    [
      "missing options",
      ({ dispatcher }) =>
        new Promise((_, reject) =>
          dispatcher.dispatch(null as never, {
            onRequestStart() {},
            onResponseError: (__, error) => reject(error),
          }),
        ),
    ],
  ])("the dispatcher reports %s as BalancedPool does", async (_, run) => {
    expect(await observe(ours, { run })).toEqual(await observe(pool, { run }));
  });
});
