import { readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, it } from "vitest";
import { publishedCharts, reportChart } from "../src/report-charts.ts";

const report = {
  package: "sort",
  machine: { cpu: "any", cores: 2, node: "v20", fdatasyncMs: 1, loopbackRttMs: 1 },
  rows: [
    { case: "rate", unit: "sorts/s", value: 10, limit: 77, peers: { "a <b> & c": 20 } },
    { case: "latency", unit: "ms", value: 3, peers: {} },
  ],
};

it("the published charts match the stored reports; `pnpm bench:charts` redraws them", () => {
  const charts = publishedCharts(join(import.meta.dirname, "../../.."));
  expect(charts.size).toBeGreaterThan(0);
  for (const [path, svg] of charts) expect(readFileSync(path, "utf8")).toBe(svg);
});

it("bars are proportional to their values, and names stay text", () => {
  const svg = reportChart(report, [{ prefix: "rate" }]);
  const [ours, peer] = [...svg.matchAll(/<rect x=.*? width="(.*?)"/g)].map(([, width]) => width);
  expect(Number(peer) / Number(ours)).toBe(2);
  expect(svg).toContain("a &lt;b> &amp; c");
});

it("a chart states which direction is better", () => {
  expect(reportChart(report, [{ prefix: "rate" }])).toContain("higher is better");
  expect(reportChart(report, [{ prefix: "latency" }])).toContain("lower is better");
});

it("a case that is missing from its report is an error", () => {
  expect(() => reportChart(report, [{ prefix: "memory" }])).toThrow(
    'no case that starts with "memory"',
  );
});

it("a case's limit is drawn only if it has a label", () => {
  expect(reportChart(report, [{ prefix: "rate" }])).not.toContain(">77<");
  expect(reportChart(report, [{ prefix: "rate", limitName: "loop" }])).toMatch(/>loop<.*>77</s);
});

it("a peer can be left out, or be the unit of the bars", () => {
  const peer = "a <b> & c";
  expect(reportChart(report, [{ prefix: "rate", omit: [peer] }])).not.toContain(">20<");
  expect(reportChart(report, [{ prefix: "rate", relativeTo: peer }])).toMatch(/>0\.5<.*>1</s);
});

it("a long title is broken into lines without losing a word", () => {
  const title = "updates of 10,000 keys, each from one node, 1,000 outstanding";
  const svg = reportChart(report, [{ prefix: "rate", title }]);
  const lines = [...svg.matchAll(/font-weight="600">(.*?)</g)].map(([, line]) => line);
  expect(lines).toHaveLength(2);
  expect(lines.join(" ")).toBe(title);
});
