/**
 * Runs each side of a benchmark in its own process. Every side is timed from `spawn` to exit, so
 * its time includes starting the process and loading its modules. The scripts in `programs` are
 * plain JavaScript that imports the built packages, as a user's program does.
 */
import { execFile, spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { performance } from "node:perf_hooks";
import { fileURLToPath } from "node:url";
import { promisify } from "node:util";
import type { JobResult } from "../src/executors/job-result.ts";
import { readRows, type ResultRow } from "./same-rows.ts";

/** The time and peak memory of one run. */
export interface Measured {
  readonly seconds: number;
  readonly rssMegabytes: number;
}

type JobOptions = Readonly<Record<string, unknown>>;

const RSS_POLL_INTERVAL_MS = 50;

/** Runs a job from `programs`, and leaves its output in `output`. */
export function runBuiltJob(
  job: string,
  input: string,
  output: string,
  options: JobOptions,
): Promise<JobResult> {
  return runProgram("run-job", [job, input, output, JSON.stringify(options)]);
}

export function measureJob(job: string, input: string, options: JobOptions): Promise<Measured> {
  return measure(async (output) => (await runBuiltJob(job, input, output, options)).peakRssBytes);
}

export function measureDuckDb(input: string): Promise<Measured> {
  return measure(async (output) => {
    const result = await runProgram<{ peakRssBytes: number }>("duckdb-count", [input, output]);
    return result.peakRssBytes;
  });
}

export type Side = "quorate" | "script" | "duckdb";

export interface MeasuredSide extends Measured {
  /** User and system time of all threads, including those of the compiler and the collector. */
  readonly cpuSeconds: number;
  readonly rows: readonly ResultRow[];
}

/** Runs one side of an everyday job. `workload` has the parameters of `programs/workload.js`. */
export function measureSide(
  side: Side,
  program: string,
  workload: object,
  threads: number,
  env: NodeJS.ProcessEnv = {},
): Promise<MeasuredSide> {
  return inTemporaryDirectory(async (directory) => {
    const output = join(directory, "out");
    const startedAtMs = performance.now();
    const { cpuSeconds, peakRssBytes } = await runProgram<{
      cpuSeconds: number;
      peakRssBytes: number;
    }>("run-side", [side, program, output, String(threads)], {
      ...process.env,
      ...env,
      WORKLOAD: JSON.stringify(workload),
    });
    const seconds = (performance.now() - startedAtMs) / 1_000;
    return { seconds, cpuSeconds, rssMegabytes: peakRssBytes / 1e6, rows: readRows(output) };
  });
}

/** Runs a shell command that writes to `$out`. Its memory is the sum over all its processes. */
export function measureShell(command: string): Promise<Measured> {
  return measure(async (output, directory) => {
    const env = { ...process.env, out: output, LC_ALL: "C", TMPDIR: directory };
    const shell = spawn("sh", ["-c", command], { env, stdio: "inherit" });
    let peakBytes = 0;
    const timer = setInterval(() => {
      peakBytes = Math.max(peakBytes, residentBytes(shell.pid!));
    }, RSS_POLL_INTERVAL_MS);
    const [code] = (await once(shell, "close").finally(() => clearInterval(timer))) as [number];
    if (code !== 0) throw new Error(`${command} exited with code ${code}`);
    return peakBytes;
  });
}

/** @param run Resolves to the peak resident memory, in bytes. */
function measure(run: (output: string, directory: string) => Promise<number>): Promise<Measured> {
  return inTemporaryDirectory(async (directory) => {
    const startedAtMs = performance.now();
    const peakBytes = await run(join(directory, "out"), directory);
    return { seconds: (performance.now() - startedAtMs) / 1_000, rssMegabytes: peakBytes / 1e6 };
  });
}

async function inTemporaryDirectory<T>(use: (directory: string) => Promise<T>): Promise<T> {
  const directory = mkdtempSync(join(tmpdir(), "quorate-mapreduce-bench-out-"));
  try {
    return await use(directory);
  } finally {
    rmSync(directory, { recursive: true });
  }
}

/** Resolves to the JSON that the program prints. */
async function runProgram<T>(
  name: string,
  programArguments: readonly string[],
  env: NodeJS.ProcessEnv = process.env,
): Promise<T> {
  const program = fileURLToPath(new URL(`programs/${name}.js`, import.meta.url));
  const { stdout } = await promisify(execFile)(process.execPath, [program, ...programArguments], {
    env,
  });
  return JSON.parse(stdout) as T;
}

/** The resident memory of a process and its descendants. */
function residentBytes(pid: number): number {
  try {
    const status = readFileSync(`/proc/${pid}/status`, "utf8");
    const children = readFileSync(`/proc/${pid}/task/${pid}/children`, "utf8").trim();
    const own = 1_024 * Number(/VmRSS:\s+(\d+)/.exec(status)?.[1] ?? 0);
    const childPids = children === "" ? [] : children.split(" ").map(Number);
    return childPids.reduce((total, child) => total + residentBytes(child), own);
  } catch {
    return 0; // The process has just exited.
  }
}
