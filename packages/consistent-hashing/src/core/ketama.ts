import { md5 } from "../hash/md5.ts";
import { checkIntegerWeight } from "../node.ts";
import type { Membership } from "./membership.ts";
import type { Placement, Segments } from "./placement.ts";
import { PointRing } from "./point-ring.ts";
import { checkPoints, ringSegments, visitRing } from "./ring.ts";

/** The client library to match. See `KetamaOptions.client`. */
export type KetamaClient = "hashring" | "libketama" | "libmemcached";

const HASHES_PER_NODE = 40;
const POINTS_PER_HASH = 4;
const POINTS_PER_NODE = HASHES_PER_NODE * POINTS_PER_HASH;
const DEFAULT_PORT = /:11211$/;
const digest = new Uint32Array(POINTS_PER_HASH);

/**
 * Ketama (R. Jones, Last.fm, 2007) is a ring on which each MD5 digest supplies four points. A
 * node's point count depends on all weights, so a change can move keys between unaffected nodes.
 */
export class KetamaPlacement implements Placement {
  readonly #members: Membership;
  readonly #client: KetamaClient;
  /** Slots in the order they were added, which breaks ties between points at the same position. */
  readonly #joined: number[] = [];
  /** Only `insert` would call the comparator. This ring is always replaced whole, with ranks. */
  readonly #ring = new PointRing(() => true);
  #stale = true;

  constructor(members: Membership, client: KetamaClient) {
    this.#members = members;
    this.#client = client;
  }

  find(low: number): number {
    if (this.#stale) this.#build();
    return this.#ring.find(low);
  }

  visit(low: number, _high: number, accept: (slot: number) => boolean): number {
    if (this.#stale) this.#build();
    const accepted = visitRing(this.#ring, low, accept);
    if (accepted >= 0) return accepted;
    // A node with a very small share can have no points, but it must still be offered.
    for (const slot of this.#joined) if (accept(slot)) return slot;
    return -1;
  }

  checkWeights(weights: readonly number[], freed: number): void {
    for (const weight of weights) checkIntegerWeight(weight, "ketama");
    const nodes = this.#members.size + weights.length - (freed === 0 ? 0 : 1);
    checkPoints(nodes * POINTS_PER_NODE);
  }

  add(slots: readonly number[]): void {
    for (const slot of slots) this.#joined.push(slot);
    this.#stale = true;
  }

  remove(slot: number): void {
    this.#joined.splice(this.#joined.indexOf(slot), 1);
    this.#stale = true;
  }

  updateWeight(): void {
    this.#stale = true;
  }

  memoryBytes(): number {
    if (this.#stale) this.#build();
    return this.#ring.memoryBytes();
  }

  segments(): Segments {
    if (this.#stale) this.#build();
    return ringSegments(this.#ring);
  }

  joined(): readonly number[] {
    return this.#joined;
  }

  #build(): void {
    const total = this.#joined.reduce((sum, slot) => sum + this.#members.weight(slot), 0);
    const positions: number[] = [];
    const slots: number[] = [];
    const ranks = new Int32Array(this.#members.slotLimit);
    for (const [rank, slot] of this.#joined.entries()) {
      ranks[slot] = rank;
      const name = this.#pointName(this.#members.name(slot));
      const hashes = this.#hashes(this.#members.weight(slot), total);
      for (let hash = 0; hash < hashes; hash++) {
        md5(`${name}-${hash}`, digest);
        for (const position of digest) {
          positions.push(position);
          slots.push(slot);
        }
      }
    }
    this.#ring.replace(Uint32Array.from(positions), Int32Array.from(slots), ranks);
    this.#stale = false;
  }

  /** Reproduces each step of the client's arithmetic. The C libraries round to `float`. */
  #hashes(weight: number, total: number): number {
    const { fround } = Math;
    const count = this.#joined.length;
    if (this.#client === "hashring") return Math.floor((weight / total) * HASHES_PER_NODE * count);
    const share = fround(fround(weight) / fround(total));
    if (this.#client === "libketama") return Math.floor(fround(share * HASHES_PER_NODE * count));
    const points = fround(
      fround(fround(share * POINTS_PER_NODE) / POINTS_PER_HASH) * fround(count),
    );
    return Math.floor(fround(points + fround(1e-10)));
  }

  #pointName(name: string): string {
    return this.#client === "libmemcached" ? name.replace(DEFAULT_PORT, "") : name;
  }
}
