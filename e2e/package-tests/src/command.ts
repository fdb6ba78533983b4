import { spawn } from "node:child_process";
import { once } from "node:events";
import { text } from "node:stream/consumers";
import { freePort, signalTree } from "@quorate/servers";

/** How a child process is run. */
export interface CommandOptions {
  readonly cwd: string;
  /** Timeout in ms, after which the process and all its children are killed. */
  readonly timeoutMs: number;
  /** Written to its standard input. */
  readonly input?: string;
  /** Besides this process' own environment. */
  readonly env?: Readonly<Record<string, string>>;
}

/** The output and exit code of a child process. */
export interface CommandResult {
  /** Both outputs and the reason of its end: what a failed assertion should show. */
  readonly report: string;
  readonly stdout: string;
  readonly exitCode: number | null;
}

/** The environment of an example that listens on `PORT` and up to two ports after it. */
export async function ownPort(): Promise<{ readonly PORT: string }> {
  return { PORT: String(await freePort(3)) };
}

/** Moves an example's fixed ports (7000 to 7999), so that it can run in two tests concurrently. */
export async function withOwnPorts(
  code: string,
  pattern: RegExp = /(?<=127\.0\.0\.1:|port: )7\d{3}\b/g,
): Promise<string> {
  const ports = new Map<string, number>();
  for (const port of new Set(code.match(pattern))) ports.set(port, await freePort());
  return code.replaceAll(pattern, (port) => String(ports.get(port)));
}

/** Runs a program to its end. Resolves whatever its exit code is; rejects when it cannot start. */
export async function run(
  program: string,
  args: readonly string[],
  options: CommandOptions,
): Promise<CommandResult> {
  const env = { ...process.env, ...options.env };
  // Not detached: Linux shares the CPU equally between sessions, which would starve other tests.
  const child = spawn(program, args, { cwd: options.cwd, env });
  let reason = "";
  const timeout = setTimeout(() => {
    reason = `killed after ${options.timeoutMs} ms`;
    if (child.exitCode === null) signalTree(child.pid!, "SIGKILL");
  }, options.timeoutMs);
  child.stdin.on("error", () => {}).end(options.input ?? "");
  try {
    const output = Promise.all([text(child.stdout), text(child.stderr), once(child, "close")]);
    const [stdout, stderr] = await output;
    const ending = reason || `exit code ${child.exitCode ?? child.signalCode}`;
    const report = [`${program} ${args.join(" ")}: ${ending}`, stdout, stderr].join("\n");
    return { report, stdout, exitCode: child.exitCode };
  } finally {
    clearTimeout(timeout);
  }
}
