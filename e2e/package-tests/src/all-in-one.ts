import { join } from "node:path";
import { ROOT } from "@quorate/packaging/workspace";
import { run } from "./command.ts";

/** The `quorate` command of the assembled package. */
export const COMMAND: string = join(ROOT, "dist/packages/reference-cluster/bin/quorate.js");

const PACK_TIMEOUT_MS = 240_000;

/**
 * Packs the all-in-one package into `directory`, as `pnpm pack:all` does, and resolves with the
 * tarball's path. It skips the build, which would replace files that other tests are reading.
 */
export async function packAllInOne(directory: string): Promise<string> {
  const tarball = join(directory, "quorate.tgz");
  const args = ["pack", "--config.ignore-scripts=true", "--out", tarball];
  const { exitCode, report } = await run("pnpm", args, { cwd: ROOT, timeoutMs: PACK_TIMEOUT_MS });
  if (exitCode !== 0) throw new Error(report);
  return tarball;
}
