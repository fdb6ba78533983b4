import { describe, expect, it } from "vitest";
import { Backoff, RuntimeError, seededRandom } from "../src/index.ts";

const SPAN = { minBackoffMs: 100, maxBackoffMs: 500 };

describe("Backoff", () => {
  it.each([
    ["full jitter: from 0 to a bound that doubles", {}, 0],
    ["equal jitter: at least half of the bound", { jitter: 0.5 }, 0.5],
    ["no jitter: exactly the bound", { jitter: 0 }, 1],
  ])("%s, and restarts after a reset", (_, jitter, fraction) => {
    const backoff = new Backoff({ ...SPAN, ...jitter }, seededRandom("backoff"));
    for (const boundMs of [100, 200, 400, 500, 500]) {
      const delayMs = backoff.next();
      expect(delayMs).toBeGreaterThanOrEqual(boundMs * fraction);
      expect(delayMs).toBeLessThanOrEqual(boundMs);
    }
    backoff.reset();
    expect(backoff.next()).toBeLessThanOrEqual(100);
  });

  it("clients that failed together retry at different times", () => {
    const delays = ["a", "b", "c"].map((id) => new Backoff(SPAN, seededRandom(id)).next());
    expect(new Set(delays).size).toBe(3);
  });

  it("grows from a minimum of 0", () => {
    const backoff = new Backoff({ minBackoffMs: 0, maxBackoffMs: 3, jitter: 0 });
    expect(Array.from({ length: 4 }, () => backoff.next())).toEqual([0, 1, 2, 3]);
  });

  it.each([
    [
      100,
      "Backoff takes an options object, not 100; valid options: jitter, maxBackoffMs, minBackoffMs",
    ],
    [{ minBackoffMs: 1 }, "maxBackoffMs must be a number of at least 0, not undefined"],
    [{ ...SPAN, minBackoffMs: NaN }, "minBackoffMs must be a number of at least 0, not NaN"],
    [{ ...SPAN, jitter: 50 }, "jitter must be a number from 0 to 1, not 50"],
    [{ ...SPAN, maxBackoffMs: 5 }, "minBackoffMs (100) must be at most maxBackoffMs (5)"],
  ])("rejects the options %j", (options, message) => {
    expect(() => new Backoff(options)).toThrow(new RuntimeError("invalid-option", message));
  });
});
