import { crc32 } from "node:zlib";
import {
  integerBetween,
  pause,
  pick,
  type Clock,
  type Random,
  seededRandom,
} from "@quorate/runtime";
import type { JobPlan } from "../src/cluster/index.ts";
import type {
  RunTask,
  TaskRequest,
  TaskResult,
  WorkerEnvironment,
} from "../src/cluster/run-task.ts";
import type { Disk } from "../src/disk/disk.ts";
import type { Segment } from "../src/sort/run-format.ts";
import type { TaskReport } from "../src/task-report.ts";
import { attemptName } from "../src/tracker/index.ts";
import { combineWords } from "./combine-words.ts";
import type { SharedOutput } from "./shared-output.ts";

/** A small word count, generated from its number and the seed. */
export interface SimulatedJob {
  readonly number: number;
  readonly seed: string;
  readonly splits: readonly (readonly string[])[];
  /** The partitions of each step. In a chain, each step counts the words in the previous output. */
  readonly partitions: readonly number[];
}

/** The input and the number of partitions of one step. */
export interface SimulatedStep {
  readonly splits: readonly (readonly string[])[];
  readonly partitions: number;
}

export function generateJob(number: number, seed: string): SimulatedJob {
  const random = seededRandom(`${seed}/${number}`);
  const splits = Array.from({ length: integerBetween(random, 1, 8) }, () =>
    Array.from({ length: integerBetween(random, 0, 20) }, () => `w${integerBetween(random, 0, 9)}`),
  );
  const partitions = Array.from({ length: pick(random, [1, 1, 2, 3]) }, () =>
    integerBetween(random, 0, 4),
  );
  return { number, seed, splits, partitions };
}

/** Computes a step's input with the reference implementation. */
export function stepOf(job: SimulatedJob, step: number): SimulatedStep {
  const partitions = job.partitions[step]!;
  if (step === 0) return { splits: job.splits, partitions };
  return { splits: resultOf(job, step - 1).map(wordsIn), partitions };
}

export function planOf(
  job: SimulatedJob,
  step: number,
  splits: SimulatedStep["splits"],
  hosts: readonly string[],
): JobPlan {
  return {
    splits: splits.map((words, at) => {
      const host = hosts[(at * 7) % hosts.length]!;
      return { source: 0, split: { file: `f${at}`, start: 0, end: words.length, hosts: [host] } };
    }),
    partitions: job.partitions[step]!,
    ...(job.partitions.length > 1 && { steps: job.partitions.length }),
    spec: { job: job.number, step },
  };
}

/** Converts an output part to the next step's input. Each count becomes a word too. */
export function wordsIn(part: string): readonly string[] {
  return part.split("\n").flatMap((line) => {
    const [word, count] = line.split(" ");
    return word ? [word, `w${count}`] : [];
  });
}

/** The reference implementation: returns the expected parts of a step's output. */
export function resultOf(job: SimulatedJob, step: number): readonly string[] {
  const { splits, partitions } = stepOf(job, step);
  if (partitions === 0) return splits.map((words) => lines(countsOf(words)));
  const all = countsOf(splits.flat());
  return Array.from({ length: partitions }, (_, partition) =>
    lines(new Map([...all].filter(([word]) => partitionOf(word, partitions) === partition))),
  );
}

export function countersOf(job: SimulatedJob, step: number): Readonly<Record<string, number>> {
  const { splits, partitions } = stepOf(job, step);
  const counters: Record<string, number> = { "map tasks": splits.length };
  const words = splits.flat().length;
  if (words > 0) counters["words"] = words;
  if (partitions > 0) counters["reduce tasks"] = partitions;
  return Object.fromEntries(Object.entries(counters).sort(([a], [b]) => (a < b ? -1 : 1)));
}

export interface SimulatedTasks {
  readonly job: (number: number) => SimulatedJob;
  readonly clock: Clock;
  readonly random: Random;
  readonly output: SharedOutput;
  /** The factor by which this worker is slower than normal. */
  readonly slowness: number;
  /** Whether faults may still be injected into tasks and disks. */
  readonly mayFail: () => boolean;
  readonly started: (job: number, step: number, name: string) => void;
  readonly onCorruption: () => void;
}

/** Runs the attempts of simulated jobs on one worker. */
export function simulatedTasks(tasks: SimulatedTasks): RunTask {
  return async (request, environment) => {
    const { work, spec } = request;
    const { job: number, step } = spec as { readonly job: number; readonly step: number };
    const job = tasks.job(number);
    const { clock, random } = tasks;
    tasks.started(number, step, attemptName(work));
    const tookMs = tasks.slowness * integerBetween(random, 20, 300);
    // Some tasks ignore their abort signal.
    const signals = random.next() < 0.8 ? [environment.signal] : [];
    await pause(clock, tookMs / 2, signals);
    environment.onProgress?.({ records: 1, bytes: 1 });
    await pause(clock, tookMs / 2, signals);
    if (tasks.mayFail() && random.next() < 0.04) throw new Error("the user's code threw");
    return work.kind === "map"
      ? map({ job, step }, work.task, attemptName(work), environment, tasks)
      : reduce({ job, step }, request, environment, tasks);
  };
}

interface Step {
  readonly job: SimulatedJob;
  readonly step: number;
}

async function map(
  { job, step }: Step,
  task: number,
  name: string,
  { disk, directory }: WorkerEnvironment,
  { output, clock, random, mayFail, onCorruption }: SimulatedTasks,
): Promise<TaskResult> {
  const partitions = job.partitions[step]!;
  const own = output.of(job.number, step, job.partitions.length, clock);
  const words = step === 0 ? job.splits[task]! : wordsIn(await own.readPrevious(task));
  const counters = { words: words.length, "map tasks": 1 };
  const result = report(words.length > 0 ? counters : { "map tasks": 1 });
  if (partitions === 0) {
    await own.write(name, lines(countsOf(words)));
    return { report: result };
  }
  const combined = combineWords(words);
  const origin = `job-${job.number}/${step}`;
  const file = `${directory}/out`;
  const writer = disk.create(file);
  let position = 0;
  const segments = Array.from({ length: partitions }, (_, partition) => {
    const here = combined.filter((word) => partitionOf(word, partitions) === partition);
    const content = { name, origin: `${origin} ${origin}`, words: here };
    const bytes = new TextEncoder().encode(JSON.stringify(content));
    const sum = crc32(bytes);
    if (mayFail() && random.next() < 0.01) {
      bytes[Math.floor(random.next() * bytes.length)]! ^= 1;
      onCorruption();
    }
    writer.append(bytes);
    const at = position;
    position += bytes.length;
    const size = { bytes: bytes.length, blockBytes: bytes.length, records: here.length };
    return { file, partition, position: at, ...size, crc32: sum };
  });
  writer.close();
  return { report: result, segments };
}

async function reduce(
  { job, step }: Step,
  { work, sources }: TaskRequest,
  { disk }: WorkerEnvironment,
  { output, clock }: SimulatedTasks,
): Promise<TaskResult> {
  if (work.kind !== "reduce") throw new Error("not a reduce");
  const parts = work.segments.map((segment) => read(disk, segment));
  const names = parts.map(({ name }) => name).join(" ");
  const expected = sources.map(({ attempt }) => attemptName(attempt)).join(" ");
  // Fail the run instead of throwing, because a retry could hide the bug.
  if (names !== expected) output.violation(`reduce got ${names}, expected ${expected}`);
  const text = lines(countsOf(parts.flatMap(({ words }) => words)));
  const own = output.of(job.number, step, job.partitions.length, clock);
  await own.write(attemptName(work), text);
  return { report: report({ "reduce tasks": 1 }) };
}

function read(disk: Disk, { file, position, bytes }: Segment): { name: string; words: string[] } {
  const reader = disk.open(file);
  const into = new Uint8Array(bytes);
  reader.read(into, position);
  reader.close();
  return JSON.parse(new TextDecoder().decode(into)) as { name: string; words: string[] };
}

function countsOf(words: readonly string[]): Map<string, number> {
  const counts = new Map<string, number>();
  for (const word of words) counts.set(word, (counts.get(word) ?? 0) + 1);
  return counts;
}

function lines(counts: ReadonlyMap<string, number>): string {
  return [...counts]
    .sort(([left], [right]) => (left < right ? -1 : 1))
    .map(([word, count]) => `${word} ${count}\n`)
    .join("");
}

function partitionOf(word: string, partitions: number): number {
  return Number(word.slice(1)) % partitions;
}

function report(counters: Readonly<Record<string, number>>): TaskReport {
  const nothing = { recordsIn: 0, recordsOut: 0, bytesIn: 0, bytesOut: 0, spills: 0, skipped: 0 };
  return { counters, ...nothing };
}
