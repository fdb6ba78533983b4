import type { Block } from "./core/placement.ts";
import type { NodeCalls } from "./node-calls.ts";
import type { Row, Store } from "./store.ts";

/** A block's record, without the replicas that their nodes do not have on disk. */
export interface CheckedBlock {
  readonly recorded: Block;
  readonly present: Block;
}

/** Maximum number of replicas in one request to a node. */
const BATCH_BLOCKS = 1_000;
/** Maximum number of records in one read, which must fit in a metadata transaction. */
const REREAD_BLOCKS = 100;
/** A block that keeps changing is checked at most this often. Its last result then counts. */
const MAX_CHECKS = 3;

/** One comparison of all block records with the nodes' directories. */
export class DiskCheck {
  /**
   * The nodes that failed to respond. Their replicas stay in `present` unchecked, so the caller
   * must treat these nodes as dead.
   */
  readonly failed: Set<string> = new Set();
  readonly #store: Store;
  readonly #calls: NodeCalls;
  readonly #nodes: readonly string[];
  /** The nodes that have listed their directory for this check. */
  readonly #listed = new Set<string>();

  /** @param nodes The nodes to ask. The records of all others are taken as they are. */
  constructor(store: Store, calls: NodeCalls, nodes: readonly string[]) {
    this.#store = store;
    this.#calls = calls;
    this.#nodes = nodes;
  }

  async *blocks(): AsyncGenerator<CheckedBlock> {
    let batch: Row<Block>[] = [];
    for await (const row of this.#store.blocks.all()) {
      if (batch.push(row) < BATCH_BLOCKS) continue;
      yield* this.#check(batch, 1);
      batch = [];
    }
    yield* this.#check(batch, 1);
  }

  async *#check(rows: readonly Row<Block>[], attempt: number): AsyncGenerator<CheckedBlock> {
    const absent = new Set(
      (await Promise.all(this.#nodes.map((node) => this.#absentOn(node, rows)))).flat(),
    );
    const incomplete: (CheckedBlock & Row<Block>)[] = [];
    for (const row of rows) {
      const { name, value: recorded } = row;
      const copies = recorded.copies.filter(({ node }) => !absent.has(`${name} ${node}`));
      const checked = { recorded, present: { ...recorded, copies } };
      if (copies.length === recorded.copies.length || attempt === MAX_CHECKS) yield checked;
      else incomplete.push({ ...row, ...checked });
    }
    // A replica is also absent if its block was moved or freed after the record was read.
    const changed: Row<Block>[] = [];
    for (let at = 0; at < incomplete.length; at += REREAD_BLOCKS) {
      const before = incomplete.slice(at, at + REREAD_BLOCKS);
      const after = await this.#store.blocks.getAll(before.map(({ name }) => name));
      for (const [index, { value, ...row }] of after.entries()) {
        if (row.revision === before[index]!.revision) yield before[index]!;
        else if (value) changed.push({ ...row, value });
      }
    }
    if (changed.length > 0) yield* this.#check(changed, attempt + 1);
  }

  /** Returns `BLOCK NODE` for each recorded replica that the node does not have. */
  async #absentOn(node: string, rows: readonly Row<Block>[]): Promise<string[]> {
    const replicas = rows.flatMap(({ name: block, value }) =>
      value.copies.filter((copy) => copy.node === node).map(({ token }) => ({ block, token })),
    );
    if (replicas.length === 0 || this.failed.has(node)) return [];
    const relist = !this.#listed.has(node);
    this.#listed.add(node);
    try {
      const response = await this.#calls.call(node, { kind: "absent", replicas, relist });
      return (JSON.parse(String(response)) as string[]).map((block) => `${block} ${node}`);
    } catch {
      this.failed.add(node);
      return [];
    }
  }
}
