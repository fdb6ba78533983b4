import { crc32c } from "@quorate/runtime/crc32c";

/** A block as the store has it. A copy is named here once it is on its disk, and is removed from that only when it no longer is. */
export interface Block {
  readonly length: number;
  /** How many copies there shall be. */
  readonly wanted: number;
  readonly copies: readonly Copy[];
}

export interface Copy {
  readonly node: string;
  /** Drawn for each, and in its file's name: a copy that was given up never counts again. */
  readonly token: string;
  /** Its node has found it so, or not at all. What is sound of it can still be read. */
  readonly isDamaged?: true;
}

/** A storage node, as somebody sees it. */
export interface Member {
  readonly name: string;
  readonly host: string;
  readonly zone: string;
  readonly isDraining: boolean;
  readonly isDead?: boolean;
  /** Its disk has refused a block lately. */
  readonly isFull?: boolean;
}

/**
 * - `copy`: these nodes are to get one.
 * - `trim`: these are enough; once they are found sound, all others are given up.
 */
export type Plan =
  | { readonly kind: "fine" }
  | { readonly kind: "copy"; readonly nodes: readonly string[] }
  | { readonly kind: "trim"; readonly keep: readonly Copy[] };

/**
 * Nodes in the order in which a block goes to them: by rendezvous hashing, so that all come to the same without a
 * word, and the zones that have fewest of it first.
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
  return candidates
    .map((member) => ({ member, score: scoreOf(block, member.name) }))
    .toSorted((a, b) => b.score - a.score)
    .map(({ member }) => ({ member, turn: count(member) }))
    .toSorted((a, b) => a.turn - b.turn)
    .map(({ member }) => member);
}

/** A CRC alone is linear: nodes would stand in the same few orders. */
function scoreOf(block: string, node: string): number {
  const mixed = Math.imul(crc32c(Buffer.from(`${block} ${node}`)), 0x9e_37_79_b1);
  return Math.imul(mixed ^ (mixed >>> 15), 0x85_eb_ca_6b) >>> 0;
}

/** The nodes that live and have a sound copy. */
export function holdersOf({ copies }: Block, members: readonly Member[]): Member[] {
  return members.filter(
    ({ name, isDead }) =>
      !isDead && copies.some(({ node, isDamaged }) => node === name && !isDamaged),
  );
}

export function planFor(id: string, block: Block, members: readonly Member[]): Plan {
  const staying = members.filter(({ isDraining }) => !isDraining);
  const wanted = Math.max(1, Math.min(block.wanted, staying.length));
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
