import type { Clock } from "../clock.ts";
import { emitWarning } from "../emit-warning.ts";
import { messageOf } from "../options/describe-value.ts";
import { is, type OptionRules, type Rule } from "../options/rules.ts";
import { RuntimeError, validate } from "../runtime-error.ts";
import { systemClock } from "../system-clock.ts";
import { withTimeout } from "../with-timeout.ts";
import { Exposition } from "./exposition.ts";
import { type MetricTable, MetricWriter } from "./metric-writer.ts";

/** A node, client, lock manager, worker or other long-lived object of a Quorate package. */
export interface MetricsSource {
  metrics(): object | Promise<object>;
}

/** Options for `renderMetrics`. */
export interface RenderMetricsOptions {
  /**
   * How long to wait for a source that must ask other processes. Keep it below the scrape timeout.
   *
   * @default 3_000
   */
  readonly timeoutMs?: number;
  /** @default systemClock */
  readonly clock?: Clock;
}

const SOURCES = is.object("an object such as { node, locks }");
const SOURCE: Rule = {
  expected: "an object with a metrics() method",
  // A request handler is a function with methods.
  accepts: (value) => typeof (value as MetricsSource | null)?.metrics === "function",
};
const RULES: OptionRules<RenderMetricsOptions> = {
  timeoutMs: is.number({ min: 1 }),
  clock: is.clock(),
};
const SOURCE_METRICS: MetricTable<{ up: boolean }> = {
  up: ["gauge", "Whether metrics() of this source returned in time."],
};

/** The sources whose last call failed, so that an outage is logged once and not on every scrape. */
const failing = new WeakSet<MetricsSource>();

/**
 * Returns the metrics of `sources` in the Prometheus text format, to be served with the content
 * type `text/plain; version=0.0.4`. Each key becomes the label `name`.
 *
 * A source that fails or times out is left out, and its `quorate_source_up` is 0.
 *
 * @throws {RuntimeError} `invalid-option`, as a rejection.
 */
export async function renderMetrics(
  sources: Readonly<Record<string, MetricsSource>>,
  options?: RenderMetricsOptions,
): Promise<string> {
  validate.argument("sources", sources, SOURCES);
  if (typeof sources["metrics"] === "function" || Array.isArray(sources)) {
    throw new RuntimeError("invalid-option", "name each source, as in renderMetrics({ node })");
  }
  const { timeoutMs = 3_000, clock = systemClock } = validate.options(
    "renderMetrics",
    options,
    RULES,
  );
  const named = Object.entries(sources);
  for (const [name, source] of named) validate.argument(name, source, SOURCE);
  const snapshots = await Promise.all(
    named.map(([name, source]) => snapshotOf(name, source, clock, timeoutMs)),
  );
  const exposition = new Exposition();
  for (const [at, [name]] of named.entries()) {
    const writer = new MetricWriter(exposition, { name });
    const snapshot = snapshots[at];
    writer.table("quorate_source", SOURCE_METRICS, { up: snapshot !== FAILED });
    if (snapshot === FAILED || writer.include(snapshot)) continue;
    const message = `${name}.metrics() must return the unchanged result of a Quorate object's metrics()`;
    throw new RuntimeError("invalid-option", message);
  }
  return exposition.text();
}

const FAILED = Symbol("failed");

async function snapshotOf(
  name: string,
  source: MetricsSource,
  clock: Clock,
  timeoutMs: number,
): Promise<object | typeof FAILED> {
  try {
    const read = async (): Promise<object> => source.metrics();
    const snapshot = await withTimeout(clock, timeoutMs, new AbortController(), read);
    failing.delete(source);
    return snapshot;
  } catch (error) {
    const message = `the metrics of ${name} are unavailable: ${messageOf(error)}`;
    if (!failing.has(source)) {
      emitWarning("QUORATE_METRICS_UNAVAILABLE", message, { source: name, err: error });
    }
    failing.add(source);
    return FAILED;
  }
}
