import type { Outage } from "../src/gateway/core/outages.ts";
import { describe, expect, it } from "vitest";
import {
  type HealthContext,
  healthInWords,
} from "../src/gateway/administration/health-in-words.ts";
import type { AdministeredStatus } from "../src/gateway/administration/page-state.ts";

const BY_N3 = { leader: "n3", afterMs: 900 };

/** Three nodes and services of which some are away, and two shards with these leaders. */
function seen(down: readonly string[], leaders: readonly (string | undefined)[] = ["n2", "n3"]) {
  const all = (kind: string, well: string, ill: string) =>
    [1, 2, 3].map((at) => ({ id: kind + at, state: down.includes(kind + at) ? ill : well }));
  return {
    nodes: all("n", "up", "down"),
    services: all("s", "healthy", "unhealthy"),
    shards: leaders.map((leader, at) => ({ name: `shard-${at + 1}`, leader })),
  } as unknown as AdministeredStatus;
}

function outage(more: Partial<Outage>): Outage {
  return { id: "n1", cause: "was killed", sinceMs: 0, led: [{ group: "shard-1" }], ...more };
}

function words(of: AdministeredStatus, context: Partial<HealthContext> = {}): string {
  const { level, headline, explanation } = healthInWords(of, {
    ...{ outages: [], writes: "orders", own: undefined, alerts: [] },
    ...context,
  });
  return `${level}: ${headline}. ${explanation}`;
}

describe("the health line", () => {
  it("says what may fail while all is well", () => {
    expect(words(seen([]))).toMatch(
      /^good: All is well\. .*at least 2 of 3 nodes.*any one of them/,
    );
  });

  it("follows the death of a leader: the election, who took over, the return", () => {
    const killed = outage({});
    expect(words(seen(["n1"], [undefined, "n3"]), { outages: [killed] })).toMatch(
      /^warning: shard-1 elects a new leader\. n1 was killed, and led it\./,
    );
    const taken = outage({ led: [{ group: "shard-1", by: BY_N3 }] });
    expect(words(seen(["n1"]), { outages: [taken] })).toMatch(
      /^warning: n3 took over from n1 after 0\.9 s\. 2 of 3 nodes are a majority, so orders go on; one more must not fail\. n1 is being started again/,
    );
    expect(words(seen([]), { outages: [{ ...taken, backAfterMs: 2_100 }] })).toMatch(
      /^good: All is well again\. n3 took over from n1 after 0\.9 s, and it was back after 2\.1 s\./,
    );
  });

  it("tells of a failure at once, before the status does", () => {
    expect(words(seen([], ["n1", "n3"]), { outages: [outage({})] })).toMatch(
      /^warning: shard-1 elects a new leader\. n1 was killed/,
    );
  });

  it("says that a node that is paused or cut off is not lost", () => {
    const away = (cause: string) => words(seen(["n1"]), { outages: [outage({ cause })] });
    expect(away("is paused")).toContain("does not know that it is paused");
    expect(away("is cut off")).toContain("reaches nobody");
  });

  it("says why nothing is written without a majority, before anything else", () => {
    expect(words(seen(["n1", "n2", "s1"], [undefined, undefined]))).toMatch(
      /^bad: n1 and n2 are away: no orders are taken\. 1 of 3 nodes are no majority/,
    );
  });

  it("tells of services, and of what the program says itself", () => {
    expect(words(seen(["s2"]))).toMatch(
      /^warning: s2 is out of the rotation\. The other 2 get all/,
    );
    expect(words(seen(["s1", "s2", "s3"]))).toMatch(/^bad: No service is healthy/);
    const own = { level: "warning", headline: "Closed", explanation: "Until noon." } as const;
    expect(words(seen([]), { own })).toBe("warning: Closed. Until noon.");
    const killed = { outages: [outage({ id: "d1", led: [] })] };
    expect(words(seen([]), killed)).toMatch(/^warning: d1 was killed: orders go on/);
    const alerts = [{ text: "the disk is nearly full" }, { text: "more" }];
    expect(words(seen([]), { alerts })).toMatch(
      /^warning: .*alert\. the disk is nearly full\. 1 more below\./,
    );
  });
});
