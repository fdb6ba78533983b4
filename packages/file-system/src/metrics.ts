import { describeMetrics, type MetricTable } from "@quorate/runtime/metrics/internal";

/** The counters of a client, since it was created. */
export interface FileSystemMetrics {
  /** Requests to storage nodes. */
  readonly nodeRequests: number;
  readonly failedNodeRequests: number;
  /** Reads for which a replica had no intact data. */
  readonly corruptReads: number;
}

/** The gauges of a storage node. */
export interface StorageMetrics {
  /** 1 while the node cannot store replicas. */
  readonly isFull: number;
  /** Replicas that the metadata lists on this node, and that still have to be re-created. */
  readonly lackingReplicas: number;
  /** Blocks on this node that the metadata does not list. */
  readonly orphans: number;
  /** Blocks that wait for a check or a repair on this node. */
  readonly queuedBlocks: number;
}

const PREFIX = "quorate_files";
const CLIENT: MetricTable<FileSystemMetrics> = {
  nodeRequests: ["counter", "Requests of this client to storage nodes."],
  failedNodeRequests: ["counter", "Requests to storage nodes that failed or timed out."],
  corruptReads: ["counter", "Reads for which a replica had no intact data."],
};
const STORAGE: MetricTable<StorageMetrics> = {
  isFull: ["gauge", "Whether this node cannot store replicas."],
  lackingReplicas: ["gauge", "Replicas that this node still has to re-create."],
  orphans: ["gauge", "Blocks on this node that the metadata does not list."],
  queuedBlocks: ["gauge", "Blocks that wait for a check or a repair on this node."],
};

export function clientMetrics(metrics: FileSystemMetrics): FileSystemMetrics {
  return describeMetrics({ ...metrics }, (writer, own) => writer.table(PREFIX, CLIENT, own));
}

export function storageMetrics(metrics: StorageMetrics): StorageMetrics {
  return describeMetrics(metrics, (writer) => writer.table(PREFIX, STORAGE, metrics));
}
