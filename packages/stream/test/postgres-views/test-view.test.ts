import pg from "pg";
import { describe, expect, expectTypeOf, it, vi } from "vitest";
import { Decimal, Opaque, postgresViews, testView, type View } from "../../src/postgres.ts";
import { Dataflow } from "../../src/postgres-views/core/dataflow.ts";
import { toJson, type Value } from "../../src/postgres-views/core/rows.ts";

/** The values are untyped, as in a JavaScript program. The pool never connects. */
function table(name: string): View<{ x: any }> {
  return postgresViews(new pg.Pool(), { name: "test" }).table(name, { x: "int?" });
}

const [a, b] = [table("a"), table("b")];
const decimal = (text: string): Decimal => Decimal.from(text);
const totals = a.groupBy([], (g) => ({
  rows: g.count(),
  values: g.count("x"),
  sum: g.sum("x"),
  avg: g.avg("x"),
}));
const range = a.groupBy([], (g) => ({ min: g.min("x"), max: g.max("x") }));
const counts = a.groupBy(["x"], (g) => ({ rows: g.count() }));
const inner = a.join(b, { x: "x" }, (row) => row);
const outer = a.leftJoin(b, { x: "x" }, ({ x }, other) => ({ x, y: other?.x }));

function rowsOf<R>(view: View<R>, ofA: readonly Value[], ofB: readonly Value[] = []): R[] {
  const test = testView(view);
  for (const x of ofA) test.insert(a, { x });
  for (const x of ofB) test.insert(b, { x });
  return test.rows();
}

function error(code: string, text: string): Error {
  return expect.objectContaining({ code, message: expect.stringContaining(text) });
}

describe("keys", () => {
  it("NULL matches nothing, survives a left join and forms one group", () => {
    expect(rowsOf(inner, [null], [null])).toEqual([]);
    expect(rowsOf(outer, [null], [null])).toEqual([{ x: null, y: null }]);
    expect(rowsOf(counts, [null, null])).toEqual([{ x: null, rows: 2 }]);
  });

  it.each([
    [1, 1n, 1],
    [decimal("1.0"), decimal("1.00"), 1],
    [0.5, decimal("0.50"), 1],
    [1e-7, decimal("0.0000001"), 1],
    [1e16, 10n ** 16n, 1],
    [-1e21, decimal("-1e21"), 1],
    [0, -0, 1],
    [NaN, NaN, 1],
    [2n ** 53n, 2n ** 53n + 1n, 0],
    [decimal("0.1"), decimal("0.10000000000000000001"), 0],
  ])("numbers match by value, in a key of one column or two (%#)", (left, right, matches) => {
    const twice = a.select(({ x }) => ({ x, y: x })).join(b, { x: "x", y: "x" }, (row) => row);
    expect(rowsOf(inner, [left], [right])).toHaveLength(matches);
    expect(rowsOf(twice, [left], [right])).toHaveLength(matches);
  });

  it("times that differ by a microsecond are different", () => {
    expect(rowsOf(inner, ["2030-01-31 09:30:00"], ["2030-01-31 09:30:00.000001"])).toEqual([]);
  });
});

describe("joins", () => {
  it("a self-join pairs each row with itself once", () => {
    const test = testView(a.join(a, { x: "x" }, (row) => row));
    test.insert(a, { x: 1 }, { x: 1 });
    expect(test.rows()).toHaveLength(4);
    test.delete(a, { x: 1 });
    expect(test.rows()).toHaveLength(1);
  });

  it("a row is unmatched again only after its last match is deleted", () => {
    const test = testView(outer);
    test.insert(a, { x: 1 });
    test.insert(b, { x: 1 }, { x: 1 });
    test.delete(b, { x: 1 });
    expect(test.rows()).toEqual([{ x: 1, y: 1 }]);
    test.delete(b, { x: 1 });
    expect(test.rows()).toEqual([{ x: 1, y: null }]);
  });

  it("the rows that match a changing group do not become unmatched in between", () => {
    const build = vi.fn<() => object>(() => ({}));
    const test = testView(b.leftJoin(counts, { x: "x" }, build));
    test.insert(a, { x: 1 });
    test.rows();
    test.insert(b, { x: 1 });
    test.insert(a, { x: 1 });
    test.rows();
    expect(build).not.toHaveBeenCalledWith({ x: 1 }, undefined);
  });
});

describe("aggregates", () => {
  it("have one row without grouping columns, and are NULL without values", () => {
    expect(rowsOf(totals, [])).toEqual([{ rows: 0, values: 0, sum: null, avg: null }]);
    expect(rowsOf(totals, [null])).toEqual([{ rows: 1, values: 0, sum: null, avg: null }]);
    expect(rowsOf(range, [null])).toEqual([{ min: null, max: null }]);
  });

  it("a group ends with its last row, and not when its sum is zero", () => {
    const test = testView(a.groupBy(["x"], (g) => ({ sum: g.sum("x") })));
    test.insert(a, { x: 0 });
    expect(test.rows()).toEqual([{ x: 0, sum: 0n }]);
    test.delete(a, { x: 0 });
    expect(test.rows()).toEqual([]);
  });

  it("sums are exact", () => {
    expect(rowsOf(totals, [10n ** 16n, 1, -(10n ** 16n)])).toMatchObject([{ sum: 1n }]);
    expect(rowsOf(totals, ["0.1", "0.20"].map(decimal))).toMatchObject([
      { sum: decimal("0.3"), avg: decimal("0.15") },
    ]);
  });

  it.each([
    [-Infinity, 1, Infinity, NaN],
    [2, decimal("9.5"), 10n, decimal("100")],
    ["-infinity", "0100-01-01 BC", "0044-03-15 BC", "2030-01-31", "20230-01-31", "infinity"],
    ["0001-01-01 00:00:00+00 BC", "0001-01-01 00:00:00+00", "0001-01-01 00:00:00.000001+00"],
  ])("the next value in PostgreSQL's order replaces a deleted minimum (%#)", (...ascending) => {
    const test = testView(range);
    for (const x of ascending.toReversed()) test.insert(a, { x });
    for (const x of ascending) {
      expect(test.rows()).toEqual([{ min: x, max: ascending.at(-1) }]);
      test.delete(a, { x });
    }
  });
});

describe("collect", () => {
  const views = postgresViews(new pg.Pool(), { name: "test" });
  const lines = views.table("lines", { order: "int", at: "int?", sku: "text", busy: "int" });
  const line = { order: 1, at: 1, sku: "a", busy: 0 };
  const lists = lines.groupBy(["order"], (g) => ({
    lines: g.collect({ sku: "text", at: "numeric" }, { orderBy: ["at desc"], maxRows: 3 }),
  }));
  const listOf = (type: string, orderBy: string[] = []): View<{ list: any }> =>
    a.groupBy([], (g) => ({
      list: g.collect({ x: type as never }, { orderBy: orderBy as never }),
    }));

  it("gives a later select typed rows, whose ties do not depend on their arrival", () => {
    const rows = [line, { ...line, sku: "b" }, { ...line, at: null, sku: "c" }];
    for (const arriving of [rows, rows.toReversed()]) {
      const test = testView(lists.select((row) => ({ first: row.lines.slice(0, 2) })));
      test.insert(lines, ...arriving);
      expectTypeOf(test.rows()[0]!.first[0]!).toEqualTypeOf<{
        readonly sku: string;
        readonly at: number | null;
      }>();
      expect(test.rows()).toEqual([
        {
          first: [
            { sku: "c", at: null },
            { sku: "a", at: 1 },
          ],
        },
      ]);
    }
  });

  it("a new row changes only its group, and an update of another column none", () => {
    const seen = vi.fn<(row: { order: number }) => boolean>(() => true);
    const dataflow = new Dataflow([lists.filter(seen).plan], Infinity);
    const emit = dataflow.tables.get("lines")!;
    for (const order of [1, 2, 3]) emit({ ...line, order }, 1);
    dataflow.take();
    seen.mockClear();
    emit({ ...line, order: 2 }, 1);
    emit({ ...line, busy: 1 }, 1, line);
    dataflow.take();
    expect(seen.mock.calls.map(([{ order }]) => order)).toEqual([2, 2]);
  });

  it("maxRows limits a group at a commit, and the error names the group", () => {
    const test = testView(lists);
    test.insert(lines, line, line, line, line);
    test.delete(lines, line);
    expect(test.rows()[0]!.lines).toHaveLength(3);
    test.insert(lines, line);
    expect(() => test.rows()).toThrow(
      error("record-failed", "group (order: 1), which exceed maxRows (3)"),
    );
  });

  it.each<[string, Value, string]>([
    ["numeric", 2n ** 53n + 1n, "9007199254740993"],
    ["float8", NaN, '"NaN"'],
    ["text", "2030-01-31 09:30:00", '"2030-01-31 09:30:00"'],
    ["timestamp", "0044-03-15 09:30:00+00 BC", '"0044-03-15T09:30:00+00:00 BC"'],
    ["jsonb", '{"n": 9007199254740993}', '{"n": 9007199254740993}'],
    ["text", new Opaque("{1,2}"), '"{1,2}"'],
  ])("a field of type %s has PostgreSQL's form in JSON (%#)", (type, value, json) => {
    expect(toJson(rowsOf(listOf(type), [value])[0]!.list)).toBe(`[{"x":${json}}]`);
  });

  it.each<[string, View<any>, Value]>([
    ['cannot collect x as "jsonb"', listOf("jsonb"), '1,"admin":true'],
    ['cannot collect x as "numeric"', listOf("numeric"), 0.5],
    [`'x collate "C"'`, listOf("text", ["x"]), "a"],
    ["which is a list of rows", listOf("text").groupBy(["list"], () => ({})), "a"],
  ])("a wrong list fails with: %s", (text, view, value) => {
    expect(() => rowsOf(view, [value])).toThrow(error("record-failed", text));
  });
});

describe("opaque values", () => {
  const emails = ["Ann", "ann"].map((text) => new Opaque(text));

  it("are copied through a join, counted, and read as text", () => {
    expect(
      rowsOf(
        a.leftJoin(b, {}, (row) => row),
        emails,
      ),
    ).toEqual(emails.map((x) => ({ x })));
    expect(
      rowsOf(
        a.groupBy([], (g) => ({ n: g.count("x") })),
        emails,
      ),
    ).toEqual([{ n: 2 }]);
    const lowered = a.select(({ x }) => ({ x: x.text.toLowerCase() }));
    expect(
      rowsOf(
        lowered.groupBy(["x"], () => ({})),
        emails,
      ),
    ).toEqual([{ x: "ann" }]);
  });

  it.each<View<any>>([
    inner,
    counts,
    range,
    a.groupBy([], (g) => ({ n: g.countDistinct("x") })),
    a.select(({ x }) => ({ x, y: 1 })).groupBy(["y", "x"], () => ({})),
  ])("are rejected where equality matters (%#)", (view) => {
    expect(() => rowsOf(view, emails)).toThrow(error("record-failed", "x.text.toLowerCase()"));
  });
});

describe("rows", () => {
  it("an undeclared column does not matter, even if it appears after the insert", () => {
    const test = testView(a);
    const widened = { x: 1, added: "default" };
    test.insert(a, { x: 1 });
    test.delete(a, widened);
    expect(test.rows()).toEqual([]);
  });

  it("the estimate of a row's memory covers the objects of its decimals", () => {
    const [ofNumber, ofDecimal] = [1, decimal("1")].map((x) => {
      const { tables, size } = new Dataflow([a.plan], Infinity);
      tables.get("a")!({ x }, 1);
      return size.bytes;
    });
    expect(ofDecimal! - ofNumber!).toBeGreaterThan(50);
  });

  it("a function may return its columns in any order", () => {
    const view = a.select(({ x }) => (x ? { p: 1, q: 2 } : { q: 1, p: 2 }));
    expect(rowsOf(view, [1, 0]).map(({ p }) => p)).toEqual([1, 2]);
  });
});

describe("errors", () => {
  it("a failed function is named with its tables, outputs and row, but without the row's text", () => {
    const failing = a
      .leftJoin(b, { x: "x" }, ({ x }) => ({ text: `secret ${x}` }))
      .filter(({ text }) => JSON.parse(text));
    const plans = [failing.select((row) => row).plan, inner.plan];
    const emit = new Dataflow(plans, Infinity, ["parsed", "unrelated"]).tables.get("a")!;
    expect(() => emit({ x: 7 }, 1)).toThrow(
      expect.objectContaining({
        cause: expect.any(SyntaxError),
        message:
          "the function of filter failed: see the error's cause, which may quote the row. It " +
          "received (text: text of length 8). Make it handle such a row, or correct the row. This " +
          "view reads a, b and is needed for parsed. The last row from a was (x: 7)",
      }),
    );
  });

  it.each<[string, View<any>, Value[], Value[]?]>([
    ["cannot add up x, which is 0.5", totals, [0.5]],
    ["convert it with Decimal.from", totals, [1e16]],
    ["depends on a collation", range, ["text"]],
    ["which has another type", inner, [1], ["1"]],
    ["cannot join x with x", inner, ["2030-01-31"], ["2030-01-31 00:00:00"]],
    ["no column y, only x", a.groupBy(["y" as never], () => ({})), [1]],
    ["no column z, only x", a.join(b, { x: "z" as never }, (row) => row), [], [1]],
    ["the function of filter failed", a.filter(({ x }) => x.length > 0), [null]],
    ["a Decimal has no operators", a.filter(({ x }) => x > 1), [decimal("2")]],
    ["must not be async", a.filter((async () => false) as never), [1]],
    ["must return an object", a.select(({ x }) => x), [1]],
    ["or null as at", a.select(() => ({ at: new Date(0) as never })), [1]],
    ["the same columns for every row", a.select(({ x }) => ({ [x]: 1 })), ["p", "q"]],
  ])("a wrong view fails with: %s", (text, view, ofA, ofB) => {
    expect(() => rowsOf(view, ofA, ofB)).toThrow(error("record-failed", text));
  });

  it.each<[string, () => unknown]>([
    ["a view", () => a.join("b" as never, {}, (row) => row)],
    ["pairs of columns", () => a.join(b, "x" as never, (row) => row)],
    ["an aggregate such as", () => a.groupBy([], () => ({ n: 1 as never }))],
    ["different from the grouping columns", () => a.groupBy(["x"], (g) => ({ x: g.count() }))],
    ["only a result of views.table", () => testView(inner).insert(inner, { x: 1 })],
    ["not a decimal number", () => decimal("NaN")],
  ])("a wrong argument fails with: %s", (text, call) => {
    expect(call).toThrow(error("invalid-option", text));
  });

  it("two declarations of one table are rejected, since only one would receive its rows", () => {
    const view = a.join(table("a"), { x: "x" }, (row) => row);
    expect(() => testView(view)).toThrow(error("invalid-graph", "declared twice"));
  });

  it("an impure function is named as the cause of a row that cannot be removed", () => {
    let calls = 0;
    const test = testView(a.select(() => ({ call: calls++ })));
    test.insert(a, { x: 1 });
    test.delete(a, { x: 1 });
    expect(() => test.rows()).toThrow(error("position-lost", "only on their arguments"));
  });

  it.each<View<any>>([a, inner, counts, range])(
    "maxStateBytes limits every kind of state (%#)",
    (view) => {
      const emit = new Dataflow([view.plan], 10_000).tables.get("a")!;
      expect(() => {
        for (let x = 0; x < 100; x++) emit({ x }, 1);
      }).toThrow(error("state-failed", "LMDB"));
    },
  );
});
