import { mayVote } from "../../core/admission-rules.ts";
import type { Ballot } from "../../core/ballot.ts";
import type { Identity } from "../../core/identity.ts";

/** An acceptor, bound to one data directory. */
export interface Member {
  readonly node: string;
  /** The storage ID (see `Identity`), or 0 for an initial member. */
  readonly storageId: number;
  /** The epoch in which it became an acceptor, or 0 for an initial member. */
  readonly joined: number;
}

/**
 * The membership. Each configuration is decided by the previous one, as the value of `CONFIG_KEY`
 * in the register itself. Every message belongs to one epoch and is ignored in any other.
 */
export interface RegisterConfig {
  /** 0 for the initial configuration, and one higher for each later one. */
  readonly epoch: number;
  /** The current members. A majority of them must promise and accept. */
  readonly members: readonly Member[];
  /** The new members during a change. A majority of them must also promise and accept. */
  readonly next: readonly Member[] | undefined;
  /** The lowest garbage-collection fence that a member may have; see `ForgottenKeys`. */
  readonly forgotten: Ballot;
}

/** The key that stores the configuration. Users cannot use the empty key. */
export const CONFIG_KEY = "";

/** Returns the current and the new members, in the order of the bits of a `NodeSet`. */
export function nodesOf({ members, next = [] }: RegisterConfig): readonly string[] {
  return [...new Set([...members, ...next].map(({ node }) => node))];
}

/** Returns the member that `identity` votes as, or undefined if it has no vote. */
export function voterOf(
  { members, next = [] }: RegisterConfig,
  identity: Identity,
): Member | undefined {
  const member = [...members, ...next].find(({ node }) => node === identity.node);
  const hasSameData =
    member?.storageId === 0 ? mayVote(identity) : member?.storageId === identity.storageId;
  return hasSameData ? member : undefined;
}
