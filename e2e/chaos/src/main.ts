import { writeFile } from "node:fs/promises";
import { runMain, UsageError } from "@quorate/command-line";
import {
  type CheckResult,
  formatHistory,
  type Invocation,
  keyValueModel,
  type Model,
  mutexModel,
  type Operation,
  violationPage,
} from "@quorate/simulation/checker";
import { parseCommand, USAGE } from "./arguments.ts";
import { Progress } from "./progress.ts";
import { formatTable } from "./report-table.ts";
import { isValid, buildReport } from "./report.ts";
import { type ChaosResult, runChaos } from "./run-chaos.ts";

const EXIT_INTERRUPTED = 130;

/** `pnpm chaos`: prints only the report to stdout, and exits with code 1 if a check fails. */
async function main(): Promise<void> {
  const interrupted = interruptSignal();
  const startedAt = Math.floor(Date.now() / 1_000);
  const command = parseCommand(process.argv.slice(2), startedAt);
  const { minutes, seed, json, history } = command;
  if (history !== undefined) await checkWritable(history);
  const progress = new Progress(process.stderr, minutes * 60, () => performance.now());
  progress.onPhase(`${minutes} minutes, seed ${seed}`);
  const result = await runChaos(command, { listener: progress, signal: interrupted }).catch(
    (error: unknown) => {
      if (!interrupted.aborted) throw error;
      process.exit(EXIT_INTERRUPTED); // before there was anything to check
    },
  );
  const report = buildReport(seed, result);
  if (history !== undefined) await writeFile(history, formatHistories(result));
  process.stdout.write(json ? `${JSON.stringify(report)}\n` : formatTable(report));
  if (isValid(result)) return;
  process.exitCode = 1;
  await saveArtifacts(`chaos-${seed}`, result);
}

/**
 * Checks that the history file is writable, so that a bad path fails before the run.
 *
 * @throws {UsageError}
 */
async function checkWritable(history: string): Promise<void> {
  await writeFile(history, "").catch((cause: Error) => {
    throw new UsageError(`--history: ${cause.message}`, { cause });
  });
}

/**
 * Returns a signal that aborts on the first Ctrl-C, so that the run stops early and cleans up. A
 * second Ctrl-C exits immediately.
 */
function interruptSignal(): AbortSignal {
  const controller = new AbortController();
  for (const signal of ["SIGINT", "SIGTERM", "SIGHUP"] as const) {
    process.on(signal, () => {
      if (controller.signal.aborted) process.exit(EXIT_INTERRUPTED);
      controller.abort();
    });
  }
  return controller.signal;
}

/** Concatenates the workloads' histories. Their keys do not overlap. */
function formatHistories({ kv, lock, http }: ChaosResult): string {
  const keyValue = [...(kv?.history ?? []), ...(http?.history ?? [])];
  return formatHistory(keyValue) + formatHistory(lock?.history ?? []);
}

/** Saves a failed run's histories and violation diagrams in the working directory. */
async function saveArtifacts(name: string, { kv, lock, http }: ChaosResult): Promise<void> {
  if (kv) await saveHistory(name, kv, keyValueModel());
  if (lock) await saveHistory(`${name}-lock`, lock, mutexModel());
  if (http) await saveHistory(`${name}-http`, http, keyValueModel());
  const lost = kv?.effects?.lost ?? [];
  if (lost.length > 0) process.stderr.write(`lost: ${lost.join(", ")}\n`);
}

async function saveHistory<State, Input extends Invocation, Output>(
  name: string,
  workload: {
    readonly history: readonly Operation<Input, Output>[];
    readonly check: CheckResult<Input, Output>;
  },
  model: Model<State, Input, Output>,
): Promise<void> {
  const { history, check } = workload;
  await writeFile(`${name}.jsonl`, formatHistory(history));
  process.stderr.write(`chaos: the history is in ${name}.jsonl\n`);
  if (check.kind !== "violation") return;
  await writeFile(`${name}.html`, violationPage(check, model));
  process.stderr.write(`chaos: a diagram of the violation is in ${name}.html\n`);
}

await runMain(main, USAGE);
