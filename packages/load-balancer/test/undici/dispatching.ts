import type { Dispatcher } from "undici";
import { onTestFinished } from "vitest";
import {
  type BalancedDispatcherOptions,
  type BalanceDependencies,
  createBalancedDispatcher,
} from "../../src/undici/index.ts";
import { FakeBalancer } from "./fake-balancer.ts";

/** A dispatcher that tries the ports in order, with five retries, also of a PUT. It is destroyed after the test. */
export function dispatching(
  ports: readonly number[],
  options?: BalancedDispatcherOptions,
  dependencies?: BalanceDependencies,
): { readonly fake: FakeBalancer; readonly dispatcher: Dispatcher } {
  const fake = new FakeBalancer(ports);
  fake.retriesLeft = 5;
  const isIdempotent = ({ method }): boolean => method !== "POST";
  const dispatcher = createBalancedDispatcher(
    fake.balancer,
    { isIdempotent, origins: ["http://orders"], ...options },
    dependencies,
  );
  onTestFinished(() => dispatcher.destroy());
  return { fake, dispatcher };
}
