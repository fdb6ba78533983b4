import { integerBetween, type Random } from "@quorate/runtime";
import { recoverableDirectory, ReplicationError } from "../replication-error.ts";

/**
 * More elections than a cluster ever holds. An entry's term has 48 bits, which allows 2^22 eras.
 */
const TERMS_PER_ERA = 2 ** 26;
/** Allows at least 128 recoveries. */
const MAX_ERAS_SKIPPED = 2 ** 15;

/**
 * Returns the first term of the era that contains `term` (in Paxos, a round). A cluster starts in
 * era 0, and each recovery from a lost majority moves it to a later era. A message's term therefore
 * shows whether its sender's data predates the last recovery.
 */
export function eraOf(term: number): number {
  return term - (term % TERMS_PER_ERA);
}

/** Whether `term` is in a later era than `than`. */
export function isOfLaterEra(term: number, than: number): boolean {
  return term > than && eraOf(term) > eraOf(than);
}

/**
 * Returns the first term of a new era. The era is random, so two survivors that were recovered
 * separately do not mistake each other for members of one cluster.
 */
export function nextEra(term: number, random: Random): number {
  return eraOf(term) + integerBetween(random, 1, MAX_ERAS_SKIPPED) * TERMS_PER_ERA;
}

/** Creates the error that stops a node whose data is from an earlier era. */
export function outlived(nodeId: string, witness: string): ReplicationError {
  return recoverableDirectory(
    `${nodeId} has data from before the cluster was recovered without it, according to ${witness}. ` +
      "To rejoin, start it with an empty directory and add it to the cluster",
  );
}

/**
 * The error of a survivor whose durable state has entries that had not reached its log. It would
 * skip the new entries at those indexes.
 */
export function aheadOfRecovery(nodeId: string, index: number): ReplicationError {
  return new ReplicationError(
    "wrong-directory",
    `the state of ${nodeId} includes entries up to index ${index}, but its log was recovered ` +
      "without the last of them. Recover another survivor instead, or restore a backup",
  );
}
