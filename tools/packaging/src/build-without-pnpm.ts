/**
 * The root's `prepare` script, which npm runs when it installs this repository from a git URL.
 * There is no pnpm in that case, and so no turbo and no workspace links. This runs the same two
 * steps directly: tsup in every package, then the assembly.
 */
import { execFile } from "node:child_process";
import { realpathSync } from "node:fs";
import { availableParallelism } from "node:os";
import { join } from "node:path";
import { promisify } from "node:util";
import { completePackage } from "./complete-package.ts";
import { runningPnpm } from "./pnpm.ts";
import { publicPackages, ROOT } from "./workspace.ts";

const TSUP = join(ROOT, "node_modules/tsup/dist/cli-default.js");
const CONFIG = join(ROOT, "tsup.config.ts");

async function buildPackages(): Promise<void> {
  const remaining = publicPackages().values();
  const worker = async (): Promise<void> => {
    for (const { folder } of remaining) {
      await promisify(execFile)(process.execPath, [TSUP, "--config", CONFIG], { cwd: folder });
    }
  };
  await Promise.all(Array.from({ length: availableParallelism() }, worker));
}

// npm sets this variable while it installs the dependencies of its temporary clone of a git URL.
const { _PACOTE_NO_PREPARE_: gitUrl, INIT_CWD: installed } = process.env;
const isTemporary = Boolean(gitUrl && installed && realpathSync(installed) === ROOT);

// pnpm also runs `prepare`, after every install. There, turbo builds what a command needs.
if (runningPnpm() === undefined) {
  await buildPackages();
  await import("./assemble.ts");
  if (isTemporary) completePackage(ROOT);
}
