import { policyOf, simulate } from "@quorate/load-balancer/simulation";

const fleet = {
  name: "ten servers, one of them slow",
  clients: 5,
  servers: Array.from({ length: 10 }, (_, at) => ({ speed: at === 0 ? 0.1 : 1 })),
  meanServiceMs: 10,
  requestsPerSecond: 600,
  durationMs: 10_000,
  warmUpMs: 2_000,
};
for (const kind of ["adaptive", "round-robin", "two-choices"] as const) {
  console.log(kind, Math.round(simulate(fleet, policyOf({ kind })).p99Ms), "ms");
}
