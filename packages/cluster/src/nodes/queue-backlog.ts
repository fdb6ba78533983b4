import { censusOf } from "@quorate/message-queue/internal";

export const JOB_STATES = ["waiting", "running", "delayed", "retrying"] as const;

/** The unfinished jobs of one group of workers in one topic. */
export interface Backlog extends Readonly<Record<(typeof JOB_STATES)[number], number>> {
  readonly topic: string;
  readonly group: string;
  readonly oldestWaitingSeconds: number;
  /** Unresolved dead letters of the whole topic, so all its groups have the same number. */
  readonly deadLetters: number;
  /** The topics that hold these letters. Absent if there is none. */
  readonly deadLetterTopics?: readonly string[] | undefined;
}

/**
 * Extracts the job counts from a queue node's `metrics()`. The queue counts in the background and
 * limits that load, so a large backlog cannot delay a report.
 *
 * @returns `undefined` unless the node is the leader and has finished a count.
 */
export function backlogOf(metrics: object): Backlog[] | undefined {
  const census = censusOf(metrics);
  return census?.groups.map(([scope, { oldestWaitingMs, ...counts }]) => ({
    ...scope,
    ...counts,
    oldestWaitingSeconds: oldestWaitingMs / 1_000,
    deadLetters: census.deadLetters.get(scope.topic)?.count ?? 0,
    deadLetterTopics: census.deadLetters.get(scope.topic)?.topics,
  }));
}
