import { idOf, type Row } from "./rows.ts";
import type { StateSize } from "./state-size.ts";

/** Rows with weights other than zero, by `idOf`. */
export type Bag = Map<string, { readonly row: Row; weight: number }>;

/** Returns the row's new weight. */
export function addToBag(bag: Bag, row: Row, weight: number, size: StateSize): number {
  const id = idOf(row);
  const entry = bag.get(id);
  if (!entry) {
    size.addRow(id, row);
    bag.set(id, { row, weight });
    return weight;
  }
  entry.weight += weight;
  if (entry.weight === 0) {
    size.removeRow(id, entry.row);
    bag.delete(id);
  }
  return entry.weight;
}
