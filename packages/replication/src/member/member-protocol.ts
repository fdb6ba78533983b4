import { isAddress, isAddressList } from "../identity/member-address.ts";
import { parseObject } from "../parse-object.ts";

/** An empty request, whose response is a `ClusterView` as JSON. Also a message that carries one. */
export const VIEW_PROTOCOL = "member/view";
/** A `ChangeRequest` to the leader, whose response is a `ChangeResponse`. Both are JSON. */
export const CHANGE_PROTOCOL = "member/change";

/** Longest time that a leader works on one request. The sender retries after that. */
export const MAX_ATTEMPT_MS = 10_000;

/** One node's view of its cluster. It may be out of date. */
export interface ClusterView {
  readonly algorithm: string;
  /** Sorted. Nodes with different initial voters belong to different clusters. */
  readonly initialVoters: readonly string[];
  /**
   * The log's random identity, once known. It distinguishes clusters with the same initial voters.
   */
  readonly clusterId?: string | undefined;
  /** Identifies the node's data. It changes when the node is wiped. */
  readonly storageId?: number | undefined;
  readonly voters: readonly string[];
  readonly learners: readonly string[];
  readonly leader: string | undefined;
  readonly term: number;
  /** Whether the node is known to have no data, and no cluster that it is joining. */
  readonly isEmpty: boolean;
  /** Whether the node runs as an initial voter, and has never received a log entry. */
  readonly awaitsFirstLeader?: boolean | undefined;
  /** Members with data that an empty node has found outside its `peers`. */
  readonly waitsFor?: readonly string[] | undefined;
}

/** The actions that a node can request only for its own address. */
export const OWN_ACTIONS = ["prepare-join", "add-voter", "add-learner", "confirm-removed"] as const;

/**
 * Every action is idempotent.
 *
 * - `prepare-join`: checks that the address can be dialed, and removes a member that has the same
 *   address. The sender's directory is empty, so that member's data is lost.
 * - `confirm-removed`: succeeds if the address is not a member, and never removes one.
 * - `promote`: makes a learner a voter, and never adds a member.
 * - `lead`: makes the address the leader. `step-down`: makes any other voter the leader.
 */
const OPERATOR_ACTIONS = ["remove", "promote", "lead", "step-down"] as const;
const ACTIONS = [...OWN_ACTIONS, ...OPERATOR_ACTIONS];

export interface ChangeRequest {
  readonly action: (typeof OWN_ACTIONS | typeof OPERATOR_ACTIONS)[number];
  readonly address: string;
  /** If set, the leader of any other cluster rejects the request. */
  readonly clusterId: string | undefined;
  readonly force: boolean;
  readonly timeoutMs: number;
}

/**
 * - `done`: the change is committed at or before `index`.
 * - `retry`: the change was not made. `unknown`: it may have been made.
 * - `invalid`, `no-quorum`: the change was not made, and the sender should not retry.
 */
export type ChangeResponse =
  | { readonly kind: "done"; readonly index: number; readonly wasMember: boolean }
  | { readonly kind: (typeof FAILURES)[number]; readonly reason: string };

const FAILURES = ["retry", "unknown", "invalid", "no-quorum"] as const;

export function encodeJson(message: ClusterView | ChangeRequest | ChangeResponse): Uint8Array {
  return new TextEncoder().encode(JSON.stringify(message));
}

export function decodeView(bytes: Uint8Array): ClusterView {
  const view = parseObject(bytes) ?? {};
  const { algorithm, initialVoters, clusterId, voters, learners, leader, term } = view;
  const { storageId, isEmpty, awaitsFirstLeader, waitsFor } = view;
  if (
    typeof algorithm === "string" &&
    isAddressList(initialVoters) &&
    isClusterId(clusterId) &&
    isAddressList(voters) &&
    voters.length > 0 &&
    isAddressList(learners) &&
    (leader === undefined || isAddress(leader)) &&
    isCount(term)
  ) {
    return {
      algorithm,
      initialVoters,
      clusterId,
      voters,
      learners,
      leader,
      term,
      isEmpty: isEmpty === true,
      ...(isCount(storageId) && { storageId }),
      ...(awaitsFirstLeader === true && { awaitsFirstLeader }),
      ...(isAddressList(waitsFor) && { waitsFor }),
    };
  }
  throw new Error("the response is not a valid cluster view");
}

export function decodeChangeRequest(bytes: Uint8Array): ChangeRequest | undefined {
  const { action: name, address, clusterId, force, timeoutMs } = parseObject(bytes) ?? {};
  const action = ACTIONS.find((known) => known === name);
  if (!action || !isAddress(address) || !isClusterId(clusterId)) return undefined;
  if (typeof force !== "boolean" || !isCount(timeoutMs)) return undefined;
  return { action, address, clusterId, force, timeoutMs: Math.min(timeoutMs, MAX_ATTEMPT_MS) };
}

export function decodeChangeResponse(bytes: Uint8Array): ChangeResponse {
  const { kind, index, wasMember, reason } = parseObject(bytes) ?? {};
  if (kind === "done" && isCount(index) && typeof wasMember === "boolean") {
    return { kind, index, wasMember };
  }
  const failure = FAILURES.find((known) => known === kind);
  if (failure && typeof reason === "string") return { kind: failure, reason };
  throw new Error("the response to a membership change is not valid");
}

function isClusterId(value: unknown): value is string | undefined {
  return value === undefined || typeof value === "string";
}

function isCount(value: unknown): value is number {
  return Number.isSafeInteger(value) && (value as number) >= 0;
}

/** The voters and the learners. */
export function allMembers(view: Pick<ClusterView, "voters" | "learners">): string[] {
  return [...view.voters, ...view.learners];
}

export type ClusterKey = Pick<ClusterView, "algorithm" | "initialVoters" | "clusterId">;

/** Explains why `peer` belongs to another cluster, or returns undefined if it does not. */
export function describeMismatch(
  own: ClusterKey,
  peer: string,
  view: ClusterKey,
): string | undefined {
  if (view.algorithm !== own.algorithm) {
    return `${peer} runs ${view.algorithm}, but this node runs ${own.algorithm}`;
  }
  if (view.initialVoters.join() === own.initialVoters.join()) {
    if (!own.clusterId || !view.clusterId || own.clusterId === view.clusterId) return undefined;
    return `${peer} belongs to another cluster, because it or this node was wiped or recovered`;
  }
  return (
    `${peer} belongs to a cluster with the initial voters ${view.initialVoters.join(", ")}, ` +
    `but this node's initial voters are ${own.initialVoters.join(", ")}`
  );
}
