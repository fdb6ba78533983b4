import { mkdtemp, rm, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { transform } from "esbuild";
import type { Example } from "./code-blocks.ts";
import { type CommandResult, ownPort, run, withOwnPorts } from "./command.ts";
import { ROOT } from "@quorate/packaging/workspace";

/** For what hangs. An example may start several processes. */
export const EXAMPLE_TIMEOUT_MS = 60_000;

/**
 * Creates a directory in which imports resolve as in the root of the clone: `quorate/raft` and
 * `@quorate/raft` are the output of `pnpm build`. The caller removes it.
 */
export function createExampleDirectory(): Promise<string> {
  // Git ignores it; a directory with a package.json of its own would not see `quorate`.
  return mkdtemp(join(ROOT, "tools/.example-"));
}

/** Runs an example as a file of its own. */
export async function runExample({ code, language }: Example): Promise<CommandResult> {
  const cwd = await createExampleDirectory();
  try {
    const { code: javascript } = await transform(code, { loader: language, target: "node26" });
    await writeFile(join(cwd, "example.mjs"), await withOwnPorts(javascript));
    const options = { cwd, timeoutMs: EXAMPLE_TIMEOUT_MS, env: await ownPort() };
    return await run(process.execPath, ["example.mjs"], options);
  } finally {
    await rm(cwd, { recursive: true, force: true });
  }
}
