/** Decodes a row group in small parts, so that the heap does not depend on how it was written. */
import { describeValue } from "@quorate/runtime/options/internal";
import type { ColumnMetaData, RowGroup, SchemaTree } from "hyparquet";
import { getTreePath } from "hyparquet/src/schema.js";
import type { RandomAccess } from "../record-start.ts";
import { ColumnPages } from "./column-pages.ts";
import { chunkBytes } from "./file-bytes.ts";
import { type Entries, LeafCursor } from "./leaf-cursor.ts";
import { nestedValues } from "./nested-values.ts";
import { unreadable } from "./parquet-errors.ts";
import { DecodedRows, type RowLayout } from "./parquet-rows.ts";

const MAX_PART_ROWS = 4_096;
/** The heap for the values of a part, which the columns share. A part has at least one row. */
const PART_HEAP_BYTES = 4 * 2 ** 20;
/** The heap for converted dictionaries, which the columns share. */
const DICTIONARIES_HEAP_BYTES = 8 * 2 ** 20;

export interface GroupSource {
  readonly file: RandomAccess;
  /** A page that is larger when uncompressed is rejected. */
  readonly maxPageBytes: number;
}

/** A top-level column, with a cursor for each leaf. */
interface OpenColumn {
  readonly node: SchemaTree;
  readonly leaves: readonly (readonly [leaf: SchemaTree, cursor: LeafCursor])[];
}

/** @throws {RecordsError} `invalid-input` */
export function* decodeRowGroup(
  { file, maxPageBytes }: GroupSource,
  schema: SchemaTree,
  group: RowGroup,
  layout: RowLayout,
): Generator<DecodedRows, void> {
  const chunks = chunksByColumn(group);
  const leafCount = layout.columns.flatMap(({ name }) => chunks.get(name) ?? []).length;
  const open = (name: string): OpenColumn => {
    const leaves = chunks.get(name)?.map((chunk) => {
      const path = getTreePath(schema, chunk.path_in_schema);
      const start = chunk.dictionary_page_offset || chunk.data_page_offset;
      const slice = chunkBytes(file, Number(start + chunk.total_compressed_size), leafCount);
      const source = { slice, maxPageBytes };
      const pages = new ColumnPages(source, chunk, path, DICTIONARIES_HEAP_BYTES / leafCount);
      return [path.at(-1)!, new LeafCursor(pages)] as const;
    });
    if (!leaves) throw new Error("a row group does not store it");
    return { node: getTreePath(schema, [name])[1]!, leaves };
  };
  const columns = layout.columns.map(({ name }) =>
    name === undefined ? undefined : inColumn(name, () => open(name)),
  );
  const stored = columns.filter((column) => column !== undefined);
  for (let remaining = Number(group.num_rows); remaining > 0;) {
    const rows = rowsWithin(
      stored,
      Math.min(remaining, MAX_PART_ROWS),
      PART_HEAP_BYTES / leafCount,
    );
    const values = columns.map((column) =>
      column ? inColumn(column.node.element.name, () => readColumn(column, rows)) : [],
    );
    remaining -= rows;
    yield new DecodedRows(layout, values, rows);
  }
}

/** Leaves out the chunks that are stored in other files. */
function chunksByColumn(group: RowGroup): Map<string | undefined, ColumnMetaData[]> {
  const chunks = new Map<string | undefined, ColumnMetaData[]>();
  for (const { meta_data: chunk, file_path: otherFile } of group.columns) {
    if (!chunk || otherFile) continue;
    const [name] = chunk.path_in_schema;
    chunks.getOrInsert(name, []).push(chunk);
  }
  return chunks;
}

function rowsWithin(columns: readonly OpenColumn[], maxRows: number, leafBytes: number): number {
  let rows = maxRows;
  for (const { node, leaves } of columns) {
    inColumn(node.element.name, () => {
      for (const [, cursor] of leaves) rows = cursor.rowsWithin(rows, leafBytes);
    });
  }
  return rows;
}

function readColumn({ node, leaves }: OpenColumn, rows: number): ArrayLike<unknown> {
  const isFlat = node.children.length === 0 && node.element.repetition_type !== "REPEATED";
  if (isFlat) return withNulls(leaves[0]![1].read(rows)[0]!);
  const cursors = new Map(leaves);
  return nestedValues(node, rows, (leaf) => {
    const cursor = cursors.get(leaf);
    if (!cursor) throw new Error(`a row group does not store ${leaf.path.join(".")}`);
    return cursor.read(rows);
  });
}

function withNulls({ values, definitions }: Entries): ArrayLike<unknown> {
  if (values.length >= definitions.length) return values;
  const all: unknown[] = [];
  for (let row = 0, value = 0; row < definitions.length; row++) {
    all.push(definitions[row] === 0 ? null : values[value++]);
  }
  return all;
}

function inColumn<T>(name: string, read: () => T): T {
  try {
    return read();
  } catch (error) {
    throw unreadable(`column ${describeValue(name)}`, error);
  }
}
