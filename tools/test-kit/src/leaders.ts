import type { SimulatedNode } from "@quorate/simulation";
import type { ReplicationStatus } from "@quorate/replication";

/** The part of a simulated program that `currentLeader` reads. */
interface ReplicatedProgram {
  readonly log: { status(): ReplicationStatus };
}

/** Returns the leader with the highest term. Any other node that claims to be leader is stale. */
export function currentLeader(
  running: readonly SimulatedNode<ReplicatedProgram>[],
): string | undefined {
  const leading = running
    .map(({ name, instance }) => ({ name, status: instance!.log.status() }))
    .filter(({ status }) => status.role === "leader");
  return leading.toSorted((a, b) => b.status.term - a.status.term)[0]?.name;
}

/** Checks Election Safety (Raft paper, figure 3): each term has at most one leader. */
export class ElectionSafety {
  readonly #leaders = new Map<number, string>();

  /** The number of terms that had a leader. */
  get elections(): number {
    return this.#leaders.size;
  }

  /** The highest term that had a leader, or 0 before the first election. */
  get latestTerm(): number {
    return Math.max(0, ...this.#leaders.keys());
  }

  /** Records that `id` is the leader of `term`. Throws if another node was. */
  leads(id: string, term: number): void {
    const known = this.#leaders.get(term) ?? id;
    if (known !== id) throw new Error(`${known} and ${id} both led term ${term}`);
    this.#leaders.set(term, id);
  }
}
