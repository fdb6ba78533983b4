import Table from "cli-table3";
import type { KvReport, LiveCountsReport, LockReport, Report } from "./report.ts";

type Row = [string, string];

/** Formats a report as a human-readable table. */
export function tableOf(report: Report): string {
  const table = new Table({ style: { head: [], border: [] } });
  const { crashes, faults, skipped, lock, live, queue } = report;
  table.push(
    ...Object.entries(faults).map(([name, count]): Row => [`fault: ${name}`, String(count)]),
    ...Object.entries(skipped).map(([name, reason]): Row => [`skipped: ${name}`, reason]),
    ...crashes.map(({ node, reason }): Row => [`crashed: ${node}`, reason]),
    ...(report.watch === undefined ? [] : rowsOfKv(report as Report & KvReport)),
    ...(lock ? rowsOfLock(lock) : []),
    ...(live ? rowsOfLive(live) : []),
    ...(queue ? rowsOfQueue(queue) : []),
    ["seed", String(report.seed)],
  );
  return `${table.toString()}\n`;
}

function rowsOfKv(report: KvReport): Row[] {
  const { watch, leases } = report;
  const told = watch ? `${watch.told} writes, resumed ${watch.resumed} times` : countOf(null);
  return [
    ["operations", String(report.operations)],
    ["acknowledged", String(report.acknowledged)],
    ["unknown", String(report.unknown)],
    ["linearizable", verdictOf(report.linearizable)],
    ["lost", countOf(report.lost)],
    ["duplicated", countOf(report.duplicated)],
    ["unexpected", countOf(report.unexpected)],
    ["watched", told],
    ["leases", `${leases.granted}, of which ${leases.unrenewed} could not be renewed`],
    ...[...(watch?.violations ?? []), ...leases.violations].map((text): Row => ["WRONG", text]),
  ];
}

function rowsOfLock(lock: LockReport): Row[] {
  const { unreachable, expired, revoked } = lock.losses;
  return [
    ["lock: acquisitions", `${lock.acquisitions}, and ${lock.timeouts} waits given up`],
    ["lock: losses", `${unreachable} unreachable, ${expired} expired, ${revoked} revoked`],
    ["lock: writes", `${lock.writes}, and ${lock.unknownWrites} unknown`],
    ["lock: late writes refused", String(lock.refusedLateWrites)],
    ["lock: linearizable", verdictOf(lock.linearizable)],
    ["lock: free again", lock.freeAgainMs === null ? countOf(null) : `${lock.freeAgainMs} ms`],
    ...lock.violations.map((text): Row => ["lock: WRONG", text]),
  ];
}

function rowsOfLive(live: LiveCountsReport): Row[] {
  const { killed, paused, restarts, isSame } = live;
  return [
    ["live: orders", `${live.acknowledged} acknowledged, ${live.unknown} unknown`],
    ["live: counting", `killed ${killed} times, paused ${paused}, started again ${restarts}`],
    ["live: counted", `${live.counted}, of which ${live.late} late`],
    ["live: as acknowledged", isSame === null ? countOf(null) : String(isSame)],
    ...live.violations.map((text): Row => ["live: WRONG", text]),
  ];
}

function rowsOfQueue({
  acknowledged,
  unknown,
  delivered,
  violations,
}: NonNullable<Report["queue"]>): Row[] {
  return [
    ["queue: messages", `${acknowledged} acknowledged, ${unknown} unknown, ${delivered} delivered`],
    ...violations.map((text): Row => ["queue: WRONG", text]),
  ];
}

function verdictOf(linearizable: boolean | null): string {
  return linearizable === null ? "undecided: a bound was met" : String(linearizable);
}

function countOf(count: number | null): string {
  return count === null ? "not known: it could not be read" : String(count);
}
