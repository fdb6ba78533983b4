import { readFileSync } from "node:fs";
import { join } from "node:path";
import { barCharts } from "./bar-charts.ts";
import type { Report } from "./report.ts";

/** The cases that the Performance page shows for each package, by the start of their names. */
const PUBLISHED_CASES: Readonly<Record<string, readonly string[]>> = {
  transport: ["one-way", "round trip", "requests", "one stream"],
  raft: ["replicate(), 1,000 calls", "replicate(), 1 call", "failover"],
  paxos: ["log: commits", "log: commit,", "register: updates of 10,000 keys, each from one"],
  "consistent-hashing": ["lookups, ring, 1,000", "add a node to 1,000 nodes, ring", "xxh32 of 64"],
  "distributed-lock": [
    "redlock comparison: uncontended acquire and release with ioredis, no persistence",
    "etcd: uncontended",
    "semaphore on Redis: 400 jobs of 20 ms, 100 permits",
  ],
  "load-balancer": ["proxy, GET of 128 bytes,", "proxy, POST of 16 KiB,", "GET by undici's fetch"],
  mapreduce: ["word count of 500 MB, built-in", "small job", "external sort of"],
  stream: ["map, filter, keyed sum", "copy lines", "read a Kafka topic"],
  kv: ["puts of 256 B through", "linearizable gets", "put of 256 B over 100000 keys on LMDB"],
  "reference-cluster": ["orders over HTTP"],
};

/** Draws the first case that starts with each prefix. A case must be a rate or a duration. */
export function reportChart(report: Report, prefixes: readonly string[]): string {
  return barCharts(
    prefixes.map((prefix) => {
      const row = report.rows.find((each) => each.case.startsWith(prefix));
      if (!row) throw new Error(`${report.package} has no case that starts with "${prefix}"`);
      const better = row.unit.endsWith("/s") ? "higher" : "lower";
      const peers = Object.entries(row.peers).map(([name, value]) => ({ name, value, peer: true }));
      return {
        title: row.case,
        subtitle: `${row.unit}, ${better} is better`,
        bars: [{ name: "Quorate", value: row.value, peer: false }, ...peers],
      };
    }),
  );
}

/** Draws the reports in `docs/benchmarks`, and returns each SVG by the path of its file. */
export function publishedCharts(root: string): ReadonlyMap<string, string> {
  return new Map(
    Object.entries(PUBLISHED_CASES).map(([name, prefixes]) => {
      const json = readFileSync(join(root, `docs/benchmarks/${name}.json`), "utf8");
      const path = join(root, `docs/images/performance-${name}.svg`);
      return [path, reportChart(JSON.parse(json) as Report, prefixes)];
    }),
  );
}
