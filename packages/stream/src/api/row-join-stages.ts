import { isDeepStrictEqual } from "node:util";
import { checkFunction } from "../base/check-function.ts";
import { CoProcessOperator } from "../core/operators/co-process.ts";
import {
  orderResults,
  pairRows,
  type PairUpdate,
  type RowUpdate,
  type TableJoinChange,
  type TableRows,
} from "../core/joins/row-join.ts";
import { RowRouting } from "../core/joins/row-routing.ts";
import { ProcessOperator } from "../core/operators/process.ts";
import type { Key } from "../core/state/key-groups.ts";
import type { DataStream } from "./data-stream.ts";
import type { GraphInput } from "../graph/graph.ts";
import type { Pipeline } from "./pipeline.ts";
import type { StagedNode } from "../graph/stages.ts";
import { KeyType, rejectingPromises } from "../base/check-results.ts";

interface Side<T> {
  readonly input: GraphInput;
  readonly keyOf: (record: T) => Key;
  readonly rows: TableRows<T>;
}

const joinKeyOf = ({ key }: RowUpdate<unknown>): Key => key;
const leftIdOf = ({ leftId }: PairUpdate<unknown>): Key => leftId;

/**
 * Adds the four nodes of a `tableJoin` with row IDs. One for each side, keyed by row ID, routes
 * each row to its join key. The third, keyed by join key, pairs the rows. The last, keyed by left
 * ID, orders the results of a row that has moved between join keys.
 */
export function addRowJoin<Left, Right, Out>(
  pipeline: Pipeline,
  left: Side<Left>,
  right: Side<Right>,
  join: (left: Left, right: Right) => Out,
  skipUnchanged = false,
): DataStream<TableJoinChange<Out>> {
  checkFunction("the function of tableJoin", join);
  const isUnchanged = skipUnchanged ? isDeepStrictEqual : undefined;
  const pairing = pairRows(rejectingPromises("the function of tableJoin", join), isUnchanged);
  const ordering = orderResults(isUnchanged);
  const lefts = addRouting(pipeline, left);
  const rights = addRouting(pipeline, right);
  const keys = { left: joinKeyOf, right: joinKeyOf };
  const { output: pairs } = pipeline.operator<PairUpdate<Out>>(
    "tableJoin",
    [{ ...keyed(lefts, joinKeyOf), keyType: left.input.keyType }, keyed(rights, joinKeyOf)],
    (context, next) => new CoProcessOperator(context, next, keys, pairing).inputs.channels,
  );
  const results: Omit<StagedNode, "id"> = {
    role: "operator",
    kind: "tableJoinResults",
    inputs: [keyed(pairs, leftIdOf)],
    create: (context, next) => [new ProcessOperator(context, next, leftIdOf, ordering)],
    stages: { left: lefts.from, right: rights.from, pairs: pairs.from },
  };
  return pipeline.add(results);
}

function addRouting<T>(pipeline: Pipeline, { input, keyOf, rows }: Side<T>): GraphInput {
  const keyType = new KeyType("tableJoin", "IDs on one side");
  const idOf = keyType.checking(rows.idOf);
  const { isDeleted, isTruncated } = rows;
  const side: TableRows<T> = {
    idOf,
    ...(isDeleted && { isDeleted: rejectingPromises("isDeleted of tableJoin", isDeleted) }),
    ...(isTruncated && {
      isTruncated: rejectingPromises("isTruncated of tableJoin", isTruncated),
    }),
  };
  const byId: GraphInput = {
    ...input,
    keyType,
    exchange: { by: "key", keyOf: idOf, isForAllKeys: isTruncated },
  };
  return pipeline.operator<RowUpdate<T>>("tableJoinRows", [byId], (context, next) => [
    new RowRouting(context, next, keyOf, side),
  ]).output;
}

function keyed(input: GraphInput, keyOf: (value: never) => Key): GraphInput {
  return { ...input, exchange: { by: "key", keyOf } };
}
