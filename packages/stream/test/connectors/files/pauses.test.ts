import { setImmediate } from "node:timers/promises";
import { expect, it, onTestFinished, vi } from "vitest";
import { filesSource, jsonLines } from "../../../src/connectors/files/index.ts";
import { QuietDirectory } from "../../../src/connectors/files/quiet-directory.ts";
import {
  boundedDisorder,
  createPipeline,
  memoryCheckpoints,
  MemorySink,
  runPipeline,
  tumbling,
} from "../../../src/index.ts";
import { BlockableClock } from "../../run/blockable-clock.ts";
import { pump } from "../../run/pump.ts";
import { append, diskWith } from "./reading.ts";

const DAY_MS = 86_400_000;
const watermarks = boundedDisorder<number>(Number, 0);

function spyOnWarnings(): () => string[] {
  const warn = vi.spyOn(process, "emitWarning").mockReturnValue();
  onTestFinished(() => warn.mockRestore());
  return () => warn.mock.calls.map(([message]) => String(message));
}

it.each([
  ["weekday files", [7, 4, 3, 2, 1, 0], 6],
  ["weekly files", [7, 0], 14],
  ["monthly files", [59, 28, 0], 62],
  ["one file", [0], 1.5],
  ["a leftover file", [400, 0], 1.5],
])("a directory with %s, aged %j days, is awaited for %d days", (_, ages, days) => {
  spyOnWarnings();
  const clock = new BlockableClock();
  const joined = { others: [], pause: { endedAtMs: -Infinity } };
  const directory = new QuietDirectory("in", { joined, watermarks }, clock);
  directory.found(ages.map((age) => clock.wallTime() - age * DAY_MS));
  clock.blockedMs = days * DAY_MS;
  expect(directory.mayGoIdle()).toBe(false);
  clock.blockedMs++;
  expect(directory.mayGoIdle()).toBe(true);
});

it.each([3, 7, 31, 365].flatMap((days) => [false, true].map((stops) => ({ days, stops }))))(
  "a first pause of $days days is reported, and the next loses nothing (stops: $stops)",
  async ({ days, stops }) => {
    const warnings = spyOnWarnings();
    const clock = new BlockableClock();
    const [orders, refunds] = [await diskWith({}), await diskWith({})];
    const pipeline = createPipeline();
    const options = { directory: "/in", format: jsonLines<number>(), follow: true, pollMs: 100 };
    const sink = new MemorySink<number>();
    pipeline
      .from(filesSource(options, { fileSystem: orders, clock }), {
        watermarks: boundedDisorder<number>(Number, 0, { idleAfterMs: Infinity }),
      })
      .union(pipeline.from(filesSource(options, { fileSystem: refunds, clock }), { watermarks }))
      .keyBy(() => 0)
      .window(tumbling(100))
      .aggregate({ create: () => 0, add: (count) => count + 1, result: (count) => count })
      .to(sink, "counts");
    const runOptions = { clock, checkpoints: memoryCheckpoints() };
    const settle = async (): Promise<void> => {
      for (let turn = 0; turn < 20; turn++) {
        await setImmediate();
        await clock.timers.advance(100);
      }
    };
    let run = runPipeline(pipeline, runOptions);
    await settle();
    await append(refunds, "0", "1\n");
    for (const period of [1, 2]) {
      await append(orders, `${period}`, `${period}001\n${period}500\n`);
      await settle();
      clock.blockedMs += days * DAY_MS;
      await settle();
      if (stops) await pump(clock.timers, run.stop());
      await append(refunds, `${period}`, `${period}002\n${period}003\n${period}500\n`);
      if (stops) run = runPipeline(pipeline, runOptions);
      await settle();
    }
    await pump(clock.timers, run.stop());
    expect(sink.committed).toEqual([1, 1, 2, 3]);
    expect(warnings().filter((text) => /2 records.*idleAfterMs/.test(text))).toHaveLength(1);
  },
);
