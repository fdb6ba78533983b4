import { readFileSync } from "node:fs";

/**
 * Returns an ID that changes when the machine reboots, or `undefined` if the system has none.
 * Writes that were not synced are intact as long as the ID is unchanged.
 */
export function bootId(): string | undefined {
  try {
    return readFileSync("/proc/sys/kernel/random/boot_id", "utf8").trim();
  } catch {
    return undefined;
  }
}
