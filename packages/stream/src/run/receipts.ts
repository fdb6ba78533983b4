import { randomUUID } from "node:crypto";
import type { Graph } from "../graph/graph.ts";

type BySink = ReadonlyMap<string, readonly unknown[]>;

const RECEIPTS = " ← receipts";
const STORE_ID_KEY = "← store ID";

/** Receipts are stored with the transactions, under a key that is no sink's ID. */
export function receiptsKey(sinkId: string): string {
  return sinkId + RECEIPTS;
}

/** Whether a checkpoint lists anything for a sink to commit. */
export function hasTransactions(stored: BySink): boolean {
  return stored.keys().some((key) => key !== STORE_ID_KEY && !key.endsWith(RECEIPTS));
}

/**
 * Carries the receipts of each sink's last commit from checkpoint to checkpoint. A checkpoint lists
 * only its own transactions, which do not show that a sink's store has lost earlier ones.
 */
export class Receipts {
  /** See `SinkContext.checkpointStoreId`. */
  readonly storeId: string | undefined;
  readonly #graph: Graph;
  readonly #byKey = new Map<string, readonly unknown[]>();

  constructor(graph: Graph, hasLocation: boolean, restored: BySink = new Map()) {
    this.#graph = graph;
    const isNeeded = graph.some((node) => node.role === "sink" && node.sink.receiptOf);
    this.storeId = restored.get(STORE_ID_KEY)?.[0] as string | undefined;
    if (hasLocation && isNeeded) this.storeId ??= randomUUID();
    if (this.storeId) this.#byKey.set(STORE_ID_KEY, [this.storeId]);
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
