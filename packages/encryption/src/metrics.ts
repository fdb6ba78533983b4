import { describeMetrics, type MetricTable } from "@quorate/runtime/metrics/internal";

/** The gauges of an `EncryptedFileSystem`. */
export interface EncryptionMetrics {
  readonly openFiles: number;
  /** Files whose last rotation failed, and which may still need an old key. */
  readonly failedRotations: number;
}

const METRICS: MetricTable<EncryptionMetrics> = {
  openFiles: ["gauge", "Files that are open."],
  failedRotations: ["gauge", "Files whose last key rotation failed."],
};

export function encryptionMetrics(metrics: EncryptionMetrics): EncryptionMetrics {
  return describeMetrics(metrics, (writer) => writer.table("quorate_encryption", METRICS, metrics));
}
