import { expect, it } from "vitest";
import { stoppedStatus } from "../src/driver/member-status.ts";
import { STALL_MS, StallDetector } from "../src/driver/stalls.ts";

it.each([
  ["is always one sample behind", 100, false],
  ["falls further and further behind", 20, true],
])("a state machine that %s: applies %i of 100 entries, stalled: %s", (_title, step, isStalled) => {
  const detector = new StallDetector();
  const found = Array.from({ length: 30 }, (_, at) => {
    const indexes = { commitIndex: 100 * (at + 1), appliedIndex: step * at };
    return detector.sample({ ...stoppedStatus("n1", []), ...indexes }, (at * STALL_MS) / 4).apply;
  });
  expect(found.includes(true)).toBe(isStalled);
});
