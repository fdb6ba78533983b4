import type { AttemptId } from "../tracker/index.ts";

/** The location of a map task's output. */
export interface MapSource {
  readonly attempt: AttemptId;
  readonly worker: string;
}
