import { inspect } from "node:util";
import { is, type Rule } from "@quorate/runtime/options/internal";
import { MapReduceError } from "../mapreduce-error.ts";
import type { ByteSink } from "./bytes.ts";

/**
 * Encodes keys or values as bytes. Between map and reduce, pairs are sorted, spilled, merged and
 * sent without being decoded.
 */
export interface Codec<T> {
  /** The name used in error messages, such as "utf8". */
  readonly name: string;
  /** Appends the encoded value. Throws if it is invalid; the engine adds the record's location. */
  write(value: T, into: ByteSink): void;
  /** Decodes `bytes` from `start` up to `end` (exclusive). The buffer is reused after the call. */
  read(bytes: Uint8Array, start: number, end: number): T;
  /** The encoded size, if it is the same for all values. */
  readonly fixedBytes?: number;
  /** Marks a codec for numbers, which the engine can combine without encoding them. */
  readonly isNumeric?: true;
  /**
   * The numbers that `write` accepts. The engine checks each number against this range before it
   * combines it. Without a range, the engine has to call `write` to check.
   */
  readonly range?: NumberRange;
}

export interface NumberRange {
  /** The minimum, inclusive. */
  readonly least: number;
  /** The maximum, inclusive. */
  readonly most: number;
  /** Whether only integers are accepted. */
  readonly isWhole: boolean;
}

/**
 * An order-preserving codec: comparing encodings as unsigned bytes, with a prefix sorting first,
 * gives the order of the values. Keys need one, because they are sorted by their bytes.
 */
export interface OrderedCodec<T> extends Codec<T> {
  readonly isOrdered: true;
}

export const CODEC: Rule = is.object("a codec such as json(), float64 or utf8", ["write", "read"]);
export const ORDERED_CODEC: Rule = {
  expected: "an ordered codec such as utf8, int, float64 or tuple(…)",
  accepts: (value) =>
    CODEC.accepts(value) && (value as Partial<OrderedCodec<unknown>>).isOrdered === true,
};

/**
 * Rejects a value of the wrong type. Encoding it anyway would change it silently: for example, the
 * strings `"30"` and `"10"` would add up to `"3010"`.
 *
 * @param takes The start of the message, such as "float64 takes numbers".
 * @throws {MapReduceError} `bad-record`. The caller that knows the record adds its location.
 */
export function refuse(takes: string, value: unknown): never {
  throw new MapReduceError("bad-record", `${takes}, not ${shown(value)}`);
}

const MAX_SHOWN_CHARACTERS = 100;

/** Formats a record's value for an error message, and names the type of a string or a date. */
export function shown(value: unknown): string {
  const text = inspect(value, {
    depth: 1,
    maxStringLength: MAX_SHOWN_CHARACTERS,
    breakLength: Infinity,
  });
  const short =
    text.length > 2 * MAX_SHOWN_CHARACTERS ? `${text.slice(0, 2 * MAX_SHOWN_CHARACTERS)}…` : text;
  if (typeof value === "string") return `the string ${short}`;
  return value instanceof Date ? `the Date ${short}` : short;
}
