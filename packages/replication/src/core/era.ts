import { integerBetween, type Random } from "@quorate/runtime";
import { ReplicationError } from "../replication-error.ts";

/** More elections than a cluster ever holds. An entry has 48 bits for its term: so there are 2^22 eras. */
const TERMS_OF_AN_ERA = 2 ** 26;
/** Leaves room for at least 128 recoveries. */
const MOST_ERAS_AHEAD = 2 ** 15;

/**
 * The first term of the era that `term` is in. A cluster begins in the era of term 0 (a term of Paxos is a
 * round), and the recovery of a lost majority begins a later one: so each message says by its term whether its
 * sender belongs to the cluster as it is now.
 *
 * @internal
 */
export function eraOf(term: number): number {
  return term - (term % TERMS_OF_AN_ERA);
}

/** @internal */
export function isOfLaterEra(term: number, than: number): boolean {
  return term > than && eraOf(term) > eraOf(than);
}

/**
 * The first term of a new era. Drawn, so that two survivors which were both recovered do not take each other
 * for members of one cluster.
 *
 * @internal
 */
export function nextEra(term: number, random: Random): number {
  return eraOf(term) + integerBetween(random, 1, MOST_ERAS_AHEAD) * TERMS_OF_AN_ERA;
}

/**
 * Why a node must not take part whose data is of an earlier era, and what to do.
 *
 * @internal
 */
export function outlived(nodeId: string, witness: string): ReplicationError {
  return new ReplicationError(
    "wrong-directory",
    `${nodeId} has data from before the cluster was recovered without it, as ${witness} knows. ` +
      "To join, it must start with an empty directory and be added",
  );
}
