import { AcceptCount } from "../../core/accept-count.ts";
import type { Ballot } from "../../core/ballot.ts";
import type { Configuration, StorageIdentity } from "./configuration.ts";

/** A node's progress in a leader's ballot, such as a slot or a heartbeat round. */
export interface Reached {
  readonly node: string;
  /** Undefined if the node has not responded, in which case it does not count. */
  readonly storageIdentity: StorageIdentity | undefined;
  readonly value: number;
}

/**
 * Returns the largest value that a phase-2 quorum has reached, or -1 if no quorum has responded.
 * Nodes acknowledge slots in order, so one count covers all earlier slots.
 */
export function reachedByQuorum(
  configuration: Configuration,
  ballot: Ballot,
  reached: readonly Reached[],
): number {
  const count = new AcceptCount(configuration.quorums, ballot);
  for (const { node, storageIdentity, value } of reached.toSorted((a, b) => b.value - a.value)) {
    if (!storageIdentity || !configuration.admits(node, storageIdentity)) continue;
    count.add(node, ballot);
    if (count.isQuorum) return value;
  }
  return -1;
}
