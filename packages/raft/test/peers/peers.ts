import { execFileSync } from "node:child_process";
import { existsSync } from "node:fs";
import { homedir } from "node:os";
import { join } from "node:path";

/** The directory into which the `fetch` script downloads the specification and TLC. */
const directory = join(
  process.env["QUORATE_CACHE"] ??
    join(process.env["XDG_CACHE_HOME"] ?? join(homedir(), ".cache"), "quorate"),
  "raft-specification",
);
const tools = join(directory, "tla2tools.jar");

/** The published specification of Raft, and TLC. */
export const specification: {
  readonly directory: string;
  readonly tools: string;
  /** The reason why it cannot be used, as a suffix for a test title. Empty if it can. */
  readonly missing: string;
} = { directory, tools, missing: whyMissing() };

function whyMissing(): string {
  if (!existsSync(tools) || !existsSync(join(directory, "etcdraft.tla"))) {
    return " (skipped: the specification or TLC is missing; run packages/raft/test/peers/fetch)";
  }
  try {
    execFileSync("java", ["-version"], { stdio: "ignore" });
    return "";
  } catch {
    return " (skipped: java is missing; install Java 25)";
  }
}
