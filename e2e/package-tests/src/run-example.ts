import { mkdir, mkdtemp, rm, symlink, writeFile } from "node:fs/promises";
import { dirname, join } from "node:path";
import { transform } from "esbuild";
import { type Example, EXAMPLE_LIBRARIES } from "./code-blocks.ts";
import { type CommandResult, ownPort, run, withOwnPorts } from "./command.ts";
import { ROOT } from "@quorate/packaging/workspace";

/** For what hangs. An example may start several processes. */
export const EXAMPLE_TIMEOUT_MS = 60_000;

/**
 * Creates a directory in which `quorate/raft`, `@quorate/raft` and the libraries of the examples are
 * found, as in an app that has installed them. The packages are those of `pnpm build`. The caller removes it.
 */
export async function createExampleDirectory(): Promise<string> {
  // Git ignores it; a directory with a package.json of its own would not see `quorate`.
  const directory = await mkdtemp(join(ROOT, "tools/.example-"));
  for (const name of ["@quorate", "@types/node-zookeeper-client", ...EXAMPLE_LIBRARIES]) {
    const link = join(directory, "node_modules", name);
    await mkdir(dirname(link), { recursive: true });
    await symlink(join(import.meta.dirname, "../node_modules", name), link, "junction");
  }
  return directory;
}

/** Runs an example as a file of its own. */
export async function runExample({ code, language }: Example): Promise<CommandResult> {
  const cwd = await createExampleDirectory();
  try {
    const { code: javascript } = await transform(code, { loader: language, target: "node20" });
    await writeFile(join(cwd, "example.mjs"), await withOwnPorts(javascript));
    const options = { cwd, timeoutMs: EXAMPLE_TIMEOUT_MS, env: await ownPort() };
    return await run(process.execPath, ["example.mjs"], options);
  } finally {
    await rm(cwd, { recursive: true, force: true });
  }
}
