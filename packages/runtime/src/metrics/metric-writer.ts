import type { Durations } from "./duration-histogram.ts";
import type { Exposition, Labels, MetricType } from "./exposition.ts";

type Value = number | boolean | Durations | undefined;

/**
 * The type and the help text of each field of `Metrics` that is a number, a boolean or `Durations`.
 */
export type MetricTable<Metrics> = {
  readonly [
    Field in keyof Required<Metrics> as Metrics[Field] extends Value ? Field : never
  ]: readonly [type: MetricType, help: string];
};

/** Shared by all copies and versions of this package, so `MetricWriter` must stay compatible. */
const DESCRIPTION = Symbol.for("quorate.metrics");

interface Described {
  readonly [DESCRIPTION]?: (writer: MetricWriter) => void;
}

/**
 * Attaches to the result of a `metrics()` method the function that writes it for Prometheus. The
 * property is not enumerable, so the result stays a plain snapshot, and a copy of it has none.
 */
export function describeMetrics<Metrics extends object>(
  metrics: Metrics,
  write: (writer: MetricWriter, metrics: Metrics) => void,
): Metrics {
  const value = (writer: MetricWriter): void => write(writer, metrics);
  return Object.defineProperty(metrics, DESCRIPTION, { value });
}

/** Names the fields of snapshots by the conventions of Prometheus. */
export class MetricWriter {
  readonly #exposition: Exposition;
  readonly #labels: Labels;

  constructor(exposition: Exposition, labels: Labels) {
    this.#exposition = exposition;
    this.#labels = labels;
  }

  /**
   * Writes the defined fields that `table` lists. With the prefix `quorate_lock`, the counter
   * `waitMs` becomes `quorate_lock_wait_seconds_total`. The name of a histogram ends in `_seconds`.
   * A series that is written again gets the later value.
   */
  table<Metrics extends object>(
    prefix: string,
    table: MetricTable<Metrics>,
    metrics: Metrics,
    labels?: Labels,
  ): void {
    const allLabels = { ...this.#labels, ...labels };
    const rows = Object.entries(table as Record<string, readonly [MetricType, string]>);
    for (const [field, [type, help]] of rows) {
      const given = (metrics as Record<string, Value>)[field];
      if (given === undefined) continue;
      const isMs = field.endsWith("Ms");
      const words = (isMs ? field.slice(0, -2) : field).replaceAll(/[A-Z]/g, "_$&").toLowerCase();
      const unit = isMs || type === "histogram" ? "_seconds" : "";
      const name = `${prefix}_${words}${unit}${type === "counter" ? "_total" : ""}`;
      const value = typeof given === "object" ? given : Number(given) / (isMs ? 1_000 : 1);
      this.#exposition.set(name, type, help, allLabels, value);
    }
  }

  /** Writes a snapshot that `describeMetrics` returned. Returns false for any other value. */
  include(metrics: unknown, labels?: Labels): boolean {
    const write = (metrics as Described | null | undefined)?.[DESCRIPTION];
    write?.(new MetricWriter(this.#exposition, { ...this.#labels, ...labels }));
    return write !== undefined;
  }
}
