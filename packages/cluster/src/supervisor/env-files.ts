/** Lets each child read `--env-file` again. An inherited value would take precedence over the file. */
import { readFileSync } from "node:fs";
import { resolve } from "node:path";
import { parseEnv } from "node:util";

/** Returns the absolute paths of the environment files that these Node.js flags name. */
export function envFilesOf(flags: readonly string[]): string[] {
  return flags.flatMap((flag, index) => {
    const match = /^--env-file(?:-if-exists)?(?:=(.*))?$/s.exec(flag);
    return match ? [resolve(match[1] ?? flags[index + 1] ?? "")] : [];
  });
}

const ownFiles = envFilesOf(process.execArgv);
/** Read at startup, before the files change. */
const loaded = ownFiles.length > 0 ? readLoaded() : {};

function readLoaded(): NodeJS.Dict<string> {
  const values: NodeJS.Dict<string> = {};
  for (const file of ownFiles) Object.assign(values, parseEnv(readOrEmpty(file)));
  // Only Linux can distinguish a real variable that has the same value as in the file.
  for (const real of readOrEmpty("/proc/self/environ").split("\0"))
    delete values[real.split("=")[0]!];
  return values;
}

function readOrEmpty(path: string): string {
  try {
    return readFileSync(path, "utf8");
  } catch {
    return "";
  }
}

/** Returns this process's environment, without what a child with these flags loads from files. */
export function inheritedEnvironment(nodeFlags: readonly string[]): NodeJS.ProcessEnv {
  const files = envFilesOf(nodeFlags);
  if (!ownFiles.every((file) => files.includes(file))) return process.env;
  return Object.fromEntries(
    Object.entries(process.env).filter(([name, value]) => loaded[name] !== value),
  );
}
