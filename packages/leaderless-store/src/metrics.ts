import { describeMetrics, type MetricTable } from "@quorate/runtime/metrics/internal";

/** The gauges of a node. A name that starts with `is` is 0 or 1. */
export type LeaderlessNodeMetrics = {
  readonly isAlive: number;
  readonly isCaughtUp: number;
  readonly keys: number;
  /** The number that `maxValues` limits. */
  readonly values: number;
  /** The number that `maxBytes` limits. */
  readonly bytes: number;
  /** The number of the node's problems, which `explain` of a listening node describes. */
  readonly problems: number;
};

/** The counters of a client, since it was created. */
export interface LeaderlessClientMetrics {
  /** Reads of a key, or of a page of keys. */
  readonly reads: number;
  /** Reads to which too few nodes responded. */
  readonly failedReads: number;
  readonly writes: number;
  readonly unknownWrites: number;
  readonly rejectedWrites: number;
}

type Probes = Pick<LeaderlessNodeMetrics, "isAlive" | "isCaughtUp" | "problems">;

const PREFIX = "quorate_leaderless";
/** The nodes of other packages use the same metric names, so that the same alerts apply. */
const PROBES: MetricTable<Probes> = {
  isAlive: ["gauge", "Whether the node is running."],
  isCaughtUp: ["gauge", "Whether the node has caught up."],
  problems: ["gauge", "Number of problems that the node reports."],
};
const CONTENTS: MetricTable<Omit<LeaderlessNodeMetrics, keyof Probes>> = {
  keys: ["gauge", "Keys that have a value on this node."],
  values: ["gauge", "Values on this node, which maxValues limits."],
  bytes: ["gauge", "Size of the data on this node, which maxBytes limits."],
};
const CLIENT: MetricTable<LeaderlessClientMetrics> = {
  reads: ["counter", "Reads of a key, or of a page of keys."],
  failedReads: ["counter", "Reads to which too few nodes responded."],
  writes: ["counter", "Writes and deletions, whatever their outcome."],
  unknownWrites: ["counter", "Writes that fewer nodes confirmed than requested."],
  rejectedWrites: ["counter", "Writes that no node has stored."],
};

/** @param parts The metrics of the node's own transport and client. */
export function nodeMetrics(
  metrics: LeaderlessNodeMetrics,
  parts: readonly object[],
): LeaderlessNodeMetrics {
  return describeMetrics(metrics, (writer) => {
    writer.table<Probes>("quorate_node", PROBES, metrics);
    writer.table<Omit<LeaderlessNodeMetrics, keyof Probes>>(PREFIX, CONTENTS, metrics);
    for (const part of parts) writer.include(part);
  });
}

export function clientMetrics(metrics: LeaderlessClientMetrics): LeaderlessClientMetrics {
  return describeMetrics({ ...metrics }, (writer, own) => writer.table(PREFIX, CLIENT, own));
}
