import { MemoryFileSystem } from "@quorate/runtime/testing";
import * as fc from "fast-check";
import { expect, it, onTestFinished, vi } from "vitest";
import { filesSource, textLines } from "../../src/files.ts";
import {
  boundedDisorder,
  createPipeline,
  type DataStream,
  fileCheckpoints,
  fromArray,
  type KeyedStream,
  MemorySink,
  noRestart,
  type Pipeline,
  runPipeline,
  session,
  sliding,
  type Source,
  tumbling,
} from "../../src/index.ts";
import { Log, ROTATIONS } from "./divided-input.ts";
import { runSubtasks } from "./in-one-thread.ts";

const BOUND_MS = 6;
type Keyed = KeyedStream<string, string>;

// A line is "key,time,ID". Each of its prefixes is a valid record too, so none fails by accident.
const timeOf = (line: string): number => Number(line.split(",")[1] ?? 0);
const keyOf = (line: string): string => line[0]!;
const lines = {
  create: (): string[] => [],
  add: (all: string[], line: string): string[] => (all.push(line), all),
  merge: (one: string[], other: string[]): string[] => [...one, ...other],
  result: (all: string[]): string => all.toSorted().join(" "),
};
const inWindow = (result: string, { startMs }: { startMs: number }) => `${startMs}: ${result}`;
const pair = (left?: string, right?: string): string => `${left} & ${right}`;
const count = { create: () => 0, add: (n: number) => n + 1, result: (n: number) => n };

/** No result depends on the order of arrival. */
const OPERATORS: Record<string, (left: Keyed, right: Keyed, both: Keyed) => DataStream<unknown>> = {
  tumbling: (left) => left.window(tumbling(20)).aggregate(lines, inWindow),
  sliding: (_, __, both) => both.window(sliding(30, 10)).aggregate(lines, inWindow),
  sessions: (_, __, both) => both.window(session(7)).aggregate(lines, inWindow),
  "window join": (left, right) => left.join(right).window(tumbling(20)).apply(pair),
  "interval join": (left, right) => left.intervalJoin(right, { fromMs: -5, toMs: 12 }, pair),
  "outer join": (left, right) =>
    left.intervalJoin(right, { fromMs: 0, toMs: 9, outer: "full" }, pair),
  "temporal join": (left, right) =>
    left.temporalJoin(right, (line, version) => `${line} @ ${version && timeOf(version)}`),
  "table join": (left, right) => left.tableJoin(right, pair),
  "running count": (_, __, both) => both.aggregate(count, (n, key) => `${key} ${n}`),
  "count windows": (left) => left.countWindow(3).aggregate(count, (n, { key }) => `${key} ${n}`),
};

function pipelineOf(
  operator: string,
  sources: readonly Source<string>[],
  sink: MemorySink<unknown>,
  onRecord = (): void => {},
): Pipeline {
  const pipeline = createPipeline();
  const [left, right] = sources.map((source) =>
    pipeline
      .from(source, { watermarks: boundedDisorder(timeOf, BOUND_MS) })
      .filter(() => (onRecord(), true)),
  ) as [DataStream<string>, DataStream<string>];
  const both = left.union(right);
  both.to(new MemorySink(), "copy");
  const build = OPERATORS[operator]!;
  return build(left.keyBy(keyOf), right.keyBy(keyOf), both.keyBy(keyOf)).to(sink, "out");
}

const sideLines = (side: number): fc.Arbitrary<string[]> =>
  fc
    .array(fc.tuple(fc.constantFrom("a", "b"), fc.nat(9), fc.nat(BOUND_MS)), {
      maxLength: 30,
      size: "max",
    })
    .map((records) => {
      let nowMs = 100;
      return records.map(([key, stepMs, lagMs], at) => {
        nowMs += stepMs;
        return `${key},${nowMs - lagMs},${side}-${at}`;
      });
    });

const write = fc.record({
  side: fc.nat(1),
  characters: fc.nat(90),
  endsInLine: fc.constantFrom(false, false, false, true),
  rotation: fc.option(fc.constantFrom(...ROTATIONS), { freq: 2 }),
});
const run = fc.record({
  writes: fc.array(write, { maxLength: 4 }),
  end: fc.constantFrom("finish", "finish", "stop", "crash", "crash in a commit"),
  afterRecords: fc.integer({ min: 1, max: 8 }),
  subtasks: fc.constantFrom(1, 1, 2, 3),
});
const plan = fc.record({
  operator: fc.constantFrom(...Object.keys(OPERATORS)),
  sides: fc.tuple(sideLines(0), sideLines(1)),
  runs: fc.array(run, { maxLength: 6 }),
  /** Whether each source selects the whole directory, instead of only the log. */
  readsDirectory: fc.boolean(),
  /** The only circumstances in which a run may refuse. */
  hazard: fc.constantFrom("none", "none", "none", "none", "stalled writer", "closed early"),
});
type Plan = typeof plan extends fc.Arbitrary<infer T> ? T : never;
type Run = Omit<Plan["runs"][number], "writes">;

/** Returns the committed output of all runs, or the error of the run that refused. */
async function divided({ operator, sides, runs, readsDirectory, hazard }: Plan) {
  const logs = await Promise.all(sides.map((all) => Log.create(all.map((l) => `${l}\n`).join(""))));
  const sink = new MemorySink<unknown>();
  const fileSystem = new MemoryFileSystem();
  let dropped = 0;
  const start = async ({ end, afterRecords, subtasks }: Run, closes: boolean): Promise<void> => {
    const directory = readsDirectory ? "/in" : "/in/app.log";
    const sources = logs.map(({ disk, clock }) =>
      filesSource({ directory, format: textLines(), readBytes: 32 }, { fileSystem: disk, clock }),
    );
    let records = 0;
    const pipeline = pipelineOf(operator, sources, sink, () => {
      if (++records !== afterRecords || end === "finish") return;
      void (end === "crash" ? running.cancel() : running.stop().catch(() => {}));
    });
    const checkpoints = fileCheckpoints({ directory: "/checkpoints", fileSystem });
    if (end === "crash in a commit") checkpoints.committing = () => Promise.reject(CRASH);
    const options = { checkpoints, restart: noRestart, tickMs: 1, keyGroups: 4 };
    const running = runSubtasks(pipeline, subtasks, {
      ...options,
      ...(closes && { closeWindowsAtEnd: true }),
    });
    const outcome = await running.done.catch((error: Error) => {
      if (error !== CRASH && error.cause !== CRASH) throw error;
    });
    if (outcome === "finished") for (const log of logs) log.wasRead();
    dropped += running.dropped.total;
  };
  const finish = { end: "finish", afterRecords: 0, subtasks: 1 } as const;
  for (const log of logs) log.isPrompt = hazard !== "stalled writer";
  // Files that were rotated before the first run are archives, which are not read.
  await start(finish, false);
  try {
    for (const { writes, ...next } of runs) {
      for (const { side, characters, endsInLine, rotation } of writes) {
        await logs[side]!.write(characters);
        if (!endsInLine) await logs[side]!.completeLine();
        // The directory's new files of any name would be read by another subtask.
        if (rotation && !(readsDirectory && rotation === "other"))
          await logs[side]!.rotate(rotation);
      }
      // A closing run that is interrupted has passed its ended sources, so their new records are late.
      const closes = hazard === "closed early" && next.end === "finish";
      await start(next, closes && operator !== "count windows");
    }
    for (const log of logs) await log.write(Infinity);
    await start(finish, true);
  } catch (error) {
    if (hazard === "closed early") expect(String(error)).toContain("an earlier run has closed");
    else if (logs.some((log) => log.hasStalled)) expect(String(error)).toMatch(CUT_LINE);
    else throw error;
    return "refused";
  }
  expect(dropped).toBe(0);
  return sink.committed.map(String).toSorted();
}

/** A line that is cut within its time has a time below 40 ms, and is refused as a late record. */
const CUT_LINE = /last line|record's time is 1970-01-01T00:00:00\.0[0-3]\dZ/;
const CRASH = new Error("crash");

it("commits the same output however the input is divided into runs, files and rotations, or refuses", async () => {
  const warnings = vi.spyOn(process, "emitWarning").mockImplementation(() => {});
  onTestFinished(() => warnings.mockRestore());
  await fc.assert(
    fc.property(plan, async (planned) => {
      const whole = new MemorySink<unknown>();
      const sources = planned.sides.map((all) => fromArray(all));
      await runPipeline(pipelineOf(planned.operator, sources, whole)).done;
      const output = await divided(planned);
      if (output !== "refused") expect(output).toEqual(whole.committed.map(String).toSorted());
    }),
    // A failure may depend on how the subtasks interleave, so shrinking it can take very long.
    { numRuns: Number(process.env["QUORATE_RUNS"] ?? 200), endOnFailure: true },
  );
}, 900_000);
