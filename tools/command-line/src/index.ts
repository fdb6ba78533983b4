/** How the repository's own commands read what was typed, and how they end. */
import { inspect, parseArgs, type ParseArgsConfig } from "node:util";

const EXIT_FAILED = 1;
const EXIT_USAGE = 2;

/** The command line is invalid. The message gives the reason. */
export class UsageError extends Error {
  override readonly name = "UsageError";
}

/** Same as `parseArgs` from `node:util`. @throws {UsageError} */
export function parsed<T extends ParseArgsConfig>(config: T): ReturnType<typeof parseArgs<T>> {
  try {
    return parseArgs(config);
  } catch (error) {
    throw new UsageError((error as Error).message, { cause: error });
  }
}

/**
 * Runs a command, or prints `usage` for `--help`. A `UsageError` prints its message and `usage`,
 * with exit code 2. Any other error prints its stack trace.
 */
export async function runMain(main: () => Promise<void>, usage: string): Promise<void> {
  if (process.argv.some((argument) => argument === "--help" || argument === "-h")) {
    process.stdout.write(`${usage}\n`);
    return;
  }
  try {
    await main();
  } catch (error) {
    const isUsage = error instanceof UsageError;
    process.stderr.write(isUsage ? `${error.message}\n${usage}\n` : `${inspect(error)}\n`);
    process.exitCode = isUsage ? EXIT_USAGE : EXIT_FAILED;
  }
}
