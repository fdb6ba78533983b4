import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { text } from "node:stream/consumers";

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

/** For an example: it may run at this moment in another test, too, on its default port. */
export function ownPort(): { readonly PORT: string } {
  return { PORT: String(20_000 + Math.floor(Math.random() * 10_000)) };
}

/** Moves an example's fixed ports (7000 to 7999), so that it can run in two tests concurrently. */
export function withOwnPorts(code: string): string {
  const base = Number(ownPort().PORT);
  return code.replaceAll(/(?<=127\.0\.0\.1:)7\d{3}\b/g, (port) =>
    String(base + (Number(port) % 1_000)),
  );
}

/** Runs a program to its end. Resolves whatever its exit code is; rejects when it cannot start. */
export async function run(
  program: string,
  args: readonly string[],
  options: CommandOptions,
): Promise<CommandResult> {
  // A group of its own, so that a timeout takes its children along.
  const env = { ...process.env, ...options.env };
  const child = spawn(program, args, { cwd: options.cwd, env, detached: true });
  let reason = "";
  const timeout = setTimeout(() => {
    reason = `killed after ${options.timeoutMs} ms`;
    killGroup(child);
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

function killGroup(child: ChildProcess): void {
  if (child.pid === undefined || child.exitCode !== null) return;
  process.kill(-child.pid, "SIGKILL");
}
