import { integerBetween, seededRandom } from "@quorate/runtime";
import { expect, it } from "vitest";
import { Liveness } from "../src/server/liveness.ts";

const TIMEOUT_MS = 6_000;

it("a renewal is due soon after any request that arrived after the last renewal was requested", () => {
  const random = seededRandom("liveness");
  const someMs = (): number => integerBetween(random, 0, TIMEOUT_MS / 3);
  const liveness = new Liveness();
  liveness.timeoutMs = TIMEOUT_MS;
  let nowMs = 0;
  let activeAtMs = -Infinity;
  let renewedAtMs = -Infinity;
  for (let step = 0; step < 1_000; step++) {
    nowMs += someMs();
    if (random.next() < 0.5) {
      liveness.recordActivity(nowMs);
      activeAtMs = nowMs;
    } else {
      const requestedAtMs = nowMs - someMs();
      liveness.recordRenewal(requestedAtMs);
      renewedAtMs = Math.max(renewedAtMs, requestedAtMs);
    }
    const latestMs = activeAtMs > renewedAtMs ? activeAtMs + TIMEOUT_MS / 6 : Infinity;
    expect(liveness.renewalDueAtMs).toBeLessThanOrEqual(latestMs);
    // A silent client's session must expire.
    if (activeAtMs < renewedAtMs) expect(liveness.renewalDueAtMs).toBe(Infinity);
  }
});
