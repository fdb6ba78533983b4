import { expect, it } from "vitest";
import type { ColumnPages, Page } from "../src/parquet/column-pages.ts";
import { LeafCursor } from "../src/parquet/leaf-cursor.ts";
import { nestedValues } from "../src/parquet/nested-values.ts";

const COLUMN = { element: { name: "n", repetition_type: "REPEATED" }, children: [] };
const LISTS = [[1, 2, 3], [], [4], [5, 6, 7, 8, 9, 10, 11], [], [], [12, 13]];

/** Cuts the lists into pages without regard to rows, as version 1 of the format allows. */
function pagesOf(pageEntries: number): ColumnPages {
  const remaining = LISTS.flatMap((list) =>
    (list.length > 0 ? list : [null]).map((value, at) => ({ value, repeats: at > 0 })),
  );
  const next = (): Page | undefined => {
    const entries = remaining.splice(0, pageEntries);
    const values = entries.flatMap(({ value }) => value ?? []);
    if (entries.length === 0) return undefined;
    return {
      entries: entries.length,
      definitions: Uint8Array.from(entries, ({ value }) => Number(value !== null)),
      repetitions: Uint8Array.from(entries, ({ repeats }) => Number(repeats)),
      hasNulls: values.length < entries.length,
      values: (start, end) => values.slice(start, end),
      lengthOf: undefined,
    };
  };
  return { maxDefinition: 1, next } as ColumnPages;
}

it.each([1, 200, 1e6])("reads whole lists wherever pages end, in %i bytes of heap", (heapBytes) => {
  for (let pageEntries = 1; pageEntries <= 17; pageEntries++) {
    const cursor = new LeafCursor(pagesOf(pageEntries));
    for (const remaining = [...LISTS]; remaining.length > 0;) {
      const rows = cursor.rowsWithin(3, heapBytes);
      expect(nestedValues(COLUMN, rows, () => cursor.read(rows))).toEqual(
        remaining.splice(0, rows),
      );
    }
    expect(() => cursor.rowsWithin(1, heapBytes)).toThrow("fewer values");
  }
});
