import type { NodeStatus } from "../../nodes/node-status.ts";

/** The votes of one replicated log, as the nodes that respond report them. */
export interface Votes {
  readonly voters: readonly string[];
  /** The voters that are down, or have lost their vote with their data. */
  readonly missing: readonly string[];
  /**
   * Whether a voter knows a leader. A leader without a majority steps down, so this shows that the
   * log has one, even if the gateway cannot reach it or the voters are being changed.
   */
  readonly isLed: boolean;
}

/** Returns the number of further voters that may fail. It is negative without a majority. */
export function spareVotes({ voters, missing }: Votes): number {
  return voters.length - missing.length - majorityOf(voters);
}

export function majorityOf(voters: readonly string[]): number {
  return Math.floor(voters.length / 2) + 1;
}

/**
 * Returns the votes of each log that a voter reports. The logs can have different voters, because a
 * membership change updates one log at a time.
 */
export function votesOfLogs(nodes: readonly NodeStatus[]): Votes[] {
  const up = nodes.filter(({ state }) => state === "up");
  const replicas = up.flatMap(({ id, report }) =>
    [...(report?.shards ?? []), ...(report?.otherParts ?? [])].flatMap(({ name, log }) =>
      log?.voters ? [{ id, name, log, hasVote: !("isVoter" in log) || Boolean(log.isVoter) }] : [],
    ),
  );
  // A replica without a vote may be empty, and then knows only the initial voters.
  const voting = replicas.filter(({ hasVote }) => hasVote);
  return [...new Set(voting.map(({ name }) => name))].map((name) => {
    const logs = voting.filter((replica) => replica.name === name).map(({ log }) => log);
    // Replicas may disagree during a change, so use the one with the latest term and longest log.
    const { voters } = logs.toSorted((a, b) => b.term - a.term || b.lastIndex - a.lastIndex)[0]!;
    // A node that is up and does not report the log is still opening it, as after adding a store.
    const isMissing = (voter: string): boolean =>
      !up.some(({ id }) => id === voter) ||
      replicas.some((each) => each.id === voter && each.name === name && !each.hasVote);
    return {
      voters,
      missing: voters.filter(isMissing),
      isLed: logs.some(({ leader }) => leader !== undefined),
    };
  });
}
