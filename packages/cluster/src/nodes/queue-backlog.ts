import { Exposition, MetricWriter } from "@quorate/runtime/metrics";

export const JOB_STATES = ["waiting", "running", "delayed", "retrying"] as const;

/** The unfinished jobs of one group of workers in one topic. */
export interface Backlog extends Readonly<Record<(typeof JOB_STATES)[number], number>> {
  readonly topic: string;
  readonly group: string;
  readonly oldestWaitingSeconds: number;
  /** Unresolved dead letters of the whole topic, so all its groups have the same number. */
  readonly deadLetters: number;
}

/**
 * Extracts the job counts from a queue node's `metrics()`. The queue counts in the background and
 * limits that load, so a large backlog cannot delay a report.
 *
 * @returns `undefined` unless the node is the leader and has finished a count.
 */
export function backlogOf(metrics: object): Backlog[] | undefined {
  const groups = new Map<string, Backlog>();
  const deadLetters = new Map<string, number>();
  let isCounted = false;
  const collector = new Exposition();
  collector.set = (name, _type, _help, { topic = "", group, state = "" }, value) => {
    const key = JSON.stringify([topic, group]);
    const add = (field: string): void =>
      void groups.set(key, { topic, group, ...groups.get(key), [field]: value } as Backlog);
    if (name === "quorate_queue_jobs") add(state);
    if (name === "quorate_queue_oldest_waiting_seconds") add("oldestWaitingSeconds");
    if (name === "quorate_queue_dead_letters") deadLetters.set(topic, Number(value));
    if (name === "quorate_queue_jobs_age_seconds") isCounted = true;
  };
  new MetricWriter(collector, {}).include(metrics);
  if (!isCounted) return undefined;
  return [...groups.values()].map((row) => ({
    ...row,
    deadLetters: deadLetters.get(row.topic) ?? 0,
  }));
}
