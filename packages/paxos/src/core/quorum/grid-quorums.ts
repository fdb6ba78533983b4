import { is } from "@quorate/runtime/options/internal";
import { PaxosError, validate } from "../../paxos-error.ts";
import type { NodeSet } from "./node-set.ts";
import { type QuorumSystem, requireNodes } from "./quorum-system.ts";

/**
 * Creates quorums from a grid of nodes: a full row is a phase-1 quorum, and a full column is a
 * phase-2 quorum. Every row intersects every column, so with 12 nodes in 3 rows, 4 promise and 3
 * accept (Flexible Paxos, §5, "grid quorums").
 *
 * @param rows Non-empty rows of equal length.
 * @throws {PaxosError} `invalid-option`.
 */
export function gridQuorums(rows: readonly (readonly string[])[]): QuorumSystem {
  validate.argument("rows", rows, is.arrayOf(is.arrayOf(is.string)));
  const nodes = rows.flat();
  requireNodes(nodes);
  const width = rows[0]!.length;
  if (rows.some((row) => row.length !== width)) {
    throw new PaxosError("invalid-option", `rows must be equally long: ${rows.join(" | ")}`);
  }
  const firstRow = 2 ** width - 1;
  const rowSets = rows.map((_, row) => firstRow << (row * width));
  const firstColumn = rows.reduce((set, _, row) => set | (1 << (row * width)), 0);
  const columnSets = Array.from({ length: width }, (_, column) => firstColumn << column);
  const hasAny = (set: NodeSet, quorums: readonly NodeSet[]): boolean =>
    quorums.some((quorum) => (set & quorum) === quorum);
  return {
    nodes,
    isPhase1Quorum: (set) => hasAny(set, rowSets),
    isPhase2Quorum: (set) => hasAny(set, columnSets),
  };
}
