import { expectTypeOf } from "vitest";
import { createProxyHandler } from "../src/http/index.ts";
import {
  type BalancerMetrics,
  createLoadBalancer,
  type Endpoint,
  type LoadBalancerOptions,
} from "../src/index.ts";
import { createBalancedDispatcher } from "../src/undici/index.ts";

const balancer = createLoadBalancer({ endpoints: [{ id: "a", host: "10.0.0.1", port: 80 }] });

const result = balancer.execute(
  async ({ endpoint }, { signal }) => {
    expectTypeOf(endpoint.host).toEqualTypeOf<string>();
    expectTypeOf(endpoint.port).toEqualTypeOf<number>();
    expectTypeOf(signal).toEqualTypeOf<AbortSignal>();
    return { status: 200 };
  },
  { idempotent: true },
);
expectTypeOf(result).toEqualTypeOf<Promise<{ status: number }>>();

// @ts-expect-error: a promise cannot be retried on another endpoint.
await balancer.execute(fetch("http://10.0.0.1/"));
// @ts-expect-error: a misspelled option would turn retries off.
await balancer.execute(async () => {}, { idempotant: true });
// @ts-expect-error: a port is a number.
createLoadBalancer({ endpoints: [{ id: "a", host: "10.0.0.1", port: "80" }] });
// @ts-expect-error: an endpoint needs a port.
createLoadBalancer({ endpoints: [{ id: "a", host: "10.0.0.1" }] });

const urls = ["http://10.0.0.1", { id: "b", url: "http://10.0.0.2", weight: 2 }] as const;
declare const snapshots: AsyncIterable<string[]>;
expectTypeOf(createLoadBalancer({ endpoints: urls }).pick().endpoint).toEqualTypeOf<Endpoint>();
createLoadBalancer({ endpoints: snapshots });
createLoadBalancer({ endpoints: urls } satisfies LoadBalancerOptions);
// @ts-expect-error: `Endpoint` requires a host and a port.
createLoadBalancer({ endpoints: urls } satisfies LoadBalancerOptions<Endpoint>);
balancer.update(urls);
balancer.update([
  { id: "a", url: "http://10.0.0.1" },
  { id: "b", host: "10.0.0.2", port: 80 },
]);
// @ts-expect-error: an object needs an ID.
balancer.update([{ url: "http://10.0.0.1" }]);
// @ts-expect-error: a misspelled weight would be ignored.
balancer.update([{ id: "a", url: "http://10.0.0.1", wieght: 2 }]);
// @ts-expect-error: one URL is not a list.
createLoadBalancer({ endpoints: "http://10.0.0.1" });

// With `Endpoint`, a program that reads the options gets complete endpoints.
declare const options: LoadBalancerOptions<Endpoint>;
expectTypeOf(options.endpoints).toEqualTypeOf<
  readonly Endpoint[] | AsyncIterable<readonly Endpoint[]>
>();
createLoadBalancer({ ...options, policy: "round-robin" });
expectTypeOf(balancer).toExtend<{ update: (endpoints: readonly Endpoint[]) => void }>();

// A listener that switches on every type of event gets no new ones unless it asks for them.
balancer.onChange(({ type }) => expectTypeOf(type).extract<"avoided">().toBeNever());
balancer.onChange(({ type }) => type === "avoided", { avoidance: true });

expectTypeOf(createProxyHandler(balancer).metrics()).toEqualTypeOf<BalancerMetrics>();
expectTypeOf(createBalancedDispatcher(balancer).metrics()).toEqualTypeOf<BalancerMetrics>();
