import { createPipeline, fromArray } from "../../../src/index.ts";

/** A record without `key` deletes its row. */
export interface Row {
  readonly side: "left" | "right";
  readonly id: number;
  readonly key?: number | null;
  readonly value?: number;
  readonly truncates?: boolean;
  /** A long text moves each row of the join key to a state row of its own. */
  readonly text?: string;
}

export const ROWS = {
  idOf: ({ id }: Row) => id,
  isDeleted: (row: Row) => !("key" in row),
  isTruncated: (row: Row) => row.truncates === true,
};
export const pairOf = (left: Row, right: Row) =>
  left.value === right.value ? undefined : `${left.value}+${right.value}`;

export function joined(rows: readonly Row[], join = pairOf, options = { left: ROWS, right: ROWS }) {
  const all = createPipeline().from(fromArray(rows, { batchSize: 2 }));
  const side = (name: string) => all.filter((row) => row.side === name).keyBy(({ key }) => key!);
  return side("left").tableJoin(side("right"), join, options).named("join");
}
