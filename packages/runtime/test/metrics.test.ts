import { afterEach, expect, it, vi } from "vitest";
import { type Logger, setLogger } from "../src/index.ts";
import { describeMetrics } from "../src/metrics/metric-writer.ts";
import { DurationHistogram } from "../src/metrics/duration-histogram.ts";
import { renderMetrics } from "../src/metrics/index.ts";
import { VirtualClock } from "../src/testing/index.ts";

const TABLE = {
  calls: ["counter", "Calls."],
  busyMs: ["counter", "Busy time."],
  isFull: ["gauge", "A \\ and\na line."],
  limit: ["gauge", "The limit."],
  wait: ["histogram", "Waits."],
};

const sourceOf = (values, labels) => ({
  metrics: () =>
    describeMetrics({ ...values }, (out, m) => out.table("quorate_x", TABLE, m, labels)),
});
const samplesOf = (text) => text.split("\n").filter((line) => line.startsWith("quorate_x"));

afterEach(() => setLogger(undefined));

it("names have their unit and type, and the series of one name are written together", async () => {
  const text = await renderMetrics({
    a: sourceOf({ calls: 1, busyMs: 1_500, isFull: true, limit: undefined }),
    b: sourceOf({ calls: 2, limit: Infinity }),
  });
  expect(samplesOf(text)).toEqual([
    'quorate_x_calls_total{name="a"} 1',
    'quorate_x_calls_total{name="b"} 2',
    'quorate_x_busy_seconds_total{name="a"} 1.5',
    'quorate_x_is_full{name="a"} 1',
    'quorate_x_limit{name="b"} +Inf',
  ]);
  expect(text.match(/# TYPE quorate_x_calls_total counter\n/g)).toHaveLength(1);
});

it("users' text stays inside its label, and a help text inside its line", async () => {
  const text = await renderMetrics({ a: sourceOf({ isFull: false }, { topic: 'x"} 1\n\\' }) });
  expect(samplesOf(text)).toEqual([String.raw`quorate_x_is_full{name="a",topic="x\"} 1\n\\"} 0`]);
  expect(text).toContain(String.raw`# HELP quorate_x_is_full A \\ and\na line.`);
});

it("a bucket counts the durations up to and including its bound, in seconds", async () => {
  const histogram = new DurationHistogram();
  const durationsMs = [0, 1, 1.5, 1_000, 1e9];
  for (const ms of durationsMs) histogram.record(ms);
  const wait = histogram.snapshot();
  for (const { upToMs, count } of wait.buckets) {
    expect(count).toBe(durationsMs.filter((ms) => ms <= upToMs).length);
  }
  expect(samplesOf(await renderMetrics({ a: sourceOf({ wait }) }))).toEqual(
    expect.arrayContaining([
      'quorate_x_wait_seconds_bucket{name="a",le="0.001"} 2',
      'quorate_x_wait_seconds_bucket{name="a",le="+Inf"} 5',
      'quorate_x_wait_seconds_sum{name="a"} 1000001.0025',
      'quorate_x_wait_seconds_count{name="a"} 5',
    ]),
  );
});

it("a source that fails or hangs affects only itself, and is logged once per outage", async () => {
  const logger = { warn: vi.fn<Logger["warn"]>(), error: vi.fn<Logger["warn"]>() };
  setLogger(logger);
  const clock = new VirtualClock();
  const sources = {
    hung: { metrics: () => new Promise(() => {}) },
    broken: { metrics: () => Promise.reject(new Error("no leader")) },
    healthy: sourceOf({ calls: 1 }),
  };
  for (let scrape = 0; scrape < 2; scrape++) {
    const text = renderMetrics(sources, { clock });
    await clock.advance(3_000);
    expect((await text).split("\n").filter((line) => line.startsWith("quorate"))).toEqual([
      'quorate_source_up{name="hung"} 0',
      'quorate_source_up{name="broken"} 0',
      'quorate_source_up{name="healthy"} 1',
      'quorate_x_calls_total{name="healthy"} 1',
    ]);
  }
  expect(logger.warn.mock.calls.map(([{ source }]) => source)).toEqual(["broken", "hung"]);
});

it("a described snapshot is still plain data", () => {
  const metrics = sourceOf({ calls: 1 }).metrics();
  expect(Object.entries(metrics)).toEqual([["calls", 1]]);
  expect(structuredClone(metrics)).toStrictEqual({ calls: 1 });
});

it.each([
  ["an unnamed source", sourceOf({}), "name each source"],
  ["a list", [sourceOf({})], /sources must be|name each source/],
  ["a snapshot", { a: { calls: 1 } }, "a must be an object with a metrics() method"],
  ["foreign metrics", { a: { metrics: () => ({ calls: 1 }) } }, "a.metrics() must return"],
])("rejects %s", async (_name, sources, message) => {
  await expect(renderMetrics(sources)).rejects.toThrow(message);
});
