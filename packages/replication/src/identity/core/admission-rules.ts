/**
 * The decisions that keep a node that has lost its data from voting, because it could break
 * promises that it no longer remembers. Each data directory has a random storage ID. A node sends
 * its ID to the other voters, each of them responds according to `acceptPeer`, and the node passes
 * the responses to `decideAdmission`.
 */

/** Recorded for a node that may return with any data, or none. */
export const NO_STORAGE_ID = 0;

/** A voter's record of another node. */
export interface PeerIdentity {
  readonly storageId: number;
  /**
   * Index of the configuration that the node joined under, or 0 for an initial voter. It orders the
   * disks that have used one name: a replacement joined at a higher index than its predecessor.
   */
  readonly joinIndex: number;
}

/** A node's statement about its own data. */
export interface Claim extends PeerIdentity {
  /** The term in the data when the node started, or 0 if it was blank. */
  readonly term: number;
  /** Whether the node's verdict is `confirmed`. */
  readonly isConfirmed: boolean;
}

/**
 * Returns the identity to record for a peer, or undefined if the peer must have lost its data.
 *
 * @param configuration The receiver's latest configuration.
 */
export function acceptPeer(
  known: PeerIdentity,
  { storageId, joinIndex, term, isConfirmed }: Claim,
  configuration: { readonly index: number; readonly hasPeer: boolean },
): PeerIdentity | undefined {
  if (known.storageId === storageId) {
    return { storageId, joinIndex: Math.max(joinIndex, known.joinIndex) };
  }
  const isUnknown = known.storageId === NO_STORAGE_ID;
  // The promises of a node that was removed no longer count, so it may return with new data.
  const isRemoved = !configuration.hasPeer;
  // The receiver missed the removal, and the replacement has since received data and restarted.
  const isSuccessor = term > 0 && joinIndex > known.joinIndex;
  const isReplaceable = isUnknown || isConfirmed || isRemoved || isSuccessor;
  if (!isReplaceable) return undefined;
  // A blank peer learns its join index only from the response.
  const reported = isRemoved && term === 0 ? configuration.index : 0;
  return { storageId, joinIndex: Math.max(joinIndex, reported) };
}

/** A voter knows another storage ID, or it accepts this one and has no data itself, or has data. */
export type VoterResponse = "knows-other" | "blank" | "has-data";

export interface Evidence {
  /** The other voters. */
  readonly others: readonly string[];
  /** The latest response of each voter since this node started. */
  readonly responses: ReadonlyMap<string, VoterResponse>;
  /** Whether the node is known to have its data, or never to have had any. */
  readonly isTrusted: boolean;
  /**
   * Whether a blank majority counts as a new cluster. That needs other evidence, because the node
   * may have been wiped while the voters that know it are down.
   */
  readonly trustsBlankMajority: boolean;
}

export type Verdict =
  /** The node waits for more responses. */
  | "undecided"
  /** The node participates, unless a voter turns out to know another storage ID. */
  | "admitted"
  /** The node participates, and overrules voters that know another ID. Final. */
  | "confirmed"
  /** The node waits, because voters that know another ID may only have missed its removal. */
  | "disputed"
  /** Too many voters know another ID to be overruled. The node stops. */
  | "data-lost";

/** Decides whether a node may participate. */
export function decideAdmission(
  previous: Verdict,
  { others, responses, isTrusted, trustsBlankMajority }: Evidence,
): Verdict {
  const size = others.length + 1;
  const majority = Math.floor(size / 2) + 1;
  const given = [...responses.values()];
  const withData = given.filter((response) => response === "has-data").length;
  const witnesses = given.filter((response) => response === "knows-other").length;
  // Every majority that the node could have voted in includes one of these voters, which would have
  // recorded its earlier storage ID.
  if (previous === "confirmed" || withData > size - majority) return "confirmed";
  // With `majority - 1` witnesses, too few voters remain for the confirmation above.
  if (witnesses > 0) return witnesses < majority - 1 ? "disputed" : "data-lost";
  const isNewCluster = trustsBlankMajority && withData === 0 && responses.size >= majority - 1;
  // This is a usual first start. If its election was interrupted, the candidate may have data.
  const isAcceptedByAll = others.every((other) => responses.has(other));
  const isAdmitted = previous === "admitted" || isTrusted || isNewCluster || isAcceptedByAll;
  return isAdmitted ? "admitted" : "undecided";
}

/**
 * Whether a node that is about to be added may respond to the leader. If it reuses the name of a
 * removed node, the voters accept its ID only while it is not a voter. The addition must therefore
 * wait until a majority of them has recorded the ID.
 *
 * @param voters As one node reported them. A node that already counts this one as a voter reports
 * none.
 */
export function mayJoin(voters: readonly string[], responses: Evidence["responses"]): boolean {
  const recorded = voters.filter((voter) => responses.get(voter) === "has-data");
  return voters.length === 0 || recorded.length > voters.length / 2;
}
