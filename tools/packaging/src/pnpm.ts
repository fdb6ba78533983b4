import { spawnSync } from "node:child_process";
import { basename } from "node:path";

/** The path of pnpm, if that is the package manager that started this script. */
export function runningPnpm(): string | undefined {
  const path = process.env["npm_execpath"] ?? "";
  return basename(path).includes("pnpm") ? path : undefined;
}

/** Runs that pnpm, or else the one on the PATH. Its output is shown only if it fails. */
export function pnpm(cwd: string, ...args: readonly string[]): void {
  const program = runningPnpm() ?? "pnpm";
  const { error, status, stdout, stderr } = spawnSync(program, args, { cwd, encoding: "utf8" });
  if (error) throw error;
  if (status !== 0) throw new Error(`pnpm ${args.join(" ")} failed:\n${stdout}${stderr}`);
}
