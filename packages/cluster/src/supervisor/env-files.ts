/** Lets each child read `--env-file` again. An inherited value would take precedence over the file. */
import { readFileSync, statSync } from "node:fs";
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
const firstTexts = ownFiles.map((file) => readRegularFile(file) ?? "");

/** The running clusters that have requested current values. */
let requests = 0;

/** Gives this process's children the files' current values, until the result is called. */
export function rereadEnvFiles(): () => void {
  requests++;
  return () => void requests--;
}

/** A second read of a pipe could block forever. */
function readRegularFile(path: string): string | undefined {
  try {
    return statSync(path).isFile() ? readFileSync(path, "utf8") : undefined;
  } catch {
    return undefined;
  }
}

function parseAll(texts: readonly string[]): NodeJS.Dict<string> {
  return Object.assign({}, ...texts.map((text) => parseEnv(text)));
}

/**
 * Returns the environment for a child. After `rereadEnvFiles`, variables that came from files have
 * the files' current values. Omitting them is not enough, because the child's own `--env-file`
 * would load some too late, such as `NODE_EXTRA_CA_CERTS` and `LD_LIBRARY_PATH`.
 */
export function inheritedEnvironment(nodeFlags: readonly string[]): NodeJS.ProcessEnv {
  if (requests === 0) return process.env;
  const files = envFilesOf(nodeFlags);
  if (ownFiles.length === 0 || !ownFiles.every((file) => files.includes(file))) return process.env;
  const loaded = parseAll(firstTexts);
  // A variable is taken to come from a file if it has the value that the file had at startup. On
  // Linux, those that the process was started with can be excluded, even if the values are equal.
  for (const real of readRegularFile("/proc/self/environ")?.split("\0") ?? [])
    delete loaded[real.split("=")[0]!];
  const current = parseAll(ownFiles.map((file, at) => readRegularFile(file) ?? firstTexts[at]!));
  return Object.fromEntries(
    Object.entries(process.env).map(([name, value]) => [
      name,
      loaded[name] === value ? current[name] : value,
    ]),
  );
}
