import { crc32c } from "@quorate/runtime/crc32c/internal";

/** The record of a block. A replica is listed only once it is durable. */
export interface Block {
  readonly length: number;
  /** Number of replicas that the block should have. */
  readonly wanted: number;
  readonly copies: readonly Replica[];
}

export interface Replica {
  readonly node: string;
  /** Random part of the file name. A replica that was dropped is never listed again. */
  readonly token: string;
  /** Its node found the file corrupt, missing or unreadable. Its intact chunks are still used. */
  readonly isDamaged?: true;
}

/** A storage node, as seen by a client or a peer. */
export interface Member {
  readonly name: string;
  readonly host: string;
  readonly zone: string;
  readonly isDraining: boolean;
  readonly isDead?: boolean;
  /** Whether the node cannot store replicas, for lack of space or for any other reason. */
  readonly isFull?: boolean;
}

/**
 * The next change to a block's replicas:
 *
 * - `copy`: each of `nodes` should create a replica.
 * - `trim`: once the replicas in `keep` are verified, all others are dropped.
 */
export type Plan =
  | { readonly kind: "fine" }
  | { readonly kind: "copy"; readonly nodes: readonly string[] }
  | { readonly kind: "trim"; readonly keep: readonly Replica[] };

/** Checks the shape of a block record from the store or the network. */
export function isBlock({ length, wanted, copies }: Block): boolean {
  return (
    Number.isSafeInteger(length) &&
    length > 0 &&
    wanted >= 1 &&
    copies.every(({ node, token }) => typeof node === "string" && typeof token === "string")
  );
}

/**
 * Orders nodes by preference for a block. Zones with the fewest replicas come first. Ties are broken
 * by rendezvous hashing, so all nodes compute the same order without communicating.
 */
export function ranked(
  block: string,
  candidates: readonly Member[],
  holders: readonly Member[] = [],
): Member[] {
  const inZone = new Map<string, number>();
  const count = ({ zone }: Member): number =>
    inZone.set(zone, (inZone.get(zone) ?? 0) + 1).get(zone)!;
  holders.forEach(count);
  // `turn` is the number of replicas that a node's zone would have with it. The second sort is
  // stable, so the scores decide among equal turns.
  return candidates
    .map((member) => ({ member, score: scoreOf(block, member.name) }))
    .toSorted((a, b) => b.score - a.score)
    .map(({ member }) => ({ member, turn: count(member) }))
    .toSorted((a, b) => a.turn - b.turn)
    .map(({ member }) => member);
}

/** The CRC is mixed because it is linear, and alone would produce only a few distinct orders. */
function scoreOf(block: string, node: string): number {
  const mixed = Math.imul(crc32c(Buffer.from(`${block} ${node}`)), 0x9e_37_79_b1);
  return Math.imul(mixed ^ (mixed >>> 15), 0x85_eb_ca_6b) >>> 0;
}

/** Returns the live nodes that have an intact replica, according to the record. */
export function holdersOf({ copies }: Block, members: readonly Member[]): Member[] {
  return members.filter(
    ({ name, isDead }) =>
      !isDead && copies.some(({ node, isDamaged }) => node === name && !isDamaged),
  );
}

/** Returns the number of replicas to maintain, limited by the nodes that are not draining. */
export function targetCount({ wanted }: Block, members: readonly Member[]): number {
  return Math.max(1, Math.min(wanted, members.filter(({ isDraining }) => !isDraining).length));
}

export function planFor(id: string, block: Block, members: readonly Member[]): Plan {
  const staying = members.filter(({ isDraining }) => !isDraining);
  const wanted = targetCount(block, members);
  const holders = holdersOf(block, staying);
  if (holders.length < wanted) {
    const free = staying.filter((each) => !each.isDead && !each.isFull && !holders.includes(each));
    const chosen = ranked(id, free, holders).slice(0, wanted - holders.length);
    return { kind: "copy", nodes: chosen.map(({ name }) => name) };
  }
  if (block.copies.length === wanted) return { kind: "fine" };
  const best = ranked(id, holders).slice(0, wanted);
  return {
    kind: "trim",
    keep: best.map(({ name }) => block.copies.find(({ node }) => node === name)!),
  };
}
