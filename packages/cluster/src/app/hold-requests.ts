/** `up --watch`: requests wait for a service that is reloading, instead of getting 503. */
import { pause, systemClock } from "@quorate/runtime";
import type { FastifyInstance } from "fastify";
import { DRAIN_MS } from "../gateway/http/connections.ts";
import { forwardingOf } from "../gateway/http/forwarded-route.ts";
import type { ServiceBalancer } from "../gateway/service-balancer.ts";
import type { SupervisedProcess } from "../supervisor/supervised-process.ts";

/** Further requests are forwarded at once, and get 503 if their service is not back. */
const MAX_HELD_REQUESTS = 1_024;
const POLL_INTERVAL_MS = 50;

/** Holds each forwarded request while one of `instances` is starting, for at most `timeoutMs`. */
export function holdRequests(
  gateway: FastifyInstance,
  instances: readonly SupervisedProcess[],
  services: Pick<ServiceBalancer, "status">,
  timeoutMs: number,
): void {
  const isStarting = ({ id, pid, isUp, isReloading, lastReport }: SupervisedProcess): boolean => {
    if (isReloading) return true;
    if (!isUp) return pid !== undefined;
    // The gateway may not have seen the registration yet.
    const isNew = systemClock.now() < (lastReport?.atMs ?? 0) + DRAIN_MS;
    return isNew && services.status().some((each) => each.id === id && each.state !== "healthy");
  };
  let held = 0;
  gateway.addHook("onRequest", async (request, reply) => {
    if (!forwardingOf(request) || held >= MAX_HELD_REQUESTS) return;
    const deadlineMs = systemClock.now() + timeoutMs;
    held++;
    while (instances.some(isStarting) && systemClock.now() < deadlineMs) {
      await pause(systemClock, POLL_INTERVAL_MS);
    }
    held--;
    // The client has given up, so its request is not forwarded.
    if (request.socket.destroyed) reply.hijack();
  });
}
