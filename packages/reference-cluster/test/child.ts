import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { vi } from "vitest";

/** The `quorate` command. It loads the built packages: run `pnpm build` after a change. */
export const COMMAND: string = join(import.meta.dirname, "../bin/quorate.js");

export interface TemporaryDirectory {
  readonly path: string;
  readonly remove: () => Promise<void>;
}

export async function temporaryDirectory(): Promise<TemporaryDirectory> {
  const path = await mkdtemp(join(tmpdir(), "quorate-test-"));
  return { path, remove: () => rm(path, { recursive: true, force: true }) };
}

export function isAlive(pid: number): boolean {
  try {
    return process.kill(pid, 0);
  } catch {
    return false;
  }
}

/** The warnings that a store did not respond in time, which are true on a machine that stalls. */
const OUTAGE_WARNINGS = [
  "QUORATE_DISPATCHER",
  "QUORATE_LOCK_RETRY",
  "QUORATE_REGISTRATION",
  "QUORATE_REGISTRY_WATCH",
  "QUORATE_SOURCE_RETRY",
  "QUORATE_STREAM_RESTART",
  "QUORATE_TRANSACTIONS_ERROR",
];

/** Processes that start after this call print every warning except those of an outage. */
export function hideOutageWarnings(): void {
  const flags = OUTAGE_WARNINGS.map((code) => `--disable-warning=${code}`);
  vi.stubEnv("NODE_OPTIONS", [process.env["NODE_OPTIONS"] ?? "", ...flags].join(" "));
}
