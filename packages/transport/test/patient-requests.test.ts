import { pause } from "@quorate/runtime";
import { VirtualClock } from "@quorate/runtime/testing";
import { describe, expect, it } from "vitest";
import { createMemoryNetwork } from "../src/index.ts";

/** Returns a request's outcome, and its duration rounded to 100 ms. */
async function outcomeOf({ workMs = 0, latencyMs = 1, ...options }) {
  const clock = new VirtualClock();
  const network = createMemoryNetwork({ latencyMs: { min: latencyMs, max: latencyMs } }, { clock });
  const [alice, bob] = [network.transport("alice"), network.transport("bob")];
  bob.onRequest("r", (_, message) => pause(clock, workMs).then(() => message));
  await Promise.all([alice.start(), bob.start()]);
  const limits = { timeoutMs: 1_000, maxTimeoutMs: 50_000, ...options };
  const request = alice.request("bob", "r", new Uint8Array(), limits).then(() => "response");
  const outcome = await clock.until(request.catch((error) => error.code));
  return [outcome, 100 * Math.round(clock.now() / 100)];
}

describe("a request with maxTimeoutMs", () => {
  it.each([300, 3_000, 30_000])("waits %i ms for a peer that is alive", async (workMs) => {
    expect(await outcomeOf({ workMs })).toEqual(["response", workMs]);
  });

  it.each([200, 700, 50_000])("ends at a maximum of %i ms", async (maxTimeoutMs) => {
    expect(await outcomeOf({ workMs: 1e6, maxTimeoutMs })).toEqual(["timeout", maxTimeoutMs]);
  });

  it("ends after timeoutMs of silence", async () => {
    expect(await outcomeOf({ latencyMs: 5_000 })).toEqual(["timeout", 1_000]);
  });

  it("reports the silence once and still gets a late response, with onSilence", async () => {
    const errors = [];
    const onSilence = (error) => errors.push(error.code);
    expect(await outcomeOf({ latencyMs: 5_000, onSilence })).toEqual(["response", 10_000]);
    expect(errors).toEqual(["timeout"]);
  });
});
