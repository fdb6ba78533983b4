import type { ClusterHealth, HealthLimits } from "../nodes/cluster-health.ts";
import type { Alert, AlertRule } from "./core/alert-rules.ts";

const DEAD_LETTERS = "dead-letters";
const STALLED = "stalled";
/** A backlog that has shrunk in this time is not stalled, however old its jobs are. */
const PROGRESS_MS = 300_000;

/** Returns the alert rules for the queue's jobs: `dead-letters` and `stalled`. */
export function jobRules({
  deadLetters = 1,
  stalledSeconds = 300,
}: HealthLimits = {}): readonly AlertRule<ClusterHealth>[] {
  const delays = { forMs: 0, resolveAfterMs: 10_000 };
  return [
    {
      name: DEAD_LETTERS,
      ...delays,
      find: ({ backlog }) =>
        backlog &&
        new Map(
          backlog
            .filter((jobs) => jobs.deadLetters >= deadLetters)
            .map(({ topic, deadLetters: count }) => [
              topic,
              `${topic} has ${count} dead ${count === 1 ? "letter" : "letters"}`,
            ]),
        ),
    },
    {
      name: STALLED,
      ...delays,
      // Jobs that come due together can be old when a new leader or gateway first counts them.
      forMs: 30_000,
      find: ({ backlog }, ago) => {
        const before = ago(PROGRESS_MS).backlog;
        const stalled = backlog?.filter(({ topic, group, waiting, oldestWaitingSeconds }) => {
          const earlier = before?.find((jobs) => jobs.topic === topic && jobs.group === group);
          return oldestWaitingSeconds >= stalledSeconds && waiting >= (earlier?.waiting ?? 0);
        });
        return (
          stalled &&
          new Map(
            stalled.map(({ topic, group, oldestWaitingSeconds }) => [
              `${group} in ${topic}`,
              `a job of ${topic} has waited ${Math.round(oldestWaitingSeconds)} s for ${group}`,
            ]),
          )
        );
      },
    },
  ];
}

export function isAboutJobs({ rule }: Pick<Alert, "rule">): boolean {
  return rule === DEAD_LETTERS || rule === STALLED;
}
