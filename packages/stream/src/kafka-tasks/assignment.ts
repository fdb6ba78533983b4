/** The partitions of each group member, by member ID. */
export type Assignment = ReadonlyMap<string, readonly number[]>;

/**
 * Assigns partitions evenly, so that few move when the membership changes. Each partition goes to
 * the member with the highest hash that still has capacity: rendezvous hashing (Thaler and
 * Ravishankar 1998) with bounded loads. The result does not depend on earlier assignments.
 */
export function assignPartitions(members: readonly string[], partitions: number): Assignment {
  const least = Math.floor(partitions / members.length);
  /** Number of members that may still get one partition more than `least`. */
  let extras = partitions % members.length;
  const assignment = new Map(members.map((member): [string, number[]] => [member, []]));
  for (let partition = 0; partition < partitions; partition++) {
    let best: string | undefined;
    let highest = -1;
    for (const [member, owned] of assignment) {
      const score = hashOf(`${member}/${partition}`);
      if (owned.length > least || (owned.length === least && extras === 0)) continue;
      if (score < highest) continue;
      if (score === highest && member > (best ?? "")) continue;
      best = member;
      highest = score;
    }
    const share = assignment.get(best as string) as number[];
    if (share.push(partition) > least) extras--;
  }
  return assignment;
}

/** 32-bit FNV-1a with MurmurHash3's finalizer, so that similar strings differ in all bits. */
function hashOf(text: string): number {
  let hash = 0x811c9dc5;
  for (let at = 0; at < text.length; at++) hash = Math.imul(hash ^ text.charCodeAt(at), 0x01000193);
  hash = Math.imul(hash ^ (hash >>> 16), 0x85ebca6b);
  hash = Math.imul(hash ^ (hash >>> 13), 0xc2b2ae35);
  return (hash ^ (hash >>> 16)) >>> 0;
}
