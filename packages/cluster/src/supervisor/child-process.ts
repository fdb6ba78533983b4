import { type ChildProcess, fork } from "node:child_process";
import { once } from "node:events";
import type { Readable } from "node:stream";
import { pause, systemClock } from "@quorate/runtime";
import { messageOf } from "@quorate/runtime/options/internal";
import { inheritedEnvironment } from "./env-files.ts";
import { MODULES_FD, withModuleReports } from "./module-reports.ts";
import { readLines } from "./process-output.ts";
import { EXIT_REASON_PREFIX, SUPERVISED_VARIABLE } from "./supervised-program.ts";

/** The Node.js flags that a child must not inherit. */
const PARENT_ONLY_FLAGS = [
  // The child would run the parent's program or none, instead of its own file.
  /^(-e|-p|-pe|-i|--eval|--print|--interactive|--input-type|--entry-url|--run)$/,
  /^--(test|experimental-test|watch|build-snapshot)(-|$)/,
  // All processes would use the same port or file.
  /^--(inspect|debug-port|cpu-prof-name|heap-prof-name)(-|$)/,
];
/** Maximum wait for output after the exit. A grandchild that inherited a pipe can hold it open. */
const OUTPUT_TIMEOUT_MS = 1_000;

interface ChildOptions {
  readonly program: string;
  readonly args: readonly string[];
  readonly nodeFlags: readonly string[];
  readonly env: Readonly<Record<string, string>> | undefined;
  readonly onOutput: (line: string, stream: "stdout" | "stderr") => void;
  readonly onModule?: ((name: string) => void) | undefined;
}

/** One run of a supervised program. */
export interface Child {
  readonly process: ChildProcess;
  /** The last line on stderr that is not blank. */
  lastErrorLine(): string | undefined;
  /** Resolves with the exit reason once the process has exited and its output has been read. */
  readonly exited: Promise<string>;
}

/** Forks a program with an IPC channel, and reads its output line by line. */
export function forkChild(options: ChildOptions): Child {
  const { program, args, nodeFlags, env, onOutput, onModule } = options;
  // `node --watch` sets this variable to make a process report its imports over IPC.
  const { WATCH_REPORT_DEPENDENCIES: _, ...inherited } = inheritedEnvironment(nodeFlags);
  const child = fork(program, args, {
    execArgv: onModule ? withModuleReports(nodeFlags) : [...nodeFlags],
    env: { ...inherited, ...env, [SUPERVISED_VARIABLE]: "1" },
    stdio: ["ignore", "pipe", "pipe", "ipc", onModule ? "pipe" : "ignore"],
  });
  let lastErrorLine: string | undefined;
  let isReason = false;
  let lastThrown: string | undefined;
  const onErrorLine = (line: string): void => {
    if (line.trim() === "") return;
    isReason = line.startsWith(EXIT_REASON_PREFIX);
    lastErrorLine = line.slice(isReason ? EXIT_REASON_PREFIX.length : 0).trim();
    if (/^\w*Error\b/.test(line)) lastThrown = lastErrorLine;
    if (!isReason) onOutput(line, "stderr");
  };
  if (child.stdout) readLines(child.stdout, (line) => onOutput(line, "stdout"));
  if (child.stderr) readLines(child.stderr, onErrorLine);
  if (onModule && child.pid) readLines(child.stdio[MODULES_FD] as Readable, onModule);
  const exited = describeExit(child).then((how) => {
    // After a signal or a clean exit, the last line is an unrelated log line.
    if (child.signalCode !== null || child.exitCode === 0 || !lastErrorLine) return how;
    // Node.js ends its report of an uncaught exception with its version.
    if (lastThrown && /^Node\.js v\d/.test(lastErrorLine)) return `${how}: ${lastThrown}`;
    return isReason ? lastErrorLine : `${how}; its last line on stderr was: ${lastErrorLine}`;
  });
  return { process: child, lastErrorLine: () => lastErrorLine, exited };
}

/** Does not use the "close" event, which never fires after `disconnect` (nodejs/node#19433). */
async function describeExit(child: ChildProcess): Promise<string> {
  const pipes = [child.stdout, child.stderr].flatMap((pipe) => pipe ?? []);
  const closed = Promise.allSettled(pipes.map((pipe) => once(pipe, "close")));
  try {
    const [code, signal] = (await once(child, "exit")) as [number | null, string | null];
    await pause(systemClock, OUTPUT_TIMEOUT_MS, [], closed);
    return signal ? `its process ended by ${signal}` : `its process ended with exit code ${code}`;
  } catch (error) {
    return `its process could not be started: ${messageOf(error)}`;
  } finally {
    for (const pipe of pipes) pipe.destroy();
  }
}

/**
 * Returns the Node.js flags of this process that also apply to its children, such as loaders and
 * memory limits.
 */
export function inheritedNodeFlags(flags: readonly string[] = process.execArgv): string[] {
  let isInherited = true;
  return flags.filter((argument) => {
    // Any other argument is the value of the preceding flag.
    if (argument.startsWith("-")) {
      const name = argument.replace(/=.*/s, "").replaceAll("_", "-");
      isInherited = !PARENT_ONLY_FLAGS.some((pattern) => pattern.test(name));
    }
    return isInherited;
  });
}
