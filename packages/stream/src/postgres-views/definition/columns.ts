import type { ValueParser } from "../../connectors/postgres/changes/row-parser.ts";
import { Decimal } from "../core/decimal.ts";
import { CastOpaque, Opaque, TEXT_CASTS } from "../core/opaque.ts";

/** A date or timestamp in UTC, such as `2030-01-31` or `2030-01-31 09:30:00.000001+00`. */
export type TimeText = `${number}-${string}` | "infinity" | "-infinity";

interface Values {
  int: number;
  bigint: bigint;
  numeric: Decimal;
  float: number;
  text: string;
  boolean: boolean;
  date: TimeText;
  timestamp: TimeText;
  opaque: Opaque;
}

type Kind = keyof Values;

/** The kind of each column that a view reads. A final `?` allows NULL. */
export type Columns = Readonly<Record<string, Kind | `${Kind}?`>>;

export type RowOf<C extends Columns> = {
  [Name in keyof C]: C[Name] extends `${infer K extends Kind}?`
    ? Values[K] | null
    : Values[C[Name] & Kind];
} & {};

interface KindRule {
  /** The names in `pg_type` whose equality agrees with that of the parsed values. Unset for all. */
  readonly types?: readonly string[];
  readonly parse: ValueParser;
}

export const KINDS: Readonly<Record<Kind, KindRule>> = {
  int: { types: ["int2", "int4"], parse: Number },
  bigint: { types: ["int2", "int4", "int8"], parse: BigInt },
  numeric: { types: ["int2", "int4", "int8", "numeric"], parse: (text) => Decimal.from(text) },
  float: { types: ["float4", "float8"], parse: Number },
  text: { types: ["text", "varchar", "bpchar", "uuid", "jsonb", "json", "anyenum"], parse: String },
  boolean: { types: ["bool"], parse: (text) => text === "t" },
  date: { types: ["date"], parse: String },
  timestamp: { types: ["timestamp", "timestamptz"], parse: String },
  opaque: { parse: (text) => new Opaque(text) },
};

/** Returns undefined if the kind cannot hold the type. */
export function parserOf(declared: string, type: string): ValueParser | undefined {
  const { types, parse } = KINDS[declared.replace("?", "") as Kind];
  if (!types) return TEXT_CASTS.has(type) ? (text) => new CastOpaque(text, type) : parse;
  if (!types.includes(type)) return undefined;
  // SQL ignores the padding of char(n), and widens a real exactly before it compares it.
  if (type === "bpchar") return (text) => text.replace(/(?<! ) +$/, "");
  return type === "float4" ? (text) => Math.fround(Number(text)) : parse;
}
