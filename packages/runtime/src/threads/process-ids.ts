/** Tells whether a process that has left its ID in a file has ended. */
import { createHash } from "node:crypto";
import { readlinkSync } from "node:fs";
import { hostname } from "node:os";

/** Identifies the machine or container within which process IDs are meaningful. */
export function pidScope(): string {
  const names = `${hostname()} ${pidNamespace()}`;
  return createHash("sha256").update(names).digest("hex").slice(0, 8);
}

/** Returns false for a process of another `pidScope`, which may still be running. */
export function hasProcessEnded(pid: number, scope: string): boolean {
  try {
    return scope === pidScope() && !process.kill(pid, 0); // Signal 0 only checks that it exists.
  } catch (error) {
    return (error as NodeJS.ErrnoException).code === "ESRCH"; // EPERM means another user's process.
  }
}

/** The PID namespace on Linux. Empty elsewhere, or if /proc is not mounted. */
function pidNamespace(): string {
  try {
    return readlinkSync("/proc/self/ns/pid");
  } catch {
    return "";
  }
}
