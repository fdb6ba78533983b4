import type { MemberStatus } from "../member-status.ts";

/** The part of a node's status that shows who is a member, and how far each node has come. */
export type ReplicaStatus = Pick<MemberStatus, "voters"> &
  Partial<Pick<MemberStatus, "learners" | "followers">>;

/**
 * Tracks the entries that nodes need which were sent a snapshot and are not members yet.
 *
 * A core replicates to a new voter only while its change is pending. A snapshot can outlast many
 * attempts of that change, and the changes of other nodes run in between. If the log were compacted
 * then, the node would need another snapshot.
 */
export class Newcomers {
  readonly #status: () => ReplicaStatus;
  readonly #neededAfter = new Map<string, number>();

  constructor(status: () => ReplicaStatus) {
    this.#status = status;
  }

  snapshotBegun(node: string, index: number): void {
    this.#neededAfter.set(node, index);
    this.update();
  }

  /** Records the progress that the core knows of. Call it when a membership change ends. */
  update(): void {
    if (this.#neededAfter.size === 0) return;
    const { voters, learners = [], followers } = this.#status();
    for (const [node, index] of this.#neededAfter) {
      if (voters.includes(node) || learners.includes(node)) this.#neededAfter.delete(node);
      else this.#neededAfter.set(node, Math.max(index, followers?.[node]?.matchIndex ?? 0));
    }
  }

  /** Returns the index after which some newcomer needs the log, or Infinity if there is none. */
  neededAfter(): number {
    this.update();
    return Math.min(...this.#neededAfter.values());
  }

  /** Drops the nodes for which the log could not be retained, such as those that stopped joining. */
  logBeginsAfter(base: number): void {
    for (const [node, index] of this.#neededAfter) if (index < base) this.#neededAfter.delete(node);
  }
}
