import { integerBetween, type Random } from "@quorate/runtime";

/** The identity of a running node. Persisted at every start, before any ballot or vote. */
export interface Identity {
  readonly node: string;
  /**
   * The storage ID: a random number generated when the data directory is created, and stored with
   * the data. A different value means that the node's data was replaced.
   */
  readonly storageId: number;
  /** Starts at `storageId` and increases by one at every start, which keeps ballots unique. */
  readonly incarnation: number;
  /**
   * Whether the node may act as an acceptor. False if it lost its data, because it could then break
   * its earlier promises. Such a node can still propose and learn.
   */
  readonly votes: boolean;
  /** Only in a Synod or a register. If absent, the stage is `fixed` and no peers are known. */
  readonly admission?: AdmissionRecord | undefined;
}

/** The durable state of `admission-rules.ts`. */
export interface AdmissionRecord {
  /**
   * - `pending`: the node has never voted, and `votes` is only the claim of `bootstrap: true`.
   * - `admitted`: the node votes, unless a peer turns out to know another storage ID for it.
   * - `fixed`: `votes` is final. The node lost its data, or its data predates these records.
   */
  readonly stage: "pending" | "admitted" | "fixed";
  /** The first storage ID received from each of the other initial acceptors. */
  readonly peers: ReadonlyMap<string, number>;
  /** Absent until all acceptors have run together once; see `cluster-rules.ts`. */
  readonly clusterId?: number | undefined;
}

/** The largest storage ID. It leaves 2^52 safe integers for later incarnations. */
const LARGEST_STORAGE_ID = 2 ** 52;

/** Returns the identity for a restart, given the stored one. */
export function nextIncarnation(last: Identity): Identity {
  return { ...last, incarnation: last.incarnation + 1 };
}

/**
 * Creates the identity of a node that has no data. The node votes only if `isBootstrap` states that
 * it never had any. The storage ID is one of 2^52 values, so a wiped node does not reuse its
 * ballots.
 *
 * Pass a `random` that differs at every start. A `fork` with a fixed label repeats within a
 * process.
 */
export function newIdentity(node: string, isBootstrap: boolean, random: Random): Identity {
  const storageId = integerBetween(random, 1, LARGEST_STORAGE_ID);
  return { node, storageId, incarnation: storageId, votes: isBootstrap };
}

/** Returns the identity with which a Synod or register node starts, given the stored one if any. */
export function identityAtStart(
  last: Identity | undefined,
  { nodeId, bootstrap }: { readonly nodeId: string; readonly bootstrap?: boolean },
  random: Random,
): Identity {
  if (last?.admission?.stage === "pending" && bootstrap)
    return { ...nextIncarnation(last), votes: true };
  if (last) return nextIncarnation(last);
  const identity = newIdentity(nodeId, bootstrap === true, random);
  if (bootstrap === false) return identity;
  return { ...identity, admission: { stage: "pending", peers: new Map() } };
}
