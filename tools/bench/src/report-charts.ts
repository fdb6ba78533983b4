import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { barCharts } from "./bar-charts.ts";
import { PUBLISHED_CASES, type PublishedCase } from "./published-cases.ts";
import type { Report } from "./report.ts";

/** Draws the given cases of a report. A case must be a rate or a duration. */
export function reportChart(
  report: Pick<Report, "package" | "rows">,
  cases: readonly PublishedCase[],
): string {
  return barCharts(
    cases.map(
      ({ prefix, title, name = "Quorate", peerNames = {}, limitName, omit, relativeTo }) => {
        const row = report.rows.find((each) => each.case.startsWith(prefix));
        if (!row) throw new Error(`${report.package} has no case that starts with "${prefix}"`);
        const better = row.unit.endsWith("/s") ? "higher" : "lower";
        const peers = Object.entries(row.peers).filter(([peer]) => !omit?.includes(peer));
        const base = relativeTo ? row.peers[relativeTo] : 1;
        if (base === undefined) throw new Error(`"${row.case}" has no peer "${relativeTo}"`);
        const unit = relativeTo ? `relative ${better === "higher" ? "rate" : "time"}` : row.unit;
        if (limitName && row.limit !== undefined) peers.push([limitName, row.limit]);
        return {
          title: title ?? row.case,
          subtitle: `${unit}, ${better} is better`,
          bars: [
            { name, value: row.value / base, peer: false },
            ...peers.map(([peer, value]) => ({
              name: peerNames[peer] ?? peer,
              value: value / base,
              peer: true,
            })),
          ],
        };
      },
    ),
  );
}

/**
 * Returns each SVG by the path of its file. A chart draws from the reports in `docs/benchmarks`
 * whose names start with its own.
 */
export function publishedCharts(root: string): ReadonlyMap<string, string> {
  const directory = join(root, "docs/benchmarks");
  return new Map(
    Object.entries(PUBLISHED_CASES).map(([name, cases]) => {
      const rows = readdirSync(directory)
        .filter((file) => file.startsWith(name))
        .flatMap(
          (file) => (JSON.parse(readFileSync(join(directory, file), "utf8")) as Report).rows,
        );
      const path = join(root, `docs/images/performance-${name}.svg`);
      return [path, reportChart({ package: name, rows }, cases)];
    }),
  );
}
