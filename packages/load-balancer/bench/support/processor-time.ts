import { readFileSync } from "node:fs";

/** USER_HZ, the unit in which Linux reports process times. */
const TICKS_PER_SECOND = 100;

/** Returns a process's user and system time in seconds, or NaN on systems other than Linux. */
export function processorSeconds(pid: number): number {
  try {
    // Field 2 may contain spaces and ends at the last parenthesis. utime is field 14.
    const fields = readFileSync(`/proc/${pid}/stat`, "utf8").split(") ").at(-1)?.split(" ") ?? [];
    return (Number(fields[11]) + Number(fields[12])) / TICKS_PER_SECOND;
  } catch {
    return Number.NaN;
  }
}
