import type { Outage } from "../src/gateway/core/outages.ts";
import { describe, expect, it } from "vitest";
import {
  type HealthContext,
  summarizeHealth,
} from "../src/gateway/administration/health-summary.ts";
import type { AdministeredStatus } from "../src/gateway/administration/status.ts";

const BY_N3 = { leader: "n3", afterMs: 900 };

/**
 * A status with three nodes, three services and two shards. The processes in `down` have failed.
 */
function statusWith(
  down: readonly string[],
  leaders: readonly (string | undefined)[] = ["n2", "n3"],
) {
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

function paused(id: string): Outage {
  return outage({ id, cause: "is paused", led: [] });
}

function summary(of: AdministeredStatus, context: Partial<HealthContext> = {}): string {
  const { level, headline, explanation } = summarizeHealth(of, {
    outages: [],
    nowMs: 0,
    writes: "orders",
    own: undefined,
    alerts: [],
    ...context,
  });
  return `${level}: ${headline}. ${explanation}`;
}

describe("the health summary", () => {
  it("reports how many nodes may fail while the cluster is healthy", () => {
    expect(summary(statusWith([]))).toMatch(
      /^good: All is well\. .*at least 2 of 3 nodes.*any one of them/,
    );
  });

  it("follows a leader's failure through election, takeover and recovery", () => {
    const killed = outage({});
    expect(summary(statusWith(["n1"], [undefined, "n3"]), { outages: [killed] })).toMatch(
      /^warning: shard-1 is electing a new leader\. The previous leader of shard-1, n1, was killed\./,
    );
    const taken = outage({ led: [{ group: "shard-1", by: BY_N3 }] });
    expect(summary(statusWith(["n1"]), { outages: [taken] })).toMatch(
      /^warning: n3 took over from n1 after 0\.9 s\. 2 of 3 nodes are a majority, so orders continue, but another failure would stop them\. n1 is being restarted/,
    );
    expect(summary(statusWith([]), { outages: [{ ...taken, backAfterMs: 2_100 }] })).toMatch(
      /^good: All is well again\. n3 took over from n1 after 0\.9 s, and n1 was back after 2\.1 s\./,
    );
  });

  it("reports a failure before the status shows it", () => {
    expect(summary(statusWith([], ["n1", "n3"]), { outages: [outage({})] })).toMatch(
      /^warning: shard-1 is electing a new leader\. The previous leader of shard-1, n1, was killed/,
    );
  });

  it("explains the state of a paused or cut-off node", () => {
    const away = (cause: string) => summary(statusWith(["n1"]), { outages: [outage({ cause })] });
    expect(away("is paused")).toContain("When it resumes");
    expect(away("is cut off")).toContain("cannot reach the other nodes");
  });

  it("reports a lost majority before any other problem", () => {
    expect(summary(statusWith(["n1", "n2", "s1"], [undefined, undefined]))).toMatch(
      /^bad: n1 and n2 are down: no orders are accepted\. Only 1 of 3 nodes is up/,
    );
  });

  it("says that no node is up, without a count", () => {
    expect(summary(statusWith(["n1", "n2", "n3"], [undefined]))).toContain(". No node is up. ");
  });

  it("reports services, the application's notice, background processes and alerts", () => {
    expect(summary(statusWith(["s2"]))).toMatch(
      /^warning: s2 is out of the rotation\. The other 2 get all/,
    );
    expect(summary(statusWith(["s1", "s2", "s3"]))).toMatch(/^bad: No service is healthy/);
    const own = { level: "warning", headline: "Closed", explanation: "Until noon." } as const;
    expect(summary(statusWith([]), { own })).toBe("warning: Closed. Until noon.");
    const killed = { outages: [outage({ id: "d1", led: [] })] };
    expect(summary(statusWith([]), killed)).toMatch(/^warning: d1 was killed: orders continue/);
    const alerts = [{ text: "the disk is nearly full" }, { text: "more" }];
    expect(summary(statusWith([]), { alerts })).toMatch(
      /^warning: .*alert is firing\. the disk is nearly full\. 1 more below\./,
    );
  });

  it("does not say that writes continue while the application has switched them off", () => {
    const own = { level: "warning", headline: "Closed", explanation: "" } as const;
    for (const id of ["n1", "s1", "d1"]) {
      const text = summary(statusWith([]), { own, outages: [paused(id)] });
      expect(text).toMatch(new RegExp(`^warning: ${id} is [a-z ]+\\. Closed\\.`));
      expect(text).not.toContain("continue");
    }
  });

  it("reports a paused majority while the remaining node still knows a leader", () => {
    const status = statusWith([], ["n3"]);
    const log = { voters: ["n1", "n2", "n3"], leader: "n3", term: 1, lastIndex: 1 };
    const report = { shards: [{ name: "shard-1", log }] };
    const led = { ...status, nodes: status.nodes.map((node) => ({ ...node, report })) };
    expect(summary(led, { outages: [paused("n1"), paused("n2")] })).toMatch(
      /^bad: n1 and n2 are down: no orders are accepted/,
    );
    // The gateway may be the one that is cut off from silent nodes.
    const outages = ["n1", "n2"].map((id) => ({ ...paused(id), cause: "is not responding: x" }));
    expect(summary(led, { outages })).toMatch(/^warning: .*the nodes still have a leader/);
  });

  it("gives a resumed node ten seconds to rejoin before it suggests replacing it", () => {
    const outages = [{ ...paused("n1"), backAfterMs: 20_000 }];
    const at = (nowMs: number): string => summary(statusWith(["n1"]), { outages, nowMs });
    expect(at(29_999)).toMatch(/^warning: n1 is rejoining/);
    expect(at(29_999)).not.toContain("replace");
    expect(at(30_000)).toContain("nodes replace n1");
  });
});
