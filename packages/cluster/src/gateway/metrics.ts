import { Exposition } from "@quorate/runtime/metrics/internal";
import { ClusterError } from "../cluster-error.ts";
import type { NodeStatus } from "../nodes/node-status.ts";
import type { PartReport, ShardReport } from "../nodes/node-report.ts";
import { JOB_STATES } from "../nodes/queue-backlog.ts";
import type { BackgroundStatus } from "./core/availability.ts";
import type { ServiceStatus } from "./service-balancer.ts";

/** Every series of a metric must use the same label names. */
type Labels = Readonly<Record<string, string>>;
type Numbers = Readonly<Record<string, number>>;

const METRIC_NAME = /^[a-z_:][\w:]*$/i;
const LABEL_NAME = /^[a-z_]\w*$/i;

/**
 * Converts plain numbers, such as the `metrics()` of Quorate's packages, to Prometheus metrics.
 * Create one per scrape, so that removed nodes leave no stale series.
 *
 * The field `residentBytes` with the prefix `quorate_process` becomes
 * `quorate_process_resident_bytes`.
 */
export class MetricsSnapshot {
  readonly #exposition = new Exposition();
  /** By name and labels, whatever their order. */
  readonly #series = new Map<string, { readonly labels: Labels; value: number }>();

  /** Adds a gauge for each field of `values`. */
  gauges(prefix: string, labels: Labels, values: Numbers): void {
    for (const [field, value] of Object.entries(values)) {
      const name = `${prefix}_${snakeCase(field)}`;
      this.#set(name, "gauge", `${field}, current value`, labels, value);
    }
  }

  /** Adds each field of `values` to a counter. The names end in `_total`. */
  counters(prefix: string, labels: Labels, values: Numbers): void {
    for (const [field, value] of Object.entries(values)) {
      const name = `${prefix}_${snakeCase(field)}_total`;
      this.#set(name, "counter", `${field}, total since the process started`, labels, value);
    }
  }

  /**
   * Adds the metrics of a node and its replicas. A node that is down has only `up` and `restarts`.
   */
  node({ id, state, restarts, report }: NodeStatus): void {
    const labels = { node: id };
    this.gauges("quorate", labels, { up: state === "up" ? 1 : 0 });
    this.counters("quorate", labels, { restarts });
    if (!report) return;
    for (const shard of report.shards) this.#shard(id, shard);
    for (const part of report.otherParts) this.#part(id, part);
    const { transport, process } = report.metrics;
    this.counters("quorate_transport", labels, { ...transport });
    const { residentBytes, cpuSeconds } = process;
    this.gauges("quorate_process", labels, { residentBytes });
    this.counters("quorate_process", labels, { cpuSeconds });
  }

  #shard(node: string, { name: shard, log, state, metrics, size }: ShardReport): void {
    const labels = { node, shard };
    const { term, commitIndex, appliedIndex, firstIndex, lastIndex } = log;
    const { waitingProposals, waitingReads, ...counts } = metrics;
    const isLeader = log.role === "leader" ? 1 : 0;
    this.gauges("quorate_log", labels, { isLeader, term, commitIndex, appliedIndex });
    const waiting = { waitingProposals, waitingReads };
    this.gauges("quorate_log", labels, { firstIndex, lastIndex, ...waiting });
    this.counters("quorate_log", labels, counts);
    const { keys, revision, hash: _, appliedIndex: __, ...own } = state;
    this.gauges("quorate_kv", labels, { keys, revision });
    if (size) this.gauges("quorate_kv", labels, { ...size, isFull: Number(size.isFull) });
    this.gauges("quorate", labels, own);
  }

  #part(node: string, { name: part, log, backlog = [] }: PartReport): void {
    if (!log) return;
    const isLeader = Number(log.role === "leader");
    this.gauges("quorate_part", { node, part }, { isLeader, term: log.term });
    for (const row of backlog) {
      const { topic, group, deadLetters, oldestWaitingSeconds } = row;
      for (const state of JOB_STATES)
        this.gauges("quorate_queue", { topic, group, state }, { jobs: row[state] });
      this.gauges("quorate_queue", { topic, group }, { oldestWaitingSeconds });
      this.gauges("quorate_queue", { topic }, { deadLetters });
    }
  }

  /** Adds the metrics of one service instance. */
  service({ id, state, latency, ...status }: ServiceStatus): void {
    const labels = { service: id };
    const { restarts, requestedRestarts = 0, picks, failures, retries, ejections } = status;
    this.gauges("quorate_service", labels, { healthy: state === "healthy" ? 1 : 0 });
    this.counters("quorate_service", labels, { restarts, requestedRestarts });
    this.counters("quorate_service", labels, { picks, failures, retries, ejections });
    const { queueMs, processingMs, transmissionMs, meanMs, p99Ms } = latency;
    this.gauges("quorate_service_mean", labels, {
      queueSeconds: queueMs / 1_000,
      processingSeconds: processingMs / 1_000,
      transmissionSeconds: transmissionMs / 1_000,
      latencySeconds: meanMs / 1_000,
    });
    this.gauges("quorate_service_p99", labels, { latencySeconds: p99Ms / 1_000 });
  }

  /** Adds the metrics of one background process. @internal */
  backgroundProcess({ id, state, restarts, requestedRestarts = 0 }: BackgroundStatus): void {
    this.gauges("quorate_background", { process: id }, { up: state === "up" ? 1 : 0 });
    this.counters("quorate_background", { process: id }, { restarts, requestedRestarts });
  }

  /** Returns all metrics in the Prometheus text format. */
  text(): Promise<string> {
    return Promise.resolve(this.#exposition.text());
  }

  #set(name: string, type: "counter" | "gauge", help: string, labels: Labels, value: number): void {
    // Prometheus would reject the whole scrape.
    const names = Object.keys(labels);
    if (!METRIC_NAME.test(name) || !names.every((label) => LABEL_NAME.test(label))) {
      const message = `the names in ${name}{${names.join()}} may have only letters, digits and underscores`;
      throw new ClusterError("invalid-option", message);
    }
    if (typeof value !== "number") {
      throw new ClusterError("invalid-option", `the value of ${name} must be a number`);
    }
    // JavaScript programs also pass numbers as label values.
    const pairs = Object.entries<unknown>(labels).map(
      ([label, text]) => [label, String(text)] as const,
    );
    const key = JSON.stringify([name, pairs.toSorted(([a], [b]) => (a < b ? -1 : 1))]);
    const series = this.#series.getOrInsert(key, { labels: Object.fromEntries(pairs), value: 0 });
    series.value = type === "counter" ? series.value + value : value;
    this.#exposition.set(name, type, help, series.labels, series.value);
  }
}

function snakeCase(name: string): string {
  return name.replaceAll(/[A-Z]/g, (letter) => `_${letter.toLowerCase()}`);
}
