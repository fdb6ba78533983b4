import { existsSync, readFileSync, renameSync, writeFileSync } from "node:fs";
import { timeOf } from "./checkout.ts";

/** The local record of passed checks, which `.ci/run` keeps in its cache directory. */
const RECORD_FILE = process.env["QUORATE_RECORD"] ?? "";
const HEADER = "check\tcommit\tcpu_seconds\twall_seconds";
const ROW = /^(\S+)\t([0-9a-f]{7,})\t(\d+)\t(\d+)$/gm;

/** The last run in which a check passed. */
export interface Pass {
  readonly commit: string;
  readonly cpuSeconds: number;
  readonly wallSeconds: number;
  /** The commit's time. Absent if the clone does not have that commit. */
  readonly time?: number | undefined;
}

/** Reads the passes by check. */
export function readRecord(): Map<string, Pass> {
  const text = existsSync(RECORD_FILE) ? readFileSync(RECORD_FILE, "utf8") : "";
  const times = new Map<string, number | undefined>();
  const rows = Array.from(text.matchAll(ROW), ([, check = "", commit = "", cpu, wall]) => {
    if (!times.has(commit)) times.set(commit, timeOf(commit));
    const time = times.get(commit);
    return [check, { commit, time, cpuSeconds: Number(cpu), wallSeconds: Number(wall) }] as const;
  });
  return new Map(rows);
}

/** Replaces the record atomically with the passes of `checks`. */
export function writeRecord(checks: readonly string[], record: ReadonlyMap<string, Pass>): void {
  const rows = checks.flatMap((check) => {
    const pass = record.get(check);
    return pass ? [check, pass.commit, pass.cpuSeconds, pass.wallSeconds].join("\t") : [];
  });
  writeFileSync(`${RECORD_FILE}.new`, [HEADER, ...rows, ""].join("\n"));
  renameSync(`${RECORD_FILE}.new`, RECORD_FILE);
}
