import { seededRandom } from "@quorate/runtime";
import { expect, it } from "vitest";
import { BalancerCore } from "../src/core/balancer-core.ts";
import { type MixedTraffic, simulateTraffic } from "./mixed-traffic.ts";

/** 1,000 users with a session each, on six servers of which the first `broken` fail for a while. */
function outage(
  broken: number,
  forMs: number,
  hasStandbys: boolean,
  fault = "other protocol",
): MixedTraffic {
  const servers = [0, 1, 2, 3, 4, 5];
  return {
    faults: servers.map((at) => (at < broken ? fault : undefined)),
    places: servers.map((at) => ({ priority: hasStandbys && at >= 3 ? 1 : 0 })),
    clients: 1,
    requestsPerSecond: 200,
    load: 0.3,
    routes: {},
    idempotent: false,
    durationMs: 40_000,
    faultsUntilMs: 10_000 + forMs,
    stickyShare: 1,
  };
}

it.each([true, false])(
  "sessions leave servers that keep failing, once (standbys: %s)",
  (standbys) => {
    const { failedShare, moves, movedSessions } = simulateTraffic(
      outage(3, 20_000, standbys),
      "adaptive",
      1,
    );
    expect(failedShare).toBeLessThan(0.05);
    // Two concurrent requests of one session can each choose a server.
    expect(moves / movedSessions).toBeLessThan(1.01);
  },
);

it.each([
  ["three servers fail for 0.3 s", 3, 300],
  ["all servers fail for 3 s", 6, 3_000],
])("sessions stay if %s", (_, broken, forMs) => {
  for (const standbys of [true, false])
    expect(simulateTraffic(outage(broken, forMs, standbys), "adaptive", 1).moves).toBeLessThan(20);
});

it("sessions leave primaries that only throttle, although no other request tries a standby", () => {
  const traffic = { ...outage(3, 20_000, true, "429"), requestsPerSecond: 1_000 };
  expect(simulateTraffic(traffic, "adaptive", 1).failedShare).toBeLessThan(0.05);
});

it.each(["rejected", "throttled"])("one user whose requests are %s moves no session", (result) => {
  const random = seededRandom(1);
  const core = new BalancerCore({ policy: { kind: "adaptive" } }, random.fork("core"), () => {}, 0);
  core.update(
    "abcd".split("").map((id) => ({ id, host: "simulated", port: 1 })),
    0,
  );
  for (let nowMs = 0; nowMs < 1_800_000; nowMs += 250) {
    const user = Math.floor(12 * random.next());
    const affinity = "abcd"[user % 4];
    const slot = core.pick(nowMs, { affinity });
    expect(core.fleet.endpoints[slot].id).toBe(affinity);
    core.finish(slot, nowMs + 10, 10, user === 0 ? result : "success", false, nowMs);
  }
});
