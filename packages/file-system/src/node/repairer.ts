import type { Compare } from "@quorate/kv";
import { FRAME_BYTES, framedLength } from "../chunks.ts";
import {
  type Block,
  holdersOf,
  type Member,
  planFor,
  type Replica,
  targetCount,
} from "../core/placement.ts";
import { DfsError } from "../dfs-error.ts";
import type { NodeCalls } from "../node-calls.ts";
import type { ReplicaId } from "../node-protocol.ts";
import type { Store } from "../store.ts";
import type { BlockFiles } from "./block-files.ts";
import type { Reclaimer } from "./reclaimer.ts";

export interface RepairerDependencies {
  readonly store: Store;
  readonly calls: NodeCalls;
  readonly files: BlockFiles;
  readonly reclaimer: Reclaimer;
  /** Holds while the store has the identity that the node's directory belongs to. */
  readonly isSameFileSystem: Compare;
  /** Aborted when the node stops. */
  readonly signal: AbortSignal;
}

/**
 * One node's share of replica maintenance. It reports its corrupt replicas, creates the replicas
 * that placement assigns to it, drops surplus ones, and reconciles its files with the block records.
 *
 * There is no leader. Every change compares the block's record, so nodes that disagree about which
 * peers are alive can waste work but cannot lose data. Calls of `step` must not overlap.
 */
export class Repairer {
  /** The storage nodes as this node last saw them. */
  members: readonly Member[] = [];
  /** The blocks whose recorded replica here has no file, and that a live node can restore. */
  lacking: Set<string> = new Set();
  /** Whether `lacking` covers all blocks. */
  hasScanned = false;
  readonly #dependencies: RepairerDependencies;
  readonly #name: string;

  constructor(dependencies: RepairerDependencies) {
    this.#dependencies = dependencies;
    this.#name = dependencies.store.dependencies.transport.nodeId;
  }

  /** Lists the blocks that need a step from this node, those with the fewest replicas first. */
  async scan(): Promise<string[]> {
    const { store, files } = this.#dependencies;
    const withoutRecord = new Set(files.blocks());
    const lacking = new Set<string>();
    const due: { readonly id: string; readonly holders: number }[] = [];
    for await (const { name: id, value: block } of store.blocks.all()) {
      withoutRecord.delete(id);
      this.#dependencies.reclaimer.orphans.delete(id);
      const own = this.#ownReplica(block);
      if (this.#lacks(id, block)) lacking.add(id);
      const matchesRecord = files.tokensOf(id).join() === (own?.token ?? "") && !lacking.has(id);
      if (matchesRecord && !own?.isDamaged && !this.#plannedChange(id, block)) continue;
      due.push({ id, holders: holdersOf(block, this.members).length });
    }
    this.lacking = lacking;
    this.hasScanned = true;
    const urgentFirst = due.toSorted((a, b) => a.holders - b.holders);
    return [...urgentFirst.map(({ id }) => id), ...withoutRecord];
  }

  /**
   * Performs the next step for a block. Resolves to true if another step may be needed.
   *
   * @param isSuspect Whether to verify this node's replica first.
   */
  async step(id: string, isSuspect: boolean): Promise<boolean> {
    const { store, calls, files, reclaimer, isSameFileSystem } = this.#dependencies;
    const { value: block, isSame } = await store.blocks.get(id);
    if (block && this.#lacks(id, block)) this.lacking.add(id);
    else this.lacking.delete(id);
    if (!block) {
      await reclaimer.inspect(id);
      return false;
    }
    const own = this.#ownReplica(block);
    const unrecorded = files.tokensOf(id).filter((token) => token !== own?.token);
    let copies = await this.#correctRecord(id, block, isSuspect);
    if (!copies && unrecorded.length > 0) {
      if (!this.#knowsAllHolders(block)) return false;
      const redundant = await this.#redundantAmong(id, block, unrecorded);
      if (redundant.length > 0) {
        // Evidence: recorded replicas were just verified, and the record is unchanged. Rewriting
        // it also defeats any delayed transaction of this node that would record these files.
        if (await store.commit([isSameFileSystem, isSame], [store.blocks.put(id, block)]))
          for (const token of redundant) await files.remove({ block: id, token });
        return true;
      }
      copies = await this.#reregister(id, block, unrecorded);
    }
    copies ??= await this.#plannedChange(id, block)?.();
    if (!copies) return false;
    const isNew = copies.some(({ node, token }) => node === this.#name && token !== own?.token);
    const compares = isNew ? [isSame, store.draining.isAbsent(this.#name)] : [isSame];
    if (await store.commit(compares, [store.blocks.put(id, { ...block, copies })])) {
      // Dead nodes are included, because one may have returned and be responsible for the next step.
      const everyone = this.members.map(({ name }) => name);
      calls.hint(everyone, [id]);
    }
    return true;
  }

  /** Creates a durable replica from the intact chunks of the replicas in `from`. */
  async fetch(replica: ReplicaId, from: Block): Promise<void> {
    const { calls, files, signal } = this.#dependencies;
    for await (const packet of calls.packets(replica.block, from)) {
      signal.throwIfAborted();
      const isLast = packet.chunk * FRAME_BYTES + packet.bytes.length === framedLength(from.length);
      await files.write(replica, packet, isLast);
    }
  }

  /** Returns new replicas for the record if it is wrong about the condition of this node's. */
  async #correctRecord(
    id: string,
    block: Block,
    isSuspect: boolean,
  ): Promise<readonly Replica[] | undefined> {
    const { files } = this.#dependencies;
    const own = this.#ownReplica(block);
    if (!own) return undefined;
    const { node, token, isDamaged = false } = own;
    if (!isSuspect && !isDamaged && files.has({ block: id, token })) return undefined;
    // An unreadable replica is marked too. The mark deletes nothing, and a later check can clear it.
    const isIntact = (await files.verify({ block: id, token }, block.length)) === "intact";
    // If the two differ, the record is right: intact and unmarked, or bad and marked.
    if (isIntact !== isDamaged) return undefined;
    return this.#withOwn(block, isIntact ? { node, token } : { node, token, isDamaged: true });
  }

  /**
   * Returns the tokens of the unrecorded files that are proven redundant. The record alone is no
   * proof: after a restore, it can list replicas that were replaced by these very files.
   */
  async #redundantAmong(
    id: string,
    block: Block,
    unrecorded: readonly string[],
  ): Promise<readonly string[]> {
    const { files } = this.#dependencies;
    const { length } = block;
    const own = this.#ownReplica(block);
    if (own && !own.isDamaged) {
      const condition = await files.verify({ block: id, token: own.token }, length);
      if (condition === "intact") return unrecorded;
    }
    const holders = holdersOf(block, this.members).map(({ name }) => name);
    const others = block.copies.filter(({ node }) => node !== this.#name && holders.includes(node));
    const results = await Promise.allSettled(others.map((each) => this.#verify(id, block, each)));
    const verified = results.filter(({ status }) => status === "fulfilled").length;
    if (verified >= targetCount(block, this.members)) return unrecorded;
    // A corrupt file may hold the last intact version of some chunks, unless one replica is whole.
    if (verified === 0) return [];
    const corrupt: string[] = [];
    for (const token of unrecorded)
      if ((await files.verify({ block: id, token }, length)) === "corrupt") corrupt.push(token);
    return corrupt;
  }

  /**
   * Turns unrecorded files into a recorded replica. They are copied instead of recorded as they
   * are, because they may be incomplete or may never have been synced.
   */
  async #reregister(id: string, block: Block, tokens: readonly string[]): Promise<Replica[]> {
    const node = this.#name;
    if (!this.members.some(({ name, isDraining }) => name === node && !isDraining)) {
      throw new DfsError(
        "unavailable",
        `the drained node ${node} retains a replica of block ${id}, because too few other replicas could be verified; if this persists, admit the node`,
      );
    }
    // The mark is not recorded. It only makes the copy prefer the intact recorded replicas.
    const unverified = tokens.map((token): Replica => ({ node, token, isDamaged: true }));
    return this.#replicate(id, block, [...unverified, ...block.copies]);
  }

  /** Returns this node's part of the placement plan, which resolves to the record's new replicas. */
  #plannedChange(id: string, block: Block): (() => Promise<readonly Replica[]>) | undefined {
    if (!this.#knowsAllHolders(block)) return undefined;
    const plan = planFor(id, block, this.members);
    if (plan.kind === "copy" && plan.nodes.includes(this.#name))
      return () => this.#replicate(id, block, block.copies);
    // Only the node of the first remaining replica trims, so that the others do not repeat it.
    if (plan.kind !== "trim" || plan.keep[0]?.node !== this.#name) return undefined;
    return async () => {
      // Evidence for dropping replicas from the record: every remaining one was just verified.
      await Promise.all(plan.keep.map((replica) => this.#verify(id, block, replica)));
      return plan.keep;
    };
  }

  /** Creates a replica on this node, and returns the record's replicas including the new one. */
  async #replicate(id: string, block: Block, sources: readonly Replica[]): Promise<Replica[]> {
    const { store, files } = this.#dependencies;
    const token = store.randomId();
    try {
      await this.fetch({ block: id, token }, { ...block, copies: sources });
    } catch (error) {
      // Evidence: this call created the file from other replicas, and no record can list its token.
      await files.remove({ block: id, token });
      throw error;
    }
    return this.#withOwn(block, { node: this.#name, token });
  }

  /** Rejects unless the replica's node confirms that it is intact. */
  #verify(id: string, { length }: Block, { node, token }: Replica): Promise<unknown> {
    const request = { kind: "verify", block: id, token, length } as const;
    return this.#dependencies.calls.call(node, request, length);
  }

  /** False until this node has seen every node in the record, such as one that has just joined. */
  #knowsAllHolders({ copies }: Block): boolean {
    return copies.every(({ node }) => this.members.some(({ name }) => name === node));
  }

  #lacks(id: string, block: Block): boolean {
    const own = this.#ownReplica(block);
    if (!own || this.#dependencies.files.has({ block: id, token: own.token })) return false;
    const isDead = (node: string): boolean =>
      this.members.some((member) => member.name === node && member.isDead);
    return block.copies.some((each) => each !== own && !each.isDamaged && !isDead(each.node));
  }

  #ownReplica({ copies }: Block): Replica | undefined {
    return copies.find(({ node }) => node === this.#name);
  }

  #withOwn({ copies }: Block, own: Replica): Replica[] {
    return [...copies.filter(({ node }) => node !== this.#name), own];
  }
}
