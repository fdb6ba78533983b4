import { execFileSync } from "node:child_process";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { runMain } from "@quorate/command-line";
import type { SimulationTarget } from "@quorate/simulation";
import cliProgress from "cli-progress";
import { parseAllCommand, runAllTargets } from "./all-targets.ts";
import { type Command, parseCommand, USAGE } from "./arguments.ts";
import { runBlind } from "./blind/blind-command.ts";
import { Campaign, type Summary } from "./campaign.ts";
import { parseExploreCommand, runExplorations } from "./explore.ts";
import {
  MUTANTS_USAGE,
  type MutantsCommand,
  parseMutantsCommand,
} from "./mutants/mutants-command.ts";
import { mutantLine, mutantsJson } from "./mutants/mutants-report.ts";
import { runMutants } from "./mutants/run-mutants.ts";
import { modeOf } from "./seed-process.ts";
import { REPOSITORY, targetFile } from "./target-files.ts";

const PACKAGES = join(REPOSITORY, "packages");
const forbidsSkips = Boolean(process.env["QUORATE_NO_SKIPS"]);

/** `pnpm sim`: stdout gets the result and nothing else; exit code 1 on any failure. */
async function main(args: readonly string[]): Promise<void> {
  // The time in seconds gives each run different seeds that are short enough to type.
  const clockSeed = Math.floor(Date.now() / 1_000);
  if (args[0] === "mutants") return hunt(parseMutantsCommand(args.slice(1)));
  if (args[0] === "blind") return runBlind(PACKAGES, args.slice(1), printLine);
  if (args[0] === "explore") {
    const command = parseExploreCommand(args.slice(1));
    if (!(await runExplorations(PACKAGES, command, printLine))) process.exitCode = 1;
    return;
  }
  if (args[0] !== "all") return run(parseCommand(args, clockSeed));
  const command = { ...parseAllCommand(args.slice(1), clockSeed), forbidsSkips };
  if (!(await runAllTargets(PACKAGES, command, printLine))) process.exitCode = 1;
}

function printLine(line: string): void {
  process.stdout.write(`${line}\n`);
}

async function run(command: Command): Promise<void> {
  const startedAt = performance.now();
  const target = await load(command.target);
  const campaign = new Campaign(target, {
    commit: commitOf(),
    twice: command.twice,
    ...(command.only && { only: command.only }),
  });
  await runCampaign(command, campaign, startedAt);
  const seconds = (performance.now() - startedAt) / 1_000;
  process.stdout.write(
    command.json
      ? `${JSON.stringify(asJson(campaign.summary, seconds))}\n`
      : text(campaign, seconds),
  );
  const { failures, coverage } = campaign.summary;
  const idle = Object.entries(coverage).filter(([, count]) => count === 0);
  if (command.seeds > 1 && idle.length > 0) {
    process.stderr.write(`never exercised: ${idle.map(([name]) => name).join(", ")}\n`);
  }
  if (failures.length > 0) process.exitCode = 1;
}

async function hunt(command: MutantsCommand): Promise<void> {
  const { minutes } = command;
  const signal = minutes === undefined ? undefined : AbortSignal.timeout(minutes * 60_000);
  const options = { ...command, forbidsSkips, signal };
  const postponed: string[] = [];
  const results = await runMutants(PACKAGES, options, {
    leftOut: (target, missing) => process.stderr.write(`${target}${missing}\n`),
    postponed: (target, { bug }, hasMissed) => {
      postponed.push(target);
      if (hasMissed) process.stderr.write(`postponed: may have escaped: ${target}: ${bug}\n`);
    },
    ended: (result) => {
      if (!command.json && result.hunted.found) printLine(mutantLine(result));
    },
  });
  if (postponed.length > 0) {
    const targets = [...new Set(postponed)].join(" ");
    process.stderr.write(
      `postponed: ${postponed.length} mutants after ${minutes} min, of ${targets}\n`,
    );
  }
  // Failures come last, where they are easy to find in a long log.
  const failures = results.filter(({ hunted }) => !hunted.found);
  const totals = `mutants: ${results.length - failures.length} found, ${failures.length} not found`;
  if (command.json) printLine(JSON.stringify(mutantsJson(results)));
  else printLine([...failures.map(mutantLine), totals].join("\n"));
  if (failures.length > 0) process.exitCode = 1;
}

async function runCampaign(command: Command, campaign: Campaign, startedAt: number): Promise<void> {
  const bar = new cliProgress.SingleBar({
    format: "{bar} {value} seeds, {rate}/s, {failures} failed, {eta_formatted} left",
    stream: process.stderr,
    noTTYOutput: false,
  });
  const { firstSeed, seeds, minutes, mode } = command;
  const endMs = minutes === undefined ? Infinity : startedAt + minutes * 60_000;
  bar.start(Number.isFinite(seeds) ? seeds : 0, 0, { rate: "0", failures: 0 });
  for (let at = 0; at < seeds && performance.now() < endMs && !campaign.isOver; at++) {
    const seed = firstSeed + at;
    const report = await campaign.run(seed, mode ?? modeOf(seed));
    const rate = ((at + 1) / ((performance.now() - startedAt) / 1_000)).toFixed(1);
    bar.setTotal(Number.isFinite(seeds) ? seeds : at + 1);
    bar.update(at + 1, { rate, failures: campaign.summary.failures.length });
    if (report) process.stderr.write(`\n${report.text}\n\n`);
  }
  bar.stop();
}

async function load(name: string): Promise<SimulationTarget> {
  const file = targetFile(PACKAGES, name);
  const { default: target } = (await import(pathToFileURL(file).href)) as {
    readonly default: SimulationTarget;
  };
  return target;
}

function commitOf(): string {
  try {
    return execFileSync("git", ["describe", "--always", "--dirty"], {
      encoding: "utf8",
      cwd: PACKAGES,
      stdio: ["ignore", "pipe", "ignore"],
    }).trim();
  } catch {
    return "unknown"; // an exported tree has no history
  }
}

function asJson(summary: Summary, seconds: number): Record<string, unknown> {
  const { target, seeds, failures, operations, faults, coverage, events } = summary;
  return {
    target,
    seeds,
    failures,
    operations,
    faults,
    coverage,
    eventsPerSecond: Math.round(events / seconds),
    simulatedMinutesPerMinute: round(summary.simulatedMinutes / (seconds / 60)),
  };
}

function text({ summary }: Campaign, seconds: number): string {
  const { target, seeds, failures, operations, faults, coverage, simulatedMinutes } = summary;
  const speed = round(simulatedMinutes / (seconds / 60));
  return [
    `${target}: ${seeds} seeds, ${failures.length} failed, ${operations} operations`,
    `${round(simulatedMinutes)} simulated minutes in ${round(seconds)} s (${speed} × real time)`,
    "exercised:",
    ...lines(coverage),
    "faults:",
    ...lines(faults),
    "",
  ].join("\n");
}

function lines(counts: Readonly<Record<string, number>>): string[] {
  return Object.entries(counts).map(([name, count]) => `${String(count).padStart(10)} ${name}`);
}

function round(value: number): number {
  return Math.round(value * 10) / 10;
}

const typed = process.argv.slice(2);
await runMain(() => main(typed), typed[0] === "mutants" ? MUTANTS_USAGE : USAGE);
