import imported from "sorted-btree";

// sorted-btree is a CommonJS module marked as transpiled ESM. Its default import is the whole
// exports object in Node.js, but `exports.default` in bundlers and test runners.
const exported = imported as typeof imported | (typeof imported)["default"];

/** The BTree class, under either import convention. */
export const BTree: (typeof imported)["default"] =
  "default" in exported ? exported.default : exported;

export type BTree<K, V> = import("sorted-btree").default<K, V>;
