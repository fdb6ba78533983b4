import { describe, expect, it } from "vitest";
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

  it("escapes label values", async () => {
    const snapshot = new MetricsSnapshot();
    snapshot.gauges("app", { node: 'n"1\n' }, { up: 1 });
    expect(await snapshot.text()).toContain('app_up{node="n\\"1\\n"} 1\n');
  });
});
