import { stripVTControlCharacters } from "node:util";
import { describe, expect, it } from "vitest";
import { healthLine } from "../src/gateway/commands/health-line.ts";
import { type ShownStatus, statusTables } from "../src/gateway/commands/status-tables.ts";
import { healthRules } from "../src/gateway/health-rules.ts";
import type { ServiceStatus } from "../src/gateway/service-balancer.ts";

type Node = ShownStatus["nodes"][number];

function service(id: string, state: ServiceStatus["state"]): ServiceStatus {
  return {
    id,
    state,
    port: 31_999,
    pid: 4_194_304,
    restarts: 1_000,
    picks: 9_999_999,
    share: 0.625,
    failures: 99_999,
    retries: 12_345,
    ejections: 999,
    latency: { queueMs: 0.01, processingMs: 20, transmissionMs: 0.5, meanMs: 20.51, p99Ms: 150 },
  };
}

/** A node that is the leader of sixteen shards. */
function node(id: string): Node {
  const log = { role: "leader", term: 99_999, commitIndex: 9_999_999, appliedIndex: 9_999_999 };
  const shards = Array.from({ length: 16 }, (_, at) => ({ name: `shard-${at + 1}`, log }));
  const report = { shards, explain: [], configRevision: 12_345 } as unknown as Node["report"] & {};
  return { id, state: "up", pid: 4_194_304, restarts: 1_000, report };
}

const DOWN: Node = { id: "n2", state: "down", pid: undefined, restarts: 1, reason: "no disk" };
const LOG = { term: 99_999, commitIndex: 123_456_789 };
const SHARDS = [
  { name: "shard-1", ...LOG, orders: 1_000, shareOfRing: 0.25 },
  { name: "shard-2", ...LOG, orders: 4_000, shareOfRing: 0.75, leader: "n1" },
];

function cells(status: ShownStatus, counted?: string): string[][] {
  const lines = stripVTControlCharacters(statusTables(status, counted)).split("\n");
  return lines.map((line) => line.split(/ *│ */).slice(1, -1));
}

describe("the first line of the status", () => {
  const shard = { name: "a", ...LOG, leader: "n1" };
  const [n1, n2, n3] = ["n1", "n2", "n3"].map(node);
  const healthy = { nodes: [n1, n2, n3], shards: [shard], services: [service("s1", "healthy")] };
  const line = (changes, alerts = []) =>
    stripVTControlCharacters(healthLine({ ...healthy, ...changes }, alerts));
  const reporting = (fields) => ({
    nodes: [n1, n2, { ...n3, report: { ...n3.report, ...fields } }],
  });
  // From the worst problem to the mildest.
  const problems: [RegExp, object][] = [
    [/^Unhealthy: n2 and n3 are down.* start/, { nodes: [n1, DOWN, { ...DOWN, id: "n3" }] }],
    [/^Unhealthy: n2 is down/, { nodes: [n1, DOWN] }],
    [/^Unhealthy: no node leads a\./, { shards: [{ ...shard, leader: undefined }] }],
    [/^Unhealthy: no instance of/, { services: [service("s1", "unhealthy")] }],
    [/^Unhealthy: a is full.* compact/, { shards: [{ ...shard, size: { isFull: true } }] }],
    [/^Degraded: .*"nodes repair n2"/, { nodes: [n1, { ...DOWN, damages: [{}] }, n3] }],
    [/^Degraded: .*n4 joins.* Repeat/, { change: { what: "n4 joins", failure: "timeout" } }],
    [/^Degraded: n2 is down.*"nodes replace n2"/, { nodes: [n1, DOWN, n3] }],
    [/^Degraded: n3 is slow/, { nodes: [n1, n2, { ...n3, isSlow: true }] }],
    [/^Degraded: .* config.*"nodes repair n3"/, reporting({ partsWithoutVote: ["config"] })],
    [/^Degraded: n3 has no vote in b/, reporting({ partsWithoutVote: ["b"] })],
    [/^Degraded: .*s2 /, { services: [service("s1", "healthy"), service("s2", "unhealthy")] }],
    [/^Degraded: mailer is out/, { backgroundProcesses: [{ id: "mailer", state: "down" }] }],
    [
      /^Degraded: n3 reports "a: no snap/,
      reporting({ explain: ["a: no snapshot can be written"] }),
    ],
    [/^Degraded: n3 reports "n1 is/, reporting({ explain: ["n1 is being dialed: timed out"] })],
  ];

  it("ignores the clients that have left or were rejected", () => {
    const explain = [
      "api-1 is not being dialed: closed",
      "n3 rejected a connection: wrong cluster",
    ];
    expect(line(reporting({ explain }))).toMatch(/^Healthy: /);
  });

  it.each(healthRules())("gives a remedy for the alert $name", ({ name }) => {
    expect(line({}, [{ rule: name, subject: "n1", text: "x" }])).toMatch(
      name === "dead-letters"
        ? /^Healthy: .* x. Run /
        : /^Degraded: x. (Check|Fix|Read|Free|Delete|Run) /,
    );
  });

  it("says healthy only without a problem and without an alert", () => {
    expect(line({})).toMatch(/^Healthy: /);
    expect(line({}, [{ rule: "disk", text: "n1 is full" }])).toMatch(/^Degraded: n1 is full/);
  });

  it.each(problems)("matches %s, whichever milder problem there also is", (expected, problem) => {
    for (const [, milder] of problems.slice(problems.findIndex(([each]) => each === expected))) {
      expect(line({ ...milder, ...problem })).toMatch(expected);
    }
  });
});

describe("the status tables", () => {
  it("show each shard's leader and count, and the ratio of the fullest shard to the mean", () => {
    const services = [service("s14", "unhealthy")];
    const shown = cells({ shards: SHARDS, nodes: [node("n1"), DOWN], services }, "orders");
    const rows = (name: string) => shown.filter(([first]) => first === name);
    expect(rows("shard-1")).toEqual([
      ["shard-1", "none", "99,999", "123,456,789", "1,000", "25.0", "20.0"],
    ]);
    expect(rows("shard-2")[0]).toContain("n1");
    expect(rows("all")[0]).toEqual(["all", "", "", "", "5,000", "× 1.50", "× 1.60"]);
    expect(rows("s14")).toEqual([
      ["s14", "unhealthy", "9,999,999", "62.5", "99,999", "12,345", "999"],
      ["s14", "0.01", "20.00", "0.50", "150.00", "1,000", "4194304"],
    ]);
    expect(rows("n2")[0]).toContain("down");
  });

  it("show why a node is down, the progress of a membership change, and each node's problems", () => {
    const waits = { ...node("n3"), report: { ...node("n3").report!, explain: ["no leader"] } };
    const change = { what: "n4 joins", steps: ["n4 runs", "shard-1 has its vote"] };
    const status = { shards: SHARDS, nodes: [DOWN, waits], services: [], change };
    expect(stripVTControlCharacters(statusTables(status, undefined, ["an extra table"]))).toMatch(
      /\nn2: no disk\nan extra table\nn4 joins: shard-1 has its vote\ncurrently: no leader$/,
    );
  });

  it("show no reason for a node that is up", () => {
    const nodes: Node[] = [{ ...DOWN, state: "up" }];
    expect(statusTables({ shards: SHARDS, nodes })).not.toContain("no disk");
  });

  it("omit the columns and tables of features that the cluster does not use", () => {
    const shards = [{ name: "stock", ...LOG, leader: "n1" }];
    const shown = cells({ shards, nodes: [node("n1")], services: [] });
    expect(shown.filter(([first]) => first === "shard")).toEqual([
      ["shard", "leader", "term", "committed"],
    ]);
    expect(shown.filter(([first]) => first === "service" || first === "all")).toEqual([]);
  });

  it("show no zeros for a shard that no node has reported", () => {
    const shards = [{ name: "shard-1", term: 0, commitIndex: 0, orders: 0 }, SHARDS[1]];
    const shown = cells({ shards, nodes: [DOWN] }, "orders").map((row) => row.slice(0, 5));
    expect(shown).toContainEqual(["shard-1", "none", "?", "?", "?"]);
    expect(shown).toContainEqual(["all", "", "", "", "?"]);
  });

  it("fit 80 columns with ten million orders", () => {
    const shards = SHARDS.map((each) => ({ ...each, commitIndex: 9_999_999, orders: 9_999_999 }));
    const nodes = ["n1", "n2", "n3"].map(node);
    const services = ["s1", "s2", "s3"].map((id) => service(id, "healthy"));
    const text = stripVTControlCharacters(statusTables({ shards, nodes, services }, "orders"));
    for (const line of text.split("\n")) expect(line.length, line).toBeLessThanOrEqual(80);
  });
});
