import { styleText } from "node:util";
import Table from "cli-table3";
import type { Machine } from "./machine.ts";
import type { Row } from "./measured.ts";

/** The results of one `pnpm bench` command. `--json` prints them unchanged. */
export interface Report {
  readonly package: string;
  readonly machine: Machine;
  /** The value of `--runs`. */
  readonly runs?: number;
  readonly rows: readonly Row[];
}

/** Formats the report as a human-readable table. */
export function table(report: Report): string {
  const { cpu, cores, node, fdatasyncMs, loopbackRttMs } = report.machine;
  const heads = ["case", "ours", "p50 / p99 ms", "peers", "ours ÷ peer", "limit", "goal", "met"];
  const lines = new Table({
    head: heads.map((head) => styleText("bold", head)),
    style: { head: [], border: [] },
  });
  for (const row of report.rows) lines.push(cells(row));
  const machine =
    `${cpu}, ${cores} cores, Node ${node}, ` +
    `fdatasync ${fdatasyncMs} ms, loopback round trip ${loopbackRttMs} ms`;
  return `${styleText("bold", `@quorate/${report.package}`)}\n${lines.toString()}\n${styleText("dim", machine)}`;
}

/** Formats a quick run: the cases and peers that ran, without their meaningless figures. */
export function quickReport(name: string, rows: readonly Row[], json: boolean): string {
  const note = `--quick is not a measurement: it only checks that the cases run. For a short measurement, use: pnpm bench ${name} --runs 1 --case TEXT`;
  const cases = rows.map((row) => ({ case: row.case, peers: Object.keys(row.peers) }));
  if (json) return JSON.stringify({ package: name, note, cases });
  const lines = cases.map(({ case: title, peers }) =>
    peers.length > 0 ? `ok  ${title} (peers: ${peers.join("; ")})` : `ok  ${title}`,
  );
  return [...lines, note].join("\n");
}

function cells(row: Row): string[] {
  const peers = Object.entries(row.peers);
  return [
    row.case,
    styleText("bold", `${figure(row.value)} ${row.unit}`),
    row.p50Ms === undefined ? "" : `${figure(row.p50Ms)} / ${figure(row.p99Ms)}`,
    peers.map(([name, value]) => `${name}: ${figure(value)}`).join("\n"),
    peers.map(([, value]) => `× ${figure(row.value / value)}`).join("\n"),
    figure(row.limit),
    figure(row.goal),
    row.met === undefined ? "" : row.met ? styleText("green", "yes") : styleText("red", "no"),
  ];
}

/** Formats a figure: three significant digits, a grouped integer from 1,000, a dash if absent. */
export function figure(value: number | undefined): string {
  if (value === undefined) return "–";
  if (Math.abs(value) >= 1_000) return Math.round(value).toLocaleString("en-US");
  return String(Number(value.toPrecision(3)));
}
