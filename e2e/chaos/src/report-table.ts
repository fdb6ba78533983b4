import Table from "cli-table3";
import type { HttpReport, KvReport, LiveCountsReport, LockReport, Report } from "./report.ts";

type Row = [string, string];

/** Formats a report as a human-readable table. */
export function formatTable(report: Report): string {
  const table = new Table({ style: { head: [], border: [] } });
  const { crashes, faults, skipped, lock, live, queue, http } = report;
  table.push(
    ...Object.entries(faults).map(([name, count]): Row => [`fault: ${name}`, String(count)]),
    ...Object.entries(skipped).map(([name, reason]): Row => [`skipped: ${name}`, reason]),
    ...crashes.map(({ node, reason }): Row => [`crashed: ${node}`, reason]),
    ...(report.watch === undefined ? [] : kvRows(report as Report & KvReport)),
    ...(lock ? lockRows(lock) : []),
    ...(live ? liveRows(live) : []),
    ...(queue ? queueRows(queue) : []),
    ...(http ? httpRows(http) : []),
    ["seed", String(report.seed)],
  );
  return `${table.toString()}\n`;
}

function kvRows(report: KvReport): Row[] {
  const { watch, leases } = report;
  const watched = watch
    ? `${watch.told} writes, resumed ${watch.resumed} times`
    : formatCount(null);
  return [
    ["operations", String(report.operations)],
    ["acknowledged", String(report.acknowledged)],
    ["unknown", String(report.unknown)],
    ["linearizable", formatVerdict(report.linearizable)],
    ["lost", formatCount(report.lost)],
    ["duplicated", formatCount(report.duplicated)],
    ["unexpected", formatCount(report.unexpected)],
    ["watched", watched],
    ["leases", `${leases.granted}, of which ${leases.unrenewed} could not be renewed`],
    ...[...(watch?.violations ?? []), ...leases.violations].map((text): Row => ["VIOLATION", text]),
  ];
}

function lockRows(lock: LockReport): Row[] {
  const { unreachable, expired, revoked } = lock.losses;
  return [
    ["lock: acquisitions", `${lock.acquisitions}, and ${lock.timeouts} timeouts`],
    ["lock: losses", `${unreachable} unreachable, ${expired} expired, ${revoked} revoked`],
    ["lock: writes", `${lock.writes}, and ${lock.unknownWrites} unknown`],
    ["lock: stale writes fenced", String(lock.refusedLateWrites)],
    ["lock: linearizable", formatVerdict(lock.linearizable)],
    [
      "lock: time to reacquire",
      lock.freeAgainMs === null ? formatCount(null) : `${lock.freeAgainMs} ms`,
    ],
    ...lock.violations.map((text): Row => ["lock: VIOLATION", text]),
  ];
}

function liveRows(live: LiveCountsReport): Row[] {
  const { killed, paused, restarts, isSame } = live;
  return [
    ["live: orders", `${live.acknowledged} acknowledged, ${live.unknown} unknown`],
    ["live: stream processor", `killed ${killed} times, paused ${paused}, restarted ${restarts}`],
    ["live: counted", `${live.counted}, of which ${live.late} late`],
    ["live: counts match", isSame === null ? formatCount(null) : String(isSame)],
    ...live.violations.map((text): Row => ["live: VIOLATION", text]),
  ];
}

function queueRows({
  acknowledged,
  unknown,
  delivered,
  violations,
}: NonNullable<Report["queue"]>): Row[] {
  return [
    ["queue: messages", `${acknowledged} acknowledged, ${unknown} unknown, ${delivered} delivered`],
    ...violations.map((text): Row => ["queue: VIOLATION", text]),
  ];
}

function httpRows(http: HttpReport): Row[] {
  const { acknowledged, rejected, unknown } = http;
  return [
    ["http: reads", String(http.reads)],
    ["http: writes", `${acknowledged} acknowledged, ${rejected} rejected, ${unknown} unknown`],
    ["http: services", `killed ${http.killed} times, paused ${http.paused}`],
    ["http: linearizable", formatVerdict(http.linearizable)],
    ...http.violations.map((text): Row => ["http: VIOLATION", text]),
  ];
}

function formatVerdict(linearizable: boolean | null): string {
  return linearizable === null
    ? "unknown: the checker reached a search limit"
    : String(linearizable);
}

function formatCount(count: number | null): string {
  return count === null ? "unknown: the final read failed" : String(count);
}
