import { execFile } from "node:child_process";
import { promisify } from "node:util";

const execute = promisify(execFile);

/** Debian's packages of the commands that not every machine has. */
const PACKAGES: Readonly<Record<string, string>> = {
  faketime: "faketime",
  strace: "strace",
  "mkfs.ext4": "e2fsprogs",
  mount: "mount",
};
/** The search path plus the `sbin` directories, which some users' PATH omits. */
const PATH = `${process.env["PATH"]}:/usr/sbin:/sbin`;

/**
 * Runs a system command and resolves to its stdout.
 *
 * @throws {Error} With an installation hint if the command is missing, or else the first line of
 *   its stderr.
 */
export async function runCommand(command: string, ...args: readonly string[]): Promise<string> {
  try {
    return (await execute(command, args, { env: { ...process.env, PATH } })).stdout;
  } catch (error) {
    const { code, stderr = "" } = error as NodeJS.ErrnoException & { readonly stderr?: string };
    const install = `: apt-get install ${PACKAGES[command] ?? command}`;
    const message = stderr.trim().split("\n")[0] || (error as Error).message;
    throw new Error(code === "ENOENT" ? `${command} is not installed${install}` : message, {
      cause: error,
    });
  }
}

/** Runs `attempt` and returns its error message, or undefined if it succeeds. */
export async function failureReason(attempt: () => Promise<unknown>): Promise<string | undefined> {
  try {
    await attempt();
    return undefined;
  } catch (error) {
    return (error as Error).message;
  }
}
