import type { Input } from "../input/input.ts";
import { jsonLines } from "../input/text-input.ts";
import type { Output } from "../output/output.ts";
import { jsonLinesFiles } from "../output/text-files.ts";
import type { InputRecord } from "./input-record.ts";

/** The records that one job writes and a later job reads, stored as JSON lines. */
export interface TypedRecords<R> {
  /** The `output` of the job that writes the records. */
  readonly output: Output<R>;
  /** Returns the `input` of a job that reads the records from the writer's output directory. */
  readonly input: (paths: string | readonly string[]) => Input;
  /** Parses a record of `input`. Only the compiler checks its fields. */
  readonly read: (record: InputRecord) => Parsed<R>;
}

type Json =
  | string
  | number
  | boolean
  | null
  | undefined
  | readonly Json[]
  | { readonly [key: string]: Json };

/** The type of a `T` after a JSON round trip: a `Date` becomes a string. A `Map` or `Set` cannot be written. */
type Parsed<T> = T extends Json
  ? T
  : T extends { toJSON(): infer Converted }
    ? Converted
    : T extends Function | ReadonlyMap<unknown, unknown> | ReadonlySet<unknown> | ArrayBufferView
      ? unknown
      : T extends object
        ? { [Key in keyof T]: Parsed<T[Key]> }
        : T;

/** The number of nested objects and arrays that are searched, which ends a recursive type. */
type MaxDepth = 5;

/** Includes `true` if a `T` has a bigint in a place where it can have nothing else but `null`. */
type HasBigint<T, Path extends unknown[] = []> = 0 extends 1 & T
  ? false
  : [T] extends [bigint | null]
    ? T extends null | { toJSON(): unknown }
      ? false
      : true
    : Path["length"] extends MaxDepth
      ? false
      : T extends Json | Function | { toJSON(): unknown } | ArrayBufferView
        ? false
        : T extends readonly unknown[]
          ? { [Key in keyof T]: HasBigint<T[Key], [...Path, Key]> }[number]
          : T extends object
            ? { [Key in keyof T]: HasBigint<T[Key], [...Path, Key]> }[Exclude<keyof T, symbol>]
            : false;

/** The compiler shows this `output` when a job uses it. */
interface UnwritableRecords<R> extends Omit<TypedRecords<R>, "output"> {
  readonly output: "JSON cannot store a bigint: declare and write a string or a number";
}

/** Records with a `bigint` cannot be written. A constraint on `R` would reject generic callers. */
export function typedRecords<R>(
  ...none: true extends HasBigint<R> ? [] : [never]
): UnwritableRecords<R>;
/**
 * Declares the type of the records between two jobs, so that a field which they name differently is
 * a compile error. The jobs can be steps of a chain, or separate modules, as on Hadoop.
 *
 * @example
 * ```ts
 * const totals = typedRecords<{ merchant: string; cents: number }>();
 * const chain = defineChain("top merchants", defineJob({ …, output: totals.output }), (previous) =>
 *   topK({ input: totals.input(previous), k: 3, score: (record) => totals.read(record).cents }),
 * );
 * ```
 */
export function typedRecords<R>(): TypedRecords<R>;
export function typedRecords<R>(): TypedRecords<R> | UnwritableRecords<R> {
  return {
    output: jsonLinesFiles(),
    input: (paths) => jsonLines(paths),
    read: (record) => record.json() as Parsed<R>,
  };
}
