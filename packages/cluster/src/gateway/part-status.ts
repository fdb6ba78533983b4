import { leaderOf, type NodeStatus } from "../nodes/node-status.ts";
import type { Backlog } from "../nodes/queue-backlog.ts";

/** The coordination store, the queue, the files or a leaderless store, as the nodes report it. */
export interface PartStatus {
  readonly name: string;
  /** The nodes that are up and report the part. */
  readonly nodes: readonly string[];
  readonly leader?: string | undefined;
  /** Whether the part needs a leader, and is known to have none. */
  readonly isLeaderMissing: boolean;
  /** The queue's jobs, with dead letters and long backlogs first. Absent until they are counted. */
  readonly backlog?: readonly Backlog[] | undefined;
}

/** Combines the nodes' reports into the status of each part that is not a shard. */
export function partsOf(nodes: readonly NodeStatus[]): PartStatus[] {
  const all = nodes.flatMap(({ id, report }) =>
    (report?.otherParts ?? []).map((part) => ({ id, ...part })),
  );
  return [...new Set(all.map(({ name }) => name))].map((name) => {
    const replicas = all.filter((part) => part.name === name);
    const logs = replicas.flatMap(({ log }) => log ?? []);
    const leader = leaderOf(logs);
    const { backlog } = replicas.find(({ id }) => id === leader) ?? {};
    return {
      name,
      nodes: replicas.map(({ id }) => id),
      leader,
      isLeaderMissing: logs.length > 0 && leader === undefined,
      backlog: backlog?.toSorted((a, b) => b.deadLetters - a.deadLetters || b.waiting - a.waiting),
    };
  });
}

/** Returns the parts that need a leader and have none. */
export function partsWithoutLeader(nodes: readonly NodeStatus[]): PartStatus[] {
  return partsOf(nodes).filter(({ isLeaderMissing }) => isLeaderMissing);
}
