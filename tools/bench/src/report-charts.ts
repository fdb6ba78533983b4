import { readFileSync } from "node:fs";
import { join } from "node:path";
import { barCharts } from "./bar-charts.ts";
import { PUBLISHED_CASES, type PublishedCase } from "./published-cases.ts";
import type { Report } from "./report.ts";

/** Draws the given cases of a report. A case must be a rate or a duration. */
export function reportChart(report: Report, cases: readonly PublishedCase[]): string {
  return barCharts(
    cases.map(({ prefix, title, name = "Quorate", peerNames = {}, limitName }) => {
      const row = report.rows.find((each) => each.case.startsWith(prefix));
      if (!row) throw new Error(`${report.package} has no case that starts with "${prefix}"`);
      const better = row.unit.endsWith("/s") ? "higher" : "lower";
      const peers = Object.entries(row.peers);
      if (limitName && row.limit !== undefined) peers.push([limitName, row.limit]);
      return {
        title: title ?? row.case,
        subtitle: `${row.unit}, ${better} is better`,
        bars: [
          { name, value: row.value, peer: false },
          ...peers.map(([peer, value]) => ({ name: peerNames[peer] ?? peer, value, peer: true })),
        ],
      };
    }),
  );
}

/** Draws the reports in `docs/benchmarks`, and returns each SVG by the path of its file. */
export function publishedCharts(root: string): ReadonlyMap<string, string> {
  return new Map(
    Object.entries(PUBLISHED_CASES).map(([name, cases]) => {
      const json = readFileSync(join(root, `docs/benchmarks/${name}.json`), "utf8");
      const path = join(root, `docs/images/performance-${name}.svg`);
      return [path, reportChart(JSON.parse(json) as Report, cases)];
    }),
  );
}
