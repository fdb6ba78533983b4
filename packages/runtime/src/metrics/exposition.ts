import type { Durations } from "./duration-histogram.ts";

export type Labels = Readonly<Record<string, string>>;

export type MetricType = "counter" | "gauge" | "histogram";

interface Family {
  readonly head: string;
  /** The lines of each series, by its labels. */
  readonly series: Map<string, string>;
}

/** Collects series, and writes them in the Prometheus text format, grouped by name. */
export class Exposition {
  readonly #families = new Map<string, Family>();

  /** Sets one series. The first call for a `name` determines its type and help text. */
  set(
    name: string,
    type: MetricType,
    help: string,
    labels: Labels,
    value: number | Durations,
  ): void {
    const family = this.#families.getOrInsertComputed(name, () => ({
      head: `# HELP ${name} ${escaped(help)}\n# TYPE ${name} ${type}\n`,
      series: new Map(),
    }));
    const lines =
      typeof value === "number" ? line(name, labels, value) : histogramLines(name, labels, value);
    family.series.set(labelText(labels), lines);
  }

  text(): string {
    const families = Array.from(this.#families.values());
    return families.map(({ head, series }) => head + [...series.values()].join("")).join("");
  }
}

function histogramLines(
  name: string,
  labels: Labels,
  { count, sumMs, buckets }: Durations,
): string {
  const bucket = (le: string, value: number): string =>
    line(`${name}_bucket`, { ...labels, le }, value);
  return [
    ...buckets.map((each) => bucket(String(each.upToMs / 1_000), each.count)),
    bucket("+Inf", count),
    line(`${name}_sum`, labels, sumMs / 1_000),
    line(`${name}_count`, labels, count),
  ].join("");
}

function line(name: string, labels: Labels, value: number): string {
  const number = value === Infinity ? "+Inf" : value === -Infinity ? "-Inf" : String(value);
  return `${name}${labelText(labels)} ${number}\n`;
}

function labelText(labels: Labels): string {
  const pairs = Object.entries(labels).map(
    ([name, value]) => `${name}="${escaped(value).replaceAll('"', '\\"')}"`,
  );
  return pairs.length === 0 ? "" : `{${pairs.join(",")}}`;
}

function escaped(text: string): string {
  return text.replaceAll("\\", "\\\\").replaceAll("\n", "\\n");
}
