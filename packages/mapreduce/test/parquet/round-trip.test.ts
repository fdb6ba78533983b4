import { expect, it } from "vitest";
import { columnType } from "../../src/parquet/column-types.ts";

it.each([
  ["integer", 1.7e18, 1_700_000_000_000_000_000n],
  ["integer", "", undefined],
  ["decimal(4,2)", 12.3, 1230n],
  ["decimal(4,2)", 0.1 + 0.2, undefined],
  ["decimal(4,2)", 100, undefined],
  ["timestamp", "1970-01-01T02:00:00.5+02:00", 500n],
  ["timestamp", "1970-01-01 00:01", 60_000n],
  ["timestamp", "1970-01-01T00:00:00.000001Z", undefined],
  ["timestamp", "2026-02-30T00:00:00Z", undefined],
  ["timestamp", "May 1, 2026", undefined],
  ["timestamp(6)", new Date(2), 2_000n],
  ["timestamp(9)", "2300-01-01", undefined],
  ["date", "1969-12-31", -1],
  ["date", "2026-05-01T12:00:00Z", undefined],
  ["bytes", "not base64", undefined],
])("a %s column stores %o exactly or rejects it", (type, value, stored) => {
  expect(columnType(type)!.convert(value)).toBe(stored);
});
