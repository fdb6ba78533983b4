import { mkdtemp, rm, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { transform } from "esbuild";
import type { Example } from "./code-blocks.ts";
import { type CommandResult, ownPort, run, withOwnPorts } from "./command.ts";
import { ROOT } from "@quorate/packaging/workspace";

/** For what hangs. An example may start several processes. */
export const EXAMPLE_TIMEOUT_MS = 60_000;

/**
 * Runs an example as a file of its own, with the packages as `pnpm build` made them: within the
 * repository, `quorate/raft` is found there as in an app that has installed `quorate`.
 */
export async function runExample({ code, language }: Example): Promise<CommandResult> {
  // Git ignores it; a folder with a package.json of its own would not see `quorate`.
  const cwd = await mkdtemp(join(ROOT, "tools/.example-"));
  try {
    const { code: javascript } = await transform(code, { loader: language, target: "node20" });
    await writeFile(join(cwd, "example.mjs"), await withOwnPorts(javascript));
    const options = { cwd, timeoutMs: EXAMPLE_TIMEOUT_MS, env: await ownPort() };
    return await run(process.execPath, ["example.mjs"], options);
  } finally {
    await rm(cwd, { recursive: true, force: true });
  }
}
