import type { ByteString } from "../byte-string.ts";
import type { KeyHistory } from "./key-history.ts";
import type { BTree } from "./sorted-btree.ts";

/**
 * A node of sorted-btree. This is not part of its public API, so package.json pins the exact
 * version and a test checks the ranks.
 */
interface Node {
  /** A leaf's keys, or the highest key of each child. */
  readonly keys: readonly ByteString[];
  /** Undefined in a leaf. */
  readonly children?: readonly Node[];
  size(): number;
}

/** Counts the keys below `key` in O(log n). The library's own method would visit every leaf. */
export function rank(tree: BTree<ByteString, KeyHistory>, key: ByteString): number {
  let { _root: node } = tree as unknown as { readonly _root: Node };
  let below = 0;
  while (node.children) {
    const at = lowerBound(node.keys, key);
    for (let left = 0; left < at; left++) below += (node.children[left] as Node).size();
    const next = node.children[at];
    if (!next) return below;
    node = next;
  }
  return below + lowerBound(node.keys, key);
}

/** Returns the index of the first of the sorted `keys` that is not below `key`. */
function lowerBound(keys: readonly ByteString[], key: ByteString): number {
  let low = 0;
  let high = keys.length;
  while (low < high) {
    const middle = (low + high) >>> 1;
    if ((keys[middle] as ByteString) < key) low = middle + 1;
    else high = middle;
  }
  return low;
}
