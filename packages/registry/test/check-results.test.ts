import { describe, expect, it } from "vitest";
import { CheckResults } from "../src/core/check-results.ts";
import type { Health } from "../src/instance.ts";

function after(healthyThreshold: number, unhealthyThreshold: number, ...results: Health[]): Health {
  const check = new CheckResults({ healthyThreshold, unhealthyThreshold });
  for (const health of results) check.add({ health, note: "" });
  return check.report.health;
}

describe("the thresholds of a check", () => {
  it("a check is critical before its first result", () => {
    expect(after(1, 1)).toBe("critical");
  });

  it("the first result applies regardless of the thresholds", () => {
    expect(after(3, 3, "passing")).toBe("passing");
    expect(after(3, 3, "critical")).toBe("critical");
  });

  it("a check becomes critical after `unhealthyThreshold` consecutive failures", () => {
    expect(after(1, 2, "passing", "critical")).toBe("passing");
    expect(after(1, 2, "passing", "critical", "passing", "critical")).toBe("passing");
    expect(after(1, 2, "passing", "critical", "critical")).toBe("critical");
  });

  it("a check recovers after `healthyThreshold` consecutive successes or warnings", () => {
    expect(after(2, 1, "critical", "passing")).toBe("critical");
    expect(after(2, 1, "critical", "passing", "critical", "passing")).toBe("critical");
    expect(after(2, 1, "critical", "passing", "warning")).toBe("warning");
  });

  it("changes between passing and warning apply immediately", () => {
    expect(after(3, 3, "passing", "warning")).toBe("warning");
    expect(after(3, 3, "passing", "warning", "passing")).toBe("passing");
  });

  it("a check that keeps failing reports its latest note", () => {
    const check = new CheckResults({ healthyThreshold: 1, unhealthyThreshold: 1 });
    check.add({ health: "critical", note: "refused" });
    check.add({ health: "critical", note: "timed out" });
    expect(check.report.note).toBe("timed out");
  });
});
