import { type ChildProcess, fork } from "node:child_process";
import { once } from "node:events";
import { closeSync, openSync } from "node:fs";
import { chmod, mkdtemp, readFile, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { Row } from "./measured.ts";
import { MISSING_PEER_PREFIX } from "./missing-peer.ts";

const PROGRAM = new URL("smoke-process.ts", import.meta.url);
/** Java peers run too briefly for the optimizing compiler to pay for its CPU time. */
const FAST_JVM_START = "-XX:TieredStopAtLevel=1";

export interface SmokeOptions {
  /** Root of the repository. */
  readonly root: string;
  /** Time after which one file is killed and fails. */
  readonly deadlineMs: number;
  /** Kills the running files when aborted. */
  readonly signal: AbortSignal;
}

/** The result of running one bench file with tiny sizes. */
export interface FileResult {
  /** Why the file failed; `undefined` if it passed. */
  readonly failure: string | undefined;
  readonly rowCount: number;
  /** The lines that `reportMissingPeer` printed. */
  readonly missingPeers: readonly string[];
  /** Everything that the file and its child processes printed. */
  readonly output: string;
}

interface ProcessResult {
  readonly failure: string | undefined;
  readonly rows: readonly Row[];
}

/**
 * Runs one bench file in a process group and a temporary directory of its own, and removes both
 * afterwards, so that a file that fails leaves no server or data behind.
 */
export async function smokeFile(file: string, options: SmokeOptions): Promise<FileResult> {
  const directory = await mkdtemp(join(tmpdir(), "quorate-smoke-"));
  try {
    // PostgreSQL runs as another user and must reach its data inside this directory.
    await chmod(directory, 0o711);
    const logPath = join(directory, "output.log");
    const log = openSync(logPath, "a");
    const child = fork(PROGRAM, [options.root, file], {
      execArgv: ["--conditions=@quorate/source"],
      env: { JAVA_TOOL_OPTIONS: FAST_JVM_START, ...process.env, TMPDIR: directory },
      stdio: ["ignore", log, log, "ipc"],
      // JSON would turn NaN and Infinity into null.
      serialization: "advanced",
      detached: true,
    });
    closeSync(log);
    const { failure, rows } = await supervise(child, options);
    const output = await readFile(logPath, "utf8");
    const missingPeers = output.split("\n").filter((line) => line.startsWith(MISSING_PEER_PREFIX));
    return {
      failure: failure ?? checkRows(rows, missingPeers.length > 0),
      rowCount: rows.length,
      missingPeers,
      output,
    };
  } finally {
    // Retries, because a server that was just killed may still be creating a file.
    await rm(directory, { recursive: true, force: true, maxRetries: 5 });
  }
}

/** Waits for the process to exit, up to the deadline, and then kills its whole group. */
async function supervise(
  child: ChildProcess,
  { deadlineMs, signal }: SmokeOptions,
): Promise<ProcessResult> {
  let rows: readonly Row[] = [];
  let failure: string | undefined;
  const kill = (reason: string): void => {
    failure = reason;
    killGroup(child);
  };
  const interrupt = (): void => kill("interrupted");
  const timer = setTimeout(() => kill(`still running after ${deadlineMs / 1_000} s`), deadlineMs);
  child.on("message", (message: Row[]) => (rows = message));
  signal.addEventListener("abort", interrupt);
  if (signal.aborted) interrupt();
  try {
    await once(child, "close");
  } finally {
    clearTimeout(timer);
    signal.removeEventListener("abort", interrupt);
    killGroup(child);
  }
  if (child.exitCode !== 0) {
    failure ??= `exited with ${child.signalCode ?? `code ${child.exitCode}`}`;
  }
  return { failure, rows };
}

function killGroup({ pid }: ChildProcess): void {
  if (pid === undefined) return;
  try {
    process.kill(-pid, "SIGKILL");
  } catch (error) {
    const isEmpty = (error as NodeJS.ErrnoException).code === "ESRCH";
    if (!isEmpty) throw error;
  }
}

/** Returns why the rows are unacceptable, or `undefined` if they are fine. */
function checkRows(rows: readonly Row[], isPeerMissing: boolean): string | undefined {
  if (rows.length === 0 && !isPeerMissing) return "returned no row";
  for (const row of rows) {
    const optional = Object.entries({
      p50Ms: row.p50Ms,
      p99Ms: row.p99Ms,
      limit: row.limit,
      goal: row.goal,
    }).filter(([, figure]) => figure !== undefined);
    for (const [name, figure] of [
      ["value", row.value],
      ...Object.entries(row.peers),
      ...optional,
    ]) {
      if (!Number.isFinite(figure)) return `reported ${figure} as ${name} of "${row.case}"`;
    }
  }
  return undefined;
}
