// These types are separate from `stream.ts`, so that the gateway's declarations do not need the
// optional `@quorate/stream`.

/**
 * The state of a pipeline's process. While it is not up, its results stall. It catches up later.
 */
export interface PipelineProcess extends PipelineProgress {
  /**
   * `silent` means that the process runs but has sent no report for 5 s, for example when paused.
   */
  readonly state: "up" | "silent" | "down";
  readonly pid?: number;
  readonly restarts: number;
  /** Why the process is not up, if known. */
  readonly reason?: string;
}

/** The progress that a pipeline's process reports once per second. */
export interface PipelineProgress {
  /** The latest checkpoint since the process started, and when it was seen (ISO 8601). */
  readonly checkpoint?: { readonly id: number; readonly at: string };
  /** Earlier events have been processed, except late ones (ISO 8601). Absent before any record. */
  readonly watermark?: string;
}
