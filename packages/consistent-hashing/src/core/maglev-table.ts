import { xxh64 } from "../hash/xxh64.ts";

/** A node to place in the table. */
interface Entry {
  readonly name: string;
  /** The node's weight divided by the sum of all weights. */
  readonly share: number;
}

/**
 * Builds the lookup table of Eisenbud et al., "Maglev: A Fast and Reliable Software Network Load
 * Balancer", NSDI 2016, section 3.4. `size` must be prime, and `entries` must be sorted by name.
 * Each table element is an index into `entries`.
 *
 * Nodes take turns claiming the next free element in their own permutation of the table. Hashes and
 * weights follow Envoy, so the table is identical to Envoy's: a node with half the highest weight
 * claims an element every second turn.
 */
export function maglevTable(entries: readonly Entry[], size: number): Int32Array {
  const table = new Int32Array(size).fill(-1);
  const offsets = Int32Array.from(entries, ({ name }) => Number(xxh64(name) % BigInt(size)));
  const skips = Int32Array.from(
    entries,
    ({ name }) => Number(xxh64(name, 1n) % BigInt(size - 1)) + 1,
  );
  const maxShare = entries.reduce((max, { share }) => Math.max(max, share), 0);
  const shares = Float64Array.from(entries, ({ share }) => share);
  const due = new Float64Array(entries.length);
  let filled = 0;
  for (let turn = 1; filled < size; turn++) {
    for (let index = 0; index < shares.length && filled < size; index++) {
      if (turn * (shares[index] as number) < (due[index] as number)) continue;
      due[index] = (due[index] as number) + maxShare;
      const skip = skips[index] as number;
      let position = offsets[index] as number;
      while ((table[position] as number) >= 0) {
        position += skip;
        if (position >= size) position -= size;
      }
      table[position] = index;
      offsets[index] = position;
      filled++;
    }
  }
  return table;
}
