import { Console } from "node:console";
import { runMain, UsageError } from "@quorate/command-line";
import { compareBuilds } from "./against/command.ts";
import { type MeasureCommand, parseCommand, type SmokeCommand, USAGE } from "./arguments.ts";
import { benchFiles, packagesWithBenches } from "./bench-files.ts";
import { interruptionSignal } from "./interruption.ts";
import { describeMachine } from "./machine.ts";
import type { Row } from "./measured.ts";
import { quickReport, table } from "./report.ts";
import { runFile } from "./run-file.ts";
import { smoke } from "./smoke.ts";

/** pnpm runs the `bench` script in the root of the repository. */
const ROOT = process.cwd();
/** Long enough for the slowest file on an overloaded machine: it only detects a hang. */
const SMOKE_DEADLINE_MS = 240_000;

/** Writes only the report to stdout. A missed goal is not a failure. */
async function measure(command: MeasureCommand): Promise<void> {
  const files = filesOf(command.package);
  // Keeps the logs of benchmarks and peers out of the JSON.
  globalThis.console = new Console(process.stderr, process.stderr);
  const machine = await describeMachine();
  const rows: Row[] = [];
  for (const file of files) rows.push(...(await runFile(ROOT, file, command.options)));
  if (rows.length === 0) {
    const filter = command.options.case;
    throw new UsageError(filter ? `no case name contains "${filter}"` : "no case could run");
  }
  if (command.options.quick) return printLine(quickReport(command.package, rows, command.json));
  const report = { package: command.package, machine, runs: command.options.runs, rows };
  printLine(command.json ? JSON.stringify(report) : table(report));
}

async function check(command: SmokeCommand): Promise<void> {
  const names = command.package === undefined ? packagesWithBenches(ROOT) : [command.package];
  if (names.length === 0) throw new UsageError(`no benchmarks found under ${ROOT}`);
  const options = { root: ROOT, deadlineMs: SMOKE_DEADLINE_MS, signal: interruptionSignal() };
  const passed = await smoke(names.flatMap(filesOf), options, printLine);
  if (!passed) process.exitCode = 1;
}

function filesOf(name: string): readonly string[] {
  const files = benchFiles(ROOT, name);
  if (files.length > 0) return files;
  const others = packagesWithBenches(ROOT).join(", ") || "none";
  throw new UsageError(`package "${name}" has no benchmarks; these do: ${others}`);
}

function printLine(line: string): void {
  process.stdout.write(`${line}\n`);
}

await runMain(async () => {
  const command = parseCommand(process.argv.slice(2));
  if (command.kind === "compare") return compareBuilds(command, printLine);
  await (command.kind === "smoke" ? check(command) : measure(command));
}, USAGE);
