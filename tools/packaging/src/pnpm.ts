import { spawnSync } from "node:child_process";

/** Runs the pnpm that started this script. Its output is shown only if it fails. */
export function pnpm(cwd: string, ...args: readonly string[]): void {
  const program = process.env["npm_execpath"] ?? "pnpm";
  const { error, status, stdout, stderr } = spawnSync(program, args, { cwd, encoding: "utf8" });
  if (error) throw error;
  if (status !== 0) throw new Error(`pnpm ${args.join(" ")} failed:\n${stdout}${stderr}`);
}
