// The input tables of generated views, and random transactions on them.
import { integerBetween, pick, type Random, shuffled } from "@quorate/runtime";
import type { Columns } from "../../src/postgres-views/definition/columns.ts";

/** The SQL type that holds all values of a generated column. `whole` is an integer of any size. */
export type Family =
  | "whole"
  | "numeric"
  | "float8"
  | "text"
  | "bool"
  | "date"
  | "timestamptz"
  | "jsonb";

interface InputColumn {
  readonly name: string;
  readonly type: string;
  readonly kind: Columns[string];
  readonly family: Family;
  /** As PostgreSQL prints them. Times are in ascending order. */
  readonly values: readonly string[];
}

export type Tuple = readonly (string | null)[];

export interface Write {
  readonly table: string;
  readonly id: number;
  readonly before: Tuple | undefined;
  readonly after: Tuple | undefined;
}

const MAX_ROWS = 6;
const LARGE = "10000000000000000|9007199254740992|9007199254740993";
const DATES = "0100-01-01 BC|0044-03-15 BC|0044-03-16 BC|0001-01-01|2030-01-31|20230-01-01";
const TIMES = ["00", "00.000001", "00.5", "00.55", "01"].map((s) => `2030-01-31 09:30:${s}+00`);

export const TABLES: readonly string[] = ["a", "b"];
export const COLUMNS: readonly InputColumn[] = [
  column("int4", "int?", "whole", "0|1|-1|11|2147483647"),
  column("int8", "bigint?", "whole", `0|1|11|${LARGE}`),
  column("numeric", "numeric?", "numeric", `1.0|1.00|0.50|-0.1|0.0000001|${LARGE}`),
  column("float8", "float?", "float8", "0|-0|1|0.5|-0.1|1e-07|1e+16|NaN|-Infinity"),
  column("float4", "float?", "float8", "1|0.5|-0.1|NaN|Infinity"),
  column("text", "text?", "text", `|a|a |aa|null|a,a|1:a|'"\\é😀`),
  column("bpchar", "text?", "text", " |a|a |aa"),
  column("bool", "boolean?", "bool", "t|f"),
  column("date", "date?", "date", `-infinity|${DATES}|infinity`),
  column("timestamptz", "timestamp?", "timestamptz", `-infinity|${TIMES.join("|")}|infinity`),
];

function column(type: string, kind: Columns[string], family: Family, values: string): InputColumn {
  return { name: `x_${type}`, type, kind, family, values: values.split("|") };
}

/** Small tables with few distinct values, so that rows often match and groups often become empty. */
export class Tables {
  readonly #random: Random;
  readonly #rows = new Map(TABLES.map((table) => [table, new Map<number, Tuple>()]));
  readonly #choices: readonly Tuple[];
  #lastId = 0;

  constructor(random: Random) {
    this.#random = random;
    const variety = pick(random, [2, 4, 9]);
    this.#choices = COLUMNS.map(({ values }) => [
      null,
      ...shuffled(random, values).slice(0, variety),
    ]);
  }

  rowsOf(table: string): readonly Tuple[] {
    return [...this.#rows.get(table)!.values()];
  }

  transaction(length: number = integerBetween(this.#random, 1, 5)): readonly Write[] {
    return Array.from({ length }, () => this.#change(pick(this.#random, TABLES)));
  }

  deleteAll(): readonly Write[] {
    return [...this.#rows].flatMap(([table, rows]) =>
      [...rows.keys()].map((id) => this.#write(table, id, undefined)),
    );
  }

  #change(table: string): Write {
    const random = this.#random;
    const rows = [...this.#rows.get(table)!];
    const fresh = this.#choices.map((choices) => pick(random, choices));
    if (rows.length === 0) return this.#write(table, ++this.#lastId, fresh);
    const [id, row] = pick(random, rows);
    const changedShare = pick(random, [0, 0.2, 1, 1]);
    const similar = row.map((text, at) => (random.next() < changedShare ? fresh[at]! : text));
    if (random.next() > rows.length / MAX_ROWS) return this.#write(table, ++this.#lastId, similar);
    return this.#write(table, id, random.next() < 0.5 ? similar : undefined);
  }

  #write(table: string, id: number, after: Tuple | undefined): Write {
    const rows = this.#rows.get(table)!;
    const before = rows.get(id);
    if (after) rows.set(id, after);
    else rows.delete(id);
    return { table, id, before, after };
  }
}
