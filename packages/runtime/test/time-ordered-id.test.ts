import { timeOrderedId } from "../src/time-ordered-id.ts";
import { expect, it, vi } from "vitest";

const VERSION_7 = /^[0-9a-f]{8}-[0-9a-f]{4}-7[0-9a-f]{3}-[89ab][0-9a-f]{3}-[0-9a-f]{12}$/;

it("IDs sort in the order of generation, even if the clock stops or goes back", () => {
  vi.useFakeTimers({ now: 1_800_000_000_000 });
  try {
    const ids: string[] = [];
    for (const jumpMs of [0, -5_000, 1]) {
      vi.setSystemTime(Date.now() + jumpMs);
      for (let at = 0; at < 5_000; at++) ids.push(timeOrderedId());
    }
    expect(ids).toEqual([...new Set(ids)].toSorted());
    expect(ids.every((id) => VERSION_7.test(id))).toBe(true);
  } finally {
    vi.useRealTimers();
  }
});
