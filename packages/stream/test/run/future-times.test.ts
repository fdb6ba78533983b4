import { cp, mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { describe, expect, it, onTestFinished, vi } from "vitest";
import { filesSource } from "../../src/files.ts";
import {
  boundedDisorder,
  type BoundedDisorderOptions,
  createPipeline,
  fileCheckpoints,
  fromArray,
  MemorySink,
  runPipeline,
  type Source,
  tumbling,
} from "../../src/index.ts";
import { diskWith, lines } from "../connectors/files/reading.ts";
import { minuteCounts } from "./programs/minute-counts.ts";

const PAST_MS = 1_700_000_040_000;
const FUTURE_MS = 9_000_000_000_000;
const MINUTE_MS = 60_000;
const DAY_MINUTES = 1_440;

async function lateCount(
  source: Source<unknown>,
  options?: BoundedDisorderOptions,
): Promise<number> {
  const pipeline = createPipeline();
  pipeline
    .from(source, { watermarks: boundedDisorder(Number, 0, options) })
    .keyBy(() => "all")
    .window(tumbling(MINUTE_MS))
    .reduce((first) => first)
    .named("minutes")
    .to(new MemorySink(), "sink");
  const run = runPipeline(pipeline);
  await run.done;
  return run.dropped.late;
}

function watchWarnings(): () => string {
  const spy = vi.spyOn(process, "emitWarning").mockImplementation(() => {});
  onTestFinished(() => spy.mockRestore());
  return () => spy.mock.calls.map(([warning]) => String(warning)).join("\n");
}

describe("a timestamp far ahead of the clock", () => {
  it.each([
    ["as the first record", [FUTURE_MS, PAST_MS, PAST_MS + 1]],
    ["several times in a row", [PAST_MS, FUTURE_MS, FUTURE_MS + 1, FUTURE_MS + 2, PAST_MS + 1]],
  ])("makes no record late %s", async (_, times) => {
    watchWarnings();
    expect(await lateCount(fromArray(times))).toBe(0);
  });

  it("makes no record late if it fills or starts a file, and is reported", async () => {
    const warnings = watchWarnings();
    const fileSystem = await diskWith({
      a: `${FUTURE_MS}\n${FUTURE_MS + 1}\n`,
      b: `${FUTURE_MS}\n${PAST_MS}\n`,
      c: `${PAST_MS + 5 * MINUTE_MS}\n`,
    });
    expect(await lateCount(filesSource(lines, { fileSystem }))).toBe(0);
    expect(warnings()).toMatch(/watermark to 2255-03-14T.*maxAheadMs/);
  });

  const nowMs = Date.now();
  it("advances the watermark if maxAheadMs allows it", async () => {
    const warnings = watchWarnings();
    expect(
      await lateCount(fromArray([PAST_MS, FUTURE_MS, PAST_MS]), { maxAheadMs: Infinity }),
    ).toBe(1);
    expect(warnings()).toContain(
      `1 late in minutes (watermark: ${new Date(FUTURE_MS - 1).toISOString()})`,
    );
  });

  const ahead = (minutes: readonly number[]): number[] => minutes.map((n) => nowMs + n * MINUTE_MS);
  const days = (...values: number[]): number[] => values.map((n) => n * DAY_MINUTES);
  it.each([
    ["daily times that run into the future", days(-1, 0, 1, 2, 3, 4, 2)],
    ["times that are all in the future", days(7, 8, 9, 7)],
    ["an upload from another time zone", [0, 60, 120, 180, 240, 300, 1]],
    ["daily records from a clock in the wrong year", days(0, 365, 366, 367, 368, 369, 0)],
    ["several wrong clocks", days(0, 1, 30, 365, 365.01, 0)],
    ["several wrong dates that sorting has put in a row", [-3, -2, -1, ...days(1, 2, 3, 4), 0]],
    ["rising times between right ones", [0, 60, 1, 120, 2, 180, 3, 240, 4]],
  ])("makes no record late as part of %s", async (_, minutes) => {
    watchWarnings();
    expect(await lateCount(fromArray(ahead(minutes)))).toBe(0);
  });

  it("is not restored from a checkpoint of 2b3ba1d", async () => {
    const directory = await mkdtemp(join(tmpdir(), "quorate-stream-"));
    onTestFinished(() => rm(directory, { recursive: true }));
    await cp(new URL("./future-by-2b3ba1d", import.meta.url), directory, { recursive: true });
    // The recorded run had read the first two lines.
    const added = [1, 1.5, 2].map((minutes) => String(PAST_MS + minutes * MINUTE_MS));
    const disk = await diskWith({ a: `${[PAST_MS, FUTURE_MS, ...added].join("\n")}\n` });
    const sink = new MemorySink<number>();
    const read: string[] = [];
    const pipeline = minuteCounts(disk, sink, (line) => {
      if (read.push(line) === added.length) void run.stop();
    });
    const run = runPipeline(pipeline, { checkpoints: fileCheckpoints({ directory }) });
    await run.done;
    expect(read).toEqual(added);
    expect(sink.committed).toEqual([2]);
  });
});
