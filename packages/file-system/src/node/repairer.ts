import type { Compare } from "@quorate/kv";
import { FRAME_BYTES, framedLength } from "../chunks.ts";
import { uploadOf } from "../core/entries.ts";
import { type Block, type Copy, holdersOf, type Member, planFor } from "../core/placement.ts";
import type { NodeCalls, Place } from "../node-calls.ts";
import type { Store } from "../store.ts";
import type { BlockFiles } from "./block-files.ts";

/**
 * A node's share of keeping copies: it fetches those that fall to it, gives up what is too much, and removes files that
 * count no more. Nobody leads. Each step compares the block's record, so nodes that disagree about who lives waste
 * work and lose nothing. One step at a time.
 */
export class Repairer {
  /** As this node sees them. */
  members: readonly Member[] = [];
  readonly #store: Store;
  readonly #calls: NodeCalls;
  readonly #files: BlockFiles;
  readonly #name: string;

  constructor(store: Store, calls: NodeCalls, files: BlockFiles) {
    this.#store = store;
    this.#calls = calls;
    this.#files = files;
    this.#name = store.world.transport.nodeId;
  }

  /** The blocks for which it has something to do; those with fewest copies first. */
  async survey(): Promise<string[]> {
    const unnamed = new Set(this.#files.tokens.keys());
    const due: { readonly id: string; readonly sound: number }[] = [];
    for await (const { name: id, value: block } of this.#store.blocks.all()) {
      unnamed.delete(id);
      const own = this.#ownOf(block);
      const isAsNamed = [...(this.#files.tokens.get(id) ?? [])].join() === (own?.token ?? "");
      if (isAsNamed && !own?.isDamaged && !this.#stepFor(id, block)) continue;
      due.push({ id, sound: holdersOf(block, this.members).length });
    }
    return [...due.toSorted((a, b) => a.sound - b.sound).map(({ id }) => id), ...unnamed];
  }

  /**
   * Does the next step for a block. Returns whether there may be another.
   *
   * @param isOurs holds while the store is that of these blocks: by an empty one, all of them would be waste
   */
  async tend(id: string, isSuspect: boolean, isOurs: Compare): Promise<boolean> {
    const store = this.#store;
    const { value: block, isSame } = await store.blocks.get(id);
    const own = block && this.#ownOf(block);
    const waste = [...(this.#files.tokens.get(id) ?? [])].filter((token) => token !== own?.token);
    if (waste.length > 0) {
      // Nobody can name them afterwards: not their writer, and not a change of this node's that is still on its way.
      const isFenced = block
        ? await store.commit([isOurs, isSame], [store.blocks.put(id, block)])
        : await store.commit([isOurs, isSame, store.uploads.lacks(uploadOf(id))], []);
      if (isFenced) for (const token of waste) await this.#files.remove({ block: id, token });
      return block !== undefined;
    }
    if (!block) return false;
    const copies =
      (await this.#checked(id, block, isSuspect)) ?? (await this.#stepFor(id, block)?.());
    if (!copies) return false;
    const isNew = copies.some(({ node, token }) => node === this.#name && token !== own?.token);
    const compares = isNew ? [isSame, store.draining.lacks(this.#name)] : [isSame];
    if (await store.commit(compares, [store.blocks.put(id, { ...block, copies })])) {
      // The dead, too: one may be back already, and have the next step.
      this.#calls.hint(
        this.members.map(({ name }) => name),
        [id],
      );
    }
    return true;
  }

  /** Makes a copy of the sound chunks of others. */
  async fetch(place: Place, from: Block): Promise<void> {
    for await (const packet of this.#calls.packets(place.block, from)) {
      const isLast = packet.chunk * FRAME_BYTES + packet.bytes.length === framedLength(from.length);
      await this.#files.write(place, packet, isLast);
    }
  }

  /** The copies as they are, if the record is wrong about this node's. */
  async #checked(
    id: string,
    block: Block,
    isSuspect: boolean,
  ): Promise<readonly Copy[] | undefined> {
    const own = this.#ownOf(block);
    if (!own || (!isSuspect && !own.isDamaged && this.#files.tokens.has(id))) return undefined;
    const { node, token, isDamaged = false } = own;
    const isSound = await this.#files.isSound({ block: id, token }, block.length);
    if (isSound !== isDamaged) return undefined;
    return this.#withOwn(block, isSound ? { node, token } : { node, token, isDamaged: true });
  }

  /** What falls to this node; it resolves with the copies that there are then. */
  #stepFor(id: string, block: Block): (() => Promise<readonly Copy[]>) | undefined {
    // Of a node that has just joined it knows nothing yet.
    if (!block.copies.every(({ node }) => this.members.some(({ name }) => name === node)))
      return undefined;
    const plan = planFor(id, block, this.members);
    if (plan.kind === "copy" && plan.nodes.includes(this.#name)) {
      return async () => {
        const token = this.#store.drawId();
        await this.fetch({ block: id, token }, block);
        return this.#withOwn(block, { node: this.#name, token });
      };
    }
    if (plan.kind !== "trim" || plan.keep[0]!.node !== this.#name) return undefined;
    return async () => {
      const { length } = block;
      await Promise.all(
        plan.keep.map(({ node, token }) =>
          this.#calls.call(node, { kind: "verify", block: id, token, length }, length),
        ),
      );
      return plan.keep;
    };
  }

  #ownOf({ copies }: Block): Copy | undefined {
    return copies.find(({ node }) => node === this.#name);
  }

  #withOwn({ copies }: Block, own: Copy): Copy[] {
    return [...copies.filter(({ node }) => node !== this.#name), own];
  }
}
