import { expectTypeOf } from "vitest";
import { defineJob, runJob, sum, textFiles, textLines, uint, utf8 } from "../src/index.ts";
import { defineMapJob, type Output, type TypedRecords, typedRecords } from "../src/index.ts";
import {
  type Average,
  averageByKey,
  join,
  type Joined,
  type JoinOptions,
} from "../src/jobs/index.ts";

const base = { name: "words", input: textLines("poem.txt"), key: utf8, output: textFiles() };

const job = defineJob({
  ...base,
  value: uint,
  map: (line, pairs) => {
    expectTypeOf(line.text()).toEqualTypeOf<string>();
    pairs.emit("word", 1);
    // @ts-expect-error: a key has the type of its codec.
    pairs.emit(1, 1);
    // @ts-expect-error: a value has the type of its codec.
    pairs.emit("word", "1");
  },
  combine: sum,
  reduce: (word, counts, write) => {
    expectTypeOf(word).toEqualTypeOf<string>();
    expectTypeOf([...counts]).toEqualTypeOf<number[]>();
    write(word);
    // @ts-expect-error: a text file takes lines.
    write({ word });
  },
});
expectTypeOf((await runJob(job, { output: "counts" })).recordsOut).toEqualTypeOf<number>();

// @ts-expect-error: strings have no sum.
defineJob({ ...base, value: utf8, map: () => {}, combine: sum, reduce: () => {} });
// @ts-expect-error: a job without reduce is defined with defineMapJob.
defineJob({ ...base, value: uint, map: () => {} });

interface Total {
  merchant: string;
  at: Date;
  items: [sku: string, count?: number][];
  tags?: Set<string>;
}
const totals = typedRecords<Total>();
defineMapJob({
  name: "totals",
  input: totals.input("previous"),
  map: (record, write) => {
    const total = totals.read(record);
    expectTypeOf(total).toEqualTypeOf<{
      merchant: string;
      at: string;
      items: Total["items"];
      tags?: unknown;
    }>();
    // @ts-expect-error: the reader uses a field that is not declared.
    void total.shop;
    write({ merchant: total.merchant, at: new Date(total.at), items: [] });
    // @ts-expect-error: the writer has renamed a field.
    write({ shop: total.merchant, at: new Date(total.at), items: [] });
  },
  output: totals.output,
});

const averaged = { input: base.input, key: () => "", value: () => 1 };
averageByKey({ ...averaged, output: typedRecords<Average>().output });
// @ts-expect-error: a built-in job does not write these fields.
averageByKey({ ...averaged, output: totals.output });

type Tree = string | Tree[] | { [name: string]: Tree };
expectTypeOf(typedRecords<{ tree: Tree }>().read).returns.toHaveProperty("tree");

// @ts-expect-error: JSON cannot store a bigint.
typedRecords<{ id: bigint }>().output satisfies Output<{ id: bigint }>;
expectTypeOf(typedRecords<bigint>().output).toBeString();
expectTypeOf(typedRecords<{ lines: { id: bigint | null }[] }>().output).toBeString();
expectTypeOf(typedRecords<{ pair: [string, bigint] } | { at: Date }>().output).toBeString();
interface Directory {
  parent?: Directory;
  children: Directory[];
  rowId: number | bigint;
  size?: bigint;
  price: { cents: bigint; toJSON(): string };
  seen: Map<string, bigint>;
  nothing: null;
  parsed: ReturnType<typeof JSON.parse>;
}
expectTypeOf(typedRecords<Directory>()).toEqualTypeOf<TypedRecords<Directory>>();
expectTypeOf(typedRecords()).toEqualTypeOf<TypedRecords<unknown>>();
expectTypeOf<ReturnType<typeof typedRecords<Total>>>().toEqualTypeOf<TypedRecords<Total>>();
export const generic = <R>(): TypedRecords<R> => typedRecords<R>();
export const boxed = <R extends object>(): TypedRecords<{ box: R; all: R[] }> =>
  typedRecords<{ box: R; all: R[] }>();
export const inferred: TypedRecords<Total> = typedRecords();

const sides = {
  left: { input: base.input, key: () => "", value: () => "name" },
  right: { input: base.input, key: () => "", value: () => 1 },
};
declare const writer: ReturnType<Output<unknown>["open"]>;
declare const kind: "inner" | "left";
declare const annotated: JoinOptions<string, number>;
const inner = typedRecords<Joined<string, number, "inner">>();
expectTypeOf(inner.read).returns.toExtend<{ left: string; right: number }>();
expectTypeOf<Joined<string, number, "left">["right"]>().toEqualTypeOf<number | null>();
expectTypeOf<Joined<string, number>["left"]>().toEqualTypeOf<string | null>();
join({ ...sides, output: inner.output });
join({ ...sides, output: { open: () => ({ ...writer, write: (row) => row.left.length }) } });
join({
  ...sides,
  kind,
  output: {
    open: () => ({
      ...writer,
      write: (row) => expectTypeOf(row).toEqualTypeOf<Joined<string, number, "inner" | "left">>(),
    }),
  },
});

const anyKind = typedRecords<Joined<string, number>>();
join({ ...sides, output: anyKind.output });
join({ ...sides, kind, output: anyKind.output });
join<string, number>({ ...sides, kind: "outer", output: anyKind.output });
join(annotated);
export const joinAny = <L, R>(options: JoinOptions<L, R>): unknown => join(options);
export const widened = (row: Joined<string, number, "inner">): Joined<string, number> => row;
