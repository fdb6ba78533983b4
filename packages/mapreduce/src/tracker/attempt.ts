/** The phase that a task belongs to. */
export type TaskKind = "map" | "reduce";

/** Identifies one attempt of a task. IDs are never reused within a job, even after a restart. */
export interface AttemptId {
  readonly kind: TaskKind;
  /** The index of the split or partition, from 0. */
  readonly task: number;
  /** The attempt's number within its task, from 0. */
  readonly attempt: number;
}

/** Formats an attempt ID as `map-3-0`, for directory names and map keys. */
export function attemptName({ kind, task, attempt }: AttemptId): string {
  return `${kind}-${task}-${attempt}`;
}
