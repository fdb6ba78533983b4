import { describe, expect, it } from "vitest";
import { baseBehind } from "../src/core/progress.ts";

/** Entries of 10 bytes each, from 1 to 100, all of which a snapshot covers. */
function baseWith(neededAfter: number, lagging: number): number {
  const bytesAt = (index: number): number | undefined => (index >= 1 ? 10 : undefined);
  return baseBehind(100, 20, { idle: 50, lagging }, neededAfter, bytesAt);
}

describe("what stays of a log behind a snapshot", () => {
  it("is little when no follower needs it", () => {
    expect(baseWith(Number.POSITIVE_INFINITY, 10_000)).toBe(95);
  });

  it("is all that a follower needs who answers, so that it can go on from the snapshot that it was sent", () => {
    expect(baseWith(40, 10_000)).toBe(40);
  });

  it("has a bound in bytes, whatever a follower needs", () => {
    expect(baseWith(40, 300)).toBe(70);
  });
});
