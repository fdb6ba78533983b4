import { stripVTControlCharacters } from "node:util";
import { describe, expect, it } from "vitest";
import { type ShownStatus, statusTables } from "../src/gateway/commands/status-tables.ts";
import type { ServiceStatus } from "../src/gateway/services.ts";

type Node = ShownStatus["nodes"][number];

function service(id: string, state: ServiceStatus["state"]): ServiceStatus {
  return {
    ...{ id, state, port: 31_999, pid: 4_194_304, restarts: 1_000 },
    ...{ picks: 9_999_999, share: 0.625, failures: 99_999, retries: 12_345, ejections: 999 },
    latency: { queueMs: 0.01, processingMs: 20, transmissionMs: 0.5, meanMs: 20.51, p99Ms: 150 },
  };
}

/** One that leads sixteen shards. */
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

describe("the tables of a cluster's status", () => {
  it("show each shard's leader, what it counts, and how the fullest compares with the mean", () => {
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

  it("say why a node is down, how far a change of members is, and what a node waits for", () => {
    const waits = { ...node("n3"), report: { ...node("n3").report!, explain: ["no leader"] } };
    const change = { what: "n4 joins", steps: ["n4 runs", "shard-1 has its vote"] };
    const status = { shards: SHARDS, nodes: [DOWN, waits], services: [], change };
    expect(
      stripVTControlCharacters(statusTables(status, undefined, ["a table of its own"])),
    ).toMatch(
      /\nn2: no disk\na table of its own\nn4 joins: shard-1 has its vote\nat this moment: no leader$/,
    );
  });

  it("have no columns and tables of what a cluster has not", () => {
    const shards = [{ name: "stock", ...LOG, leader: "n1" }];
    const shown = cells({ shards, nodes: [node("n1")], services: [] });
    expect(shown.filter(([first]) => first === "shard")).toEqual([
      ["shard", "leader", "term", "committed"],
    ]);
    expect(shown.filter(([first]) => first === "service")).toEqual([]);
  });

  it("fit 80 columns with ten million orders", () => {
    const shards = SHARDS.map((each) => ({ ...each, commitIndex: 9_999_999, orders: 9_999_999 }));
    const nodes = ["n1", "n2", "n3"].map(node);
    const services = ["s1", "s2", "s3"].map((id) => service(id, "healthy"));
    const text = stripVTControlCharacters(statusTables({ shards, nodes, services }, "orders"));
    for (const line of text.split("\n")) expect(line.length, line).toBeLessThanOrEqual(80);
  });
});
