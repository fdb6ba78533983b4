import { describe, expect, it } from "vitest";
import { Outages } from "../src/gateway/core/outages.ts";

/** Three groups, of which n1 leads two. */
function led(): Outages {
  const outages = new Outages();
  outages.elected("g1", "n1", 0);
  outages.elected("g2", "n2", 0);
  outages.elected("g10", "n1", 0);
  return outages;
}

describe("Outages", () => {
  it("reports a failed process's groups, their new leaders and the failover time", () => {
    const outages = led();
    expect(outages.failed("n1", "was killed", 1_000)).toBe("n1 was killed; it led g1 and g10");
    expect(outages.elected("g10", "n3", 1_520)).toBe("n3 leads g10 after 0.5 s");
    expect(outages.elected("g1", "n2", 1_900)).toBe("n2 leads g1 after 0.9 s");
    expect(outages.returned("n1", 3_100, false)).toBe("n1 is back after 2.1 s");
    expect(outages.all).toEqual([
      {
        id: "n1",
        cause: "was killed",
        sinceMs: 1_000,
        backAfterMs: 2_100,
        led: [
          { group: "g1", by: { leader: "n2", afterMs: 900 } },
          { group: "g10", by: { leader: "n3", afterMs: 520 } },
        ],
      },
    ]);
  });

  it("counts further failures of a process as the same outage", () => {
    const outages = led();
    outages.failed("n1", "is paused", 1_000);
    expect(outages.failed("n1", "was killed", 2_000)).toBe("n1 was killed");
    expect(outages.failed("n1", "was killed", 2_100)).toBeUndefined();
    expect(outages.all).toMatchObject([{ cause: "was killed", sinceMs: 1_000 }]);
    expect(outages.returned("n1", 3_000, false)).toBe("n1 is back after 2.0 s");
    expect(outages.returned("n1", 3_000, false)).toBeUndefined();
  });

  it("keeps a resumed process as leader of groups without a successor", () => {
    const outages = led();
    outages.failed("n1", "is paused", 1_000);
    expect(outages.elected("g1", "n3", 1_500)).toBe("n3 leads g1 after 0.5 s");
    outages.returned("n1", 1_600, true);
    expect(Object.fromEntries(outages.leaders)).toEqual({ g1: "n3", g2: "n2", g10: "n1" });
    expect(outages.elected("g10", "n1", 1_700)).toBeUndefined();
  });

  it("reports no failover time for an election without an outage", () => {
    const outages = led();
    expect(outages.elected("g2", "n3", 5_000)).toBe("n3 leads g2");
    expect(outages.failed("s1", "ended", 6_000)).toBe("s1 ended");
  });

  it("retains only the last 20 finished outages", () => {
    const outages = new Outages();
    for (let at = 0; at < 50; at++) {
      outages.failed("n1", "was killed", at);
      outages.returned("n1", at, false);
    }
    expect(outages.all.map(({ sinceMs }) => sinceMs)).toEqual(
      Array.from({ length: 20 }, (_, at) => 30 + at),
    );
  });
});
