import { setImmediate } from "node:timers/promises";
import { type Clock, pause } from "@quorate/runtime";
import { VirtualClock } from "@quorate/runtime/testing";
import { expect, it, onTestFinished, vi } from "vitest";
import { combine } from "../../sim/downtime-run.ts";
import { filesSource, jsonLines } from "../../src/files.ts";
import {
  type Batch,
  boundedDisorder,
  createPipeline,
  type DataStream,
  MemorySink,
  type Pipeline,
  runPipeline,
  type Source,
  tumbling,
} from "../../src/index.ts";
import { diskWith } from "../connectors/files/reading.ts";
import { Fed } from "./fed.ts";
import { pump, pumpUntil } from "./pump.ts";

const ROWS = [1, 11, 21];

/** Joins a table with orders that have passed the windows of all `ROWS`. */
function start(tableOf: (pipeline: Pipeline, clock: Clock) => DataStream<number>) {
  const warn = vi.spyOn(process, "emitWarning").mockReturnValue();
  const clock = new VirtualClock();
  const pipeline = createPipeline();
  const orders = new Fed<number>();
  orders.feed(...ROWS, 31, 41);
  const timed = pipeline.from(orders, { watermarks: boundedDisorder<number>(Number, 0) });
  const results: number[] = [];
  combine("tableJoin", timed, tableOf(pipeline, clock))
    .keyBy(() => 0)
    .window(tumbling(10))
    .reduce((first) => first)
    .map((ms) => results.push(ms))
    .to(new MemorySink(), "windows");
  const run = runPipeline(pipeline, { clock, onDropped: () => {} });
  const stop = () => pump(clock, run.stop());
  onTestFinished(async () => void (await stop().finally(() => warn.mockRestore())));
  const wait = async (seconds: number): Promise<void> => {
    for (let second = 0; second < seconds; second++) {
      await setImmediate();
      await clock.advance(1_000);
    }
  };
  const warnings = () => warn.mock.calls.map(([message]) => String(message));
  return { clock, orders, results, run, stop, wait, warnings };
}

it.each<[string, readonly Partial<Batch<number>>[]]>([
  ["reports nothing", ROWS.map((row) => ({ records: [row] }))],
  [
    "ends one split before it opens the next",
    ROWS.map((row) => ({ records: [row], split: `${row}`, hasMore: false, isLast: true })),
  ],
  [
    "announces an empty split first",
    [
      { split: "a", hasMore: false },
      { split: "b", hasMore: true },
      { split: "b", records: ROWS },
    ],
  ],
])("windows wait for the end of a slow table that %s", async (_, batches) => {
  const { results, wait } = start((pipeline, clock) =>
    pipeline.from({
      async *open() {
        for (const batch of batches) {
          await pause(clock, 15_000, []);
          yield { records: [], position: 0, ...batch };
        }
      },
    }),
  );
  await wait(50);
  expect(results).toEqual(ROWS);
});

it("a table that neither ends nor reports holds the windows, and one warning names the option", async () => {
  const table = new Fed<number>();
  table.feed(...ROWS);
  const { results, wait, warnings } = start((pipeline) => pipeline.from(table));
  await wait(130);
  expect(results).toEqual([]);
  expect(warnings()).toEqual([expect.stringContaining("loadedAfterMs")]);
});

it("with loadedAfterMs, windows wait for the first pause only, and late matches are reported", async () => {
  const table = new Fed<number>();
  const { orders, results, run, stop, wait } = start((pipeline) =>
    pipeline.from(table, { loadedAfterMs: 10_000 }),
  );
  for (const row of ROWS) {
    await wait(6);
    table.feed(row);
  }
  await wait(15);
  expect(results).toEqual(ROWS);
  table.feed(31, 41);
  await wait(1);
  orders.feed(51);
  await wait(1);
  await stop();
  expect(results).toEqual([...ROWS, 41]);
  expect(run.dropped.total).toBe(1);
});

const FILES = { directory: "/in", format: jsonLines<number>(), settledAfterMs: 100 };

it.each([false, true])(
  "windows close once all files of a table are read (follow: %s)",
  async (follow) => {
    const fileSystem = await diskWith({ a: "", b: "1\n", c: "11\n", d: "21\n" });
    const { clock, results } = start((pipeline, own) =>
      pipeline.from(filesSource({ ...FILES, follow }, { fileSystem, clock: own })),
    );
    await pumpUntil(clock, () => results.length > 0);
    expect(results).toEqual(ROWS);
  },
);

it("windows wait for a followed table whose files are still arriving", async () => {
  const fileSystem = await diskWith({ a: "1\n", ".b": "11\n", ".c": "21\n" });
  const options = { ...FILES, follow: true, settledAfterMs: 10_000 };
  const { results, wait } = start((pipeline, clock) =>
    pipeline.from(filesSource(options, { fileSystem, clock })),
  );
  for (const name of ["b", "c"]) {
    await wait(6);
    await fileSystem.rename(`/in/.${name}`, `/in/${name}`);
  }
  await wait(20);
  expect(results).toEqual(ROWS);
});

it.each([
  ["is empty", {}],
  ["has files for other subtasks only", { a: "1\n" }],
])("a followed table directory that %s holds no window back", async (_, files) => {
  const fileSystem = await diskWith(files);
  const { clock, results } = start((pipeline, own) => {
    const source = filesSource({ ...FILES, follow: true }, { fileSystem, clock: own });
    const share = (subtask: number): Source<number> => ({
      open: (context) => source.open({ ...context, subtask, subtasks: 2 }),
    });
    return pipeline
      .from({ open: () => [{ records: ROWS, position: 0 }] })
      .union(pipeline.from(share(0)), pipeline.from(share(1)));
  });
  await pumpUntil(clock, () => results.length > 0);
  expect(results).toEqual(ROWS);
});
