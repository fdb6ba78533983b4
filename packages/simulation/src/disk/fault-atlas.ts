import { is } from "@quorate/runtime/options/internal";
import { validate } from "../validation.ts";

/**
 * Limits how many nodes can lose durable data, so that any data loss a test finds is the program's
 * fault. A replicated log, for example, survives corruption on a minority of nodes and no more.
 *
 * The first nodes to be corrupted use up the limit. The other disks then show only faults that
 * every correct program must tolerate: delays, I/O errors and the loss of unsynced data.
 *
 * Modeled on TigerBeetle's `ClusterFaultAtlas`, which applies the same idea per sector.
 */
export class FaultAtlas {
  readonly #maxNodes: number;
  readonly #damaged = new Set<string>();

  /** @param maxNodes Maximum number of nodes to corrupt. 0 keeps every disk intact. */
  constructor(maxNodes: number) {
    validate.argument("maxNodes", maxNodes, is.integer({ min: 0, max: Infinity }));
    this.#maxNodes = maxNodes;
  }

  /** Names of the nodes whose durable data has been corrupted or wiped. */
  get damaged(): ReadonlySet<string> {
    return this.#damaged;
  }

  /** Adds `node` to `damaged` and returns true, or returns false if that would exceed the limit. */
  mayDamage(node: string): boolean {
    if (!this.#damaged.has(node) && this.#damaged.size >= this.#maxNodes) return false;
    this.#damaged.add(node);
    return true;
  }
}
