import { expectTypeOf } from "vitest";
import { defineJob, runJob, sum, textFiles, textLines, uint, utf8 } from "../src/index.ts";
import { defineMapJob, typedRecords } from "../src/index.ts";
import { type Average, averageByKey } from "../src/jobs/index.ts";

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
