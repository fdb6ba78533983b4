import { seededRandom } from "@quorate/runtime";
import { VirtualClock } from "@quorate/runtime/testing";
import { describe, expect, it } from "vitest";
import { createLoadBalancer, type LoadBalancerOptions, SUCCESS } from "../src/index.ts";

/** Three servers, each of which has responded with `status` to every second request. */
async function inOutage(status: number, options: Partial<LoadBalancerOptions>) {
  const clock = new VirtualClock();
  const endpoints = ["a", "b", "c"].map((id) => ({ id, host: "127.0.0.1", port: 80 }));
  const balancer = createLoadBalancer(
    { endpoints, ...options },
    { clock, random: seededRandom(1) },
  );
  const send = async (id: string, fails: boolean, times = 1): Promise<void> => {
    for (let sent = 0; sent < times; sent++) {
      const pick = balancer.pick({ affinity: id });
      await clock.advance(500);
      pick.done(fails ? { kind: "failure", reason: "status", status } : SUCCESS);
    }
  };
  for (let round = 0; round < 40; round++) for (const id of "abc") await send(id, round % 2 === 0);
  const events: string[] = [];
  balancer.onChange(({ endpoint, type }) => events.push(`${endpoint.id} ${type}`), {
    avoidance: true,
  });
  return { send, events };
}

describe.each([500, 503])("if all servers respond with %i to half of the requests", (status) => {
  it.each(["adaptive", "round-robin"] as const)(
    "%s tolerates 10 errors in a row, but not 25",
    async (policy) => {
      const { send, events } = await inOutage(status, { policy });
      await send("a", true, 10);
      expect(events).toEqual([]);
      await send("a", true, 15);
      expect(events).toContain("a ejected");
    },
  );

  it("an explicit consecutiveErrors applies unchanged", async () => {
    const { send, events } = await inOutage(status, {
      policy: "round-robin",
      outlierDetection: { consecutiveErrors: 5 },
    });
    await send("a", true, 5);
    expect(events).toEqual(["a ejected"]);
  });

  it("five errors eject a server again after the outage", async () => {
    const { send, events } = await inOutage(status, {});
    for (const id of "abc") await send(id, false, 64);
    await send("a", true, 5);
    expect(events).toContain("a ejected");
  });
});
