import type { Graph } from "../graph/graph.ts";

type BySink = ReadonlyMap<string, readonly unknown[]>;

/** Receipts are stored with the transactions, under a key that is no sink's ID. */
export function receiptsKey(sinkId: string): string {
  return `${sinkId} ← receipts`;
}

/**
 * Carries the receipts of each sink's last commit from checkpoint to checkpoint. A checkpoint lists
 * only its own transactions, which do not show that a sink's store has lost earlier ones.
 */
export class Receipts {
  readonly #graph: Graph;
  readonly #byKey = new Map<string, readonly unknown[]>();

  constructor(graph: Graph, restored: BySink = new Map()) {
    this.#graph = graph;
    this.advance(restored);
  }

  /** Returns the transactions of the next checkpoint together with its receipts. */
  addTo(transactions: BySink): BySink {
    return new Map([...transactions, ...this.#byKey]);
  }

  /** Call it with each stored checkpoint, which is committed before the next one starts. */
  advance(stored: BySink): void {
    for (const node of this.#graph) {
      if (node.role !== "sink" || !node.sink.receiptOf) continue;
      const key = receiptsKey(node.id);
      const last = stored.get(node.id)?.map(node.sink.receiptOf) ?? stored.get(key) ?? [];
      const receipts = last.filter((receipt) => receipt !== undefined);
      if (receipts.length > 0) this.#byKey.set(key, receipts);
    }
  }
}
