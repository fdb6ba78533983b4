/** Requests wait for a service that is reloading or at a breakpoint, instead of getting 503. */
import { pause, systemClock } from "@quorate/runtime";
import type { FastifyInstance } from "fastify";
import { DRAIN_MS } from "../gateway/http/connections.ts";
import { forwardingOf } from "../gateway/http/forwarded-route.ts";
import type { ServiceBalancer, ServiceStatus } from "../gateway/service-balancer.ts";
import type { SupervisedProcess } from "../supervisor/supervised-process.ts";
import { MAX_REQUEST_TIMEOUT_MS } from "./cluster-plan.ts";

/** Further requests are forwarded at once, and get 503 if their service is not back. */
const MAX_HELD_REQUESTS = 1_024;
const POLL_INTERVAL_MS = 50;

/**
 * Holds each forwarded request while one of `instances` is starting, for at most `timeoutMs`. Those
 * of the service `inspected` also wait while it is paused, and until it has registered again.
 */
export function holdRequests(
  gateway: FastifyInstance,
  instances: readonly SupervisedProcess[],
  services: Pick<ServiceBalancer, "status">,
  timeoutMs: number,
  inspected?: string,
): void {
  const isStarting = ({ id, pid, isUp, isReloading, lastReport }: SupervisedProcess): boolean => {
    if (isReloading) return true;
    if (!isUp) return pid !== undefined;
    // The gateway may not have seen the registration yet.
    const isNew = systemClock.now() < (lastReport?.atMs ?? 0) + DRAIN_MS;
    return isNew && services.status().some((each) => each.id === id && each.state !== "healthy");
  };
  // A process at a breakpoint is still up, so it has no `reason`, but it stops renewing its
  // registration. It is then `draining` or `unregistered`.
  const isPaused = ({ service, state, reason }: ServiceStatus): boolean =>
    service === inspected &&
    reason === undefined &&
    !["healthy", "unhealthy", "ejected"].includes(state);
  let held = 0;
  gateway.addHook("onRequest", async (request, reply) => {
    if (!forwardingOf(request) || held >= MAX_HELD_REQUESTS) return;
    const holdWhile = async (mustWait: () => boolean, limitMs: number): Promise<void> => {
      const deadlineMs = systemClock.now() + limitMs;
      while (mustWait() && !request.socket.destroyed && systemClock.now() < deadlineMs) {
        await pause(systemClock, POLL_INTERVAL_MS);
      }
    };
    held++;
    if (inspected && inspected === Reflect.get(request.routeOptions.config, "tracedService")) {
      await holdWhile(() => services.status().some(isPaused), MAX_REQUEST_TIMEOUT_MS);
    }
    await holdWhile(() => instances.some(isStarting), timeoutMs);
    held--;
    // The client has given up, so its request is not forwarded.
    if (request.socket.destroyed) reply.hijack();
  });
}
