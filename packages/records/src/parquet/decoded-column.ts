import type { SchemaTree } from "hyparquet";
import { type AddAliases, fieldAliases } from "./group-aliases.ts";
import {
  fromBigEndian,
  isQuotedDecimal,
  type JsonEncoder,
  jsonEncoder,
  kindOf,
} from "./json-encoder.ts";

/** A selected column of a Parquet file. */
export interface Column {
  /** The property name in a row. */
  readonly key: string;
  /** The name in the file. Undefined for a constant. */
  readonly name: string | undefined;
  /** The value in every row, if the file does not store the column. */
  readonly constant: unknown;
  readonly encode: JsonEncoder;
  readonly addAliases: AddAliases | undefined;
  /**
   * A scalar is decoded as a string, number, bigint or boolean, and a decimal as its unscaled
   * integer. Any other value is read from its JSON text, and encoding it can fail.
   */
  readonly kind: "scalar" | "decimal" | "other";
  /** Whether the size of a value has no small limit. */
  readonly isUnbounded: boolean;
  /** The number of fraction digits of a decimal, otherwise 0. */
  readonly scale: number;
  /** Whether a decimal is a string in JSON. */
  readonly isQuoted: boolean;
}

/** @throws {RecordsError} `invalid-input` for a type that is not supported. */
export function storedColumn(key: string, node: SchemaTree, binaryAsString: boolean): Column {
  const { element } = node;
  const kind = kindOf(node);
  return {
    key,
    name: element.name,
    constant: undefined,
    encode: jsonEncoder(node, binaryAsString),
    addAliases: fieldAliases(node),
    kind,
    isUnbounded: kind === "other" || element.type?.endsWith("BYTE_ARRAY") === true,
    scale: kind === "decimal" ? (element.scale ?? 0) : 0,
    isQuoted: kind === "decimal" && isQuotedDecimal(element),
  };
}

/** A column that the file does not store, given the JSON text of its value. */
export function constantColumn(key: string, json: string): Column {
  const constant: unknown = JSON.parse(json);
  const isScalar =
    constant === null || typeof constant === "string" || Number.isSafeInteger(constant);
  const kind = isScalar ? "scalar" : "other";
  return {
    key,
    name: undefined,
    constant,
    encode: () => json,
    addAliases: undefined,
    kind,
    isUnbounded: true,
    scale: 0,
    isQuoted: false,
  };
}

/** The powers of ten that a number holds exactly. */
const POWERS_OF_TEN = Array.from({ length: 23 }, (_, exponent) => Number(`1e${exponent}`));

/**
 * Returns the number that parsing a decoded value's JSON text would give. Returns undefined if the
 * value is not a number, or is too large to convert without its text.
 */
export function numberOf({ kind, scale }: Column, value: unknown): number | undefined {
  if (kind === "other") return undefined;
  let number: number;
  if (typeof value === "number") number = value;
  else if (typeof value === "bigint") number = Number(value);
  else if (value instanceof Uint8Array) number = fromBigEndian(value);
  else return undefined;
  const divisor = POWERS_OF_TEN[scale];
  if (divisor === undefined || !(Math.abs(number) <= Number.MAX_SAFE_INTEGER)) return undefined;
  // Both operands are exact, so the quotient is rounded as the digits would be. JSON has no -0.
  return number / divisor + 0;
}

/** Same as `numberOf` for a range of values, with NaN in place of undefined. */
export function numbersOf(
  column: Column,
  values: ArrayLike<unknown>,
  first: number,
  into: Float64Array,
): void {
  const divisor = POWERS_OF_TEN[column.scale];
  if (values instanceof BigInt64Array && column.kind !== "other" && divisor !== undefined) {
    const halves = new Int32Array(values.buffer, values.byteOffset + 8 * first, 2 * into.length);
    return fromHalves(halves, divisor, into);
  }
  for (let at = 0; at < into.length; at++) into[at] = numberOf(column, values[first + at]) ?? NaN;
}

/** Converts little-endian 64-bit integers without creating a bigint for each. */
function fromHalves(halves: Int32Array, divisor: number, into: Float64Array): void {
  for (let at = 0; at < into.length; at++) {
    const low = halves[2 * at]!;
    into[at] = low / divisor;
    if (halves[2 * at + 1] === low >> 31) continue;
    const number = (low >>> 0) + 2 ** 32 * halves[2 * at + 1]!;
    into[at] = Math.abs(number) <= Number.MAX_SAFE_INTEGER ? number / divisor : NaN;
  }
}
