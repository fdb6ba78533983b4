import { execFileSync, spawnSync } from "node:child_process";
import { existsSync, mkdirSync, rmSync, writeFileSync } from "node:fs";
import { homedir } from "node:os";
import { join, resolve } from "node:path";
import { UsageError } from "@quorate/command-line";

const { QUORATE_CACHE, XDG_CACHE_HOME = join(homedir(), ".cache") } = process.env;
const BUILDS = resolve(QUORATE_CACHE ?? join(XDG_CACHE_HOME, "quorate"), "builds");

/** Returns the directory of a built checkout: `name` itself, or the cached build of that commit. */
export function buildOf(name: string): string {
  if (existsSync(join(name, "dist/entries"))) return resolve(name);
  const verify = ["rev-parse", "--verify", "--end-of-options", `${name}^{commit}`];
  const { status, stdout } = spawnSync("git", verify, { encoding: "utf8" });
  if (status !== 0) throw new UsageError(`${name} is neither a commit nor a built checkout`);
  const commit = stdout.trim();
  const directory = join(BUILDS, commit);
  const marker = join(directory, "dist/complete");
  if (existsSync(marker)) return directory;

  process.stderr.write(`building ${name} in ${directory}\n`);
  rmSync(directory, { recursive: true, force: true });
  mkdirSync(directory, { recursive: true });
  const input = execFileSync("git", ["archive", commit], { maxBuffer: Infinity });
  execFileSync("tar", ["xf", "-"], { cwd: directory, input });
  execFileSync("pnpm", ["run", "build"], { cwd: directory, stdio: ["ignore", 2, 2] });
  writeFileSync(marker, "");
  return directory;
}
