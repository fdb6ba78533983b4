import { describe, expect, it } from "vitest";
import { RequestDurations } from "../src/gateway/administration/request-durations.ts";
import { MetricsSnapshot } from "../src/gateway/metrics.ts";

describe("a snapshot of metrics", () => {
  it("renders one Prometheus series per label set, named after the field", async () => {
    const snapshot = new MetricsSnapshot();
    for (const [node, residentBytes] of [
      ["n1", 10],
      ["n2", 20],
    ] as const) {
      snapshot.gauges("app_process", { node }, { residentBytes });
      snapshot.counters("app", { node }, { restarts: 2 });
    }
    const lines = (await snapshot.text()).split("\n").filter((line) => !line.startsWith("# HELP"));
    expect(lines.filter((line) => line !== "")).toEqual([
      "# TYPE app_process_resident_bytes gauge",
      'app_process_resident_bytes{node="n1"} 10',
      'app_process_resident_bytes{node="n2"} 20',
      "# TYPE app_restarts_total counter",
      'app_restarts_total{node="n1"} 2',
      'app_restarts_total{node="n2"} 2',
    ]);
  });

  it("adds up a counter and replaces a gauge, whatever the order of the labels", async () => {
    const snapshot = new MetricsSnapshot();
    for (const labels of [
      { a: "1", b: "2" },
      { b: 2, a: 1 },
    ]) {
      snapshot.counters("app", labels, { calls: 2 });
      snapshot.gauges("app", labels, { size: 2 });
    }
    expect((await snapshot.text()).match(/^app.*/gm)).toEqual([
      'app_calls_total{a="1",b="2"} 4',
      'app_size{a="1",b="2"} 2',
    ]);
  });

  it("rejects names and values that would make the whole scrape unreadable", () => {
    const snapshot = new MetricsSnapshot();
    expect(() => snapshot.gauges("my-app", {}, { up: 1 })).toThrow("my-app_up");
    expect(() => snapshot.gauges("app", { "a b": "" }, { up: 1 })).toThrow("a b");
    expect(() => snapshot.gauges("app", {}, { up: true })).toThrow("must be a number");
  });

  it("escapes label values", async () => {
    const snapshot = new MetricsSnapshot();
    snapshot.gauges("app", { node: 'n"1\n' }, { up: 1 });
    expect(await snapshot.text()).toContain('app_up{node="n\\"1\\n"} 1\n');
  });
});

it("request durations are counted in the released buckets", () => {
  const durations = new RequestDurations();
  for (const ms of [2, 150, 9_000]) durations.record("GET", "/a", 200, ms);
  const buckets = [...durations.text().matchAll(/le="(.+)"\} (\d+)/g)];
  expect(buckets.map(([, bound, count]) => `${bound}:${count}`).join(" ")).toBe(
    "0.001:0 0.002:1 0.005:1 0.01:1 0.02:1 0.05:1 0.1:1 0.2:2 0.5:2 1:2 2:2 5:2 +Inf:3",
  );
});
