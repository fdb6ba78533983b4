import { existsSync, readFileSync } from "node:fs";

const STATUS = "/proc/self/status";

/**
 * The peak resident memory of this process. On Linux, `ru_maxrss` inherits the value of the parent
 * process even across `exec`, so this reads the high-water mark from /proc instead.
 */
export function peakRssBytes(): number {
  const status = existsSync(STATUS) ? readFileSync(STATUS, "utf8") : "";
  const mark = /^VmHWM:\s*(\d+) kB$/m.exec(status)?.[1];
  return 1_024 * (mark === undefined ? process.resourceUsage().maxRSS : Number(mark));
}
