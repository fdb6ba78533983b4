import { integerBetween, type Random } from "@quorate/runtime";

const ELECTION_TIMEOUT_MS = 100;
const HEARTBEAT_MS = 10;

/** A cluster of cores with the timing above, whose messages arrive within a step of `run`. */
export interface SuspectingCluster {
  readonly voters: readonly string[];
  readonly leaders: readonly string[];
  act(id: string, input: (core: { suspect(peer: string): void }) => unknown): unknown;
  /** From now on, delivers only the messages for which `delivers` returns true. */
  connect(delivers: (way: { readonly from: string; readonly to: string }) => boolean): void;
  run(ms: number): void;
}

/**
 * Checks a healthy cluster of at least three nodes against reports that its leader has exited. A
 * minority that reports it must not depose the leader. Once a majority does, the next leader must
 * come within an election timeout, or with read leases only after them.
 */
export function checkLeaderExit(
  cluster: SuspectingCluster,
  hasLeases: boolean,
  random: Random,
): void {
  const leader = cluster.leaders[0]!;
  const followers = cluster.voters.filter((id) => id !== leader);
  const minority = followers.splice(0, Math.floor((cluster.voters.length - 1) / 2));
  const cutOff = (nodes: readonly string[]): void =>
    cluster.connect(
      ({ from, to }) => !nodes.includes(from === leader ? to : to === leader ? from : ""),
    );
  const successors = (): string[] => cluster.leaders.filter((id) => id !== leader);

  cutOff(minority);
  for (const id of minority) cluster.act(id, (core) => core.suspect(leader));
  cluster.run(3 * ELECTION_TIMEOUT_MS);
  if (cluster.leaders.join() !== leader) {
    throw new Error(`${minority.join()} deposed ${leader}, although a majority hears it`);
  }

  // Wakes a quiescent leader, whose heartbeats renew the leases.
  cutOff(minority);
  cluster.run(HEARTBEAT_MS);
  cutOff([...minority, ...followers]);
  const gapMs = HEARTBEAT_MS * integerBetween(random, 0, 1);
  for (const id of followers) {
    cluster.act(id, (core) => core.suspect(leader));
    cluster.run(gapMs);
  }
  cluster.run(0.7 * ELECTION_TIMEOUT_MS - followers.length * gapMs);
  if (hasLeases && successors().length > 0) {
    throw new Error(`${successors().join()} was elected during the read lease of ${leader}`);
  }
  if (!hasLeases && successors().length === 0) {
    throw new Error(`no progress: ${leader} has exited, and its followers wait for their timeouts`);
  }
}
