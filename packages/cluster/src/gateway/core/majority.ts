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

/** Returns the votes of each log that a voter reports. A membership change moves one at a time. */
export function votesOfLogs(nodes: readonly NodeStatus[]): Votes[] {
  const replicas = nodes.flatMap(({ id, state, report }) => {
    if (state === "down" || !report) return [];
    return [...report.shards, ...(report.otherParts ?? [])].flatMap(({ name, log }) =>
      // A replica without a vote may be empty, and then knows only the initial voters.
      log?.voters && !("isVoter" in log && !log.isVoter) ? [{ id, name, log }] : [],
    );
  });
  return [...new Set(replicas.map(({ name }) => name))].map((name) => {
    const voting = replicas.filter((replica) => replica.name === name);
    const logs = voting.map(({ log }) => log);
    const { voters } = logs.toSorted((a, b) => b.term - a.term || b.lastIndex - a.lastIndex)[0]!;
    return {
      voters,
      missing: voters.filter((voter) => !voting.some(({ id }) => id === voter)),
      isLed: logs.some(({ leader }) => leader !== undefined),
    };
  });
}
