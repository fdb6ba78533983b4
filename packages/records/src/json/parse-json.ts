/** `JSON.parse` without its silent rounding of integers beyond 2^53, such as 19-digit IDs. */
import { is, messageOf, type OptionRules } from "@quorate/runtime/options/internal";
import { RecordsError } from "../records-error.ts";

/**
 * How to read a JSON integer that is too large for a JavaScript number.
 *
 * - `reject`: the record is invalid, unless the nearest number prints with the same digits.
 * - `text`: the integer becomes a string of its digits.
 * - `bigint`: the integer becomes a `bigint`.
 * - `round`: the integer becomes the nearest number, as with `JSON.parse`.
 */
export type LargeIntegers = "reject" | "text" | "bigint" | "round";

export interface JsonOptions {
  /**
   * How to read integers beyond 2^53 in whole JSON values and in fields of the type `"json"`.
   * `"round"` also applies to fields of the type `"number"`.
   *
   * @default "reject"
   */
  readonly largeIntegers?: LargeIntegers | undefined;
}

export const JSON_OPTION_RULES: OptionRules<JsonOptions> = {
  largeIntegers: is.oneOf("reject", "text", "bigint", "round"),
};

/**
 * A quick prefilter for large integers. Repeating the digit class instead of using a count lets the
 * regular expression engine skip most characters.
 */
const SIXTEEN_DIGITS = /\d\d\d\d\d\d\d\d\d\d\d\d\d\d\d\d/;
/** A finer filter, which excludes fractions and most digits in strings. */
const LONG_INTEGER = /(?:^|[\s:,[])-?\d{16,}(?![\d.eE])/;
const SHOWN_CHARACTERS = 40;

/**
 * Parses one JSON value.
 *
 * @throws {RecordsError} `invalid-record`
 */
export function parseJson(text: string, largeIntegers: LargeIntegers = "reject"): unknown {
  if (largeIntegers === "round" || !mayHaveLargeInteger(text)) return parse(text);
  return parse(text, (_key, value, { source = "" } = {}) => {
    if (typeof value !== "number" || !isLargeInteger(source)) return value;
    if (largeIntegers === "text") return source;
    if (largeIntegers === "bigint") return BigInt(source);
    if (!wouldBeRounded(source)) return value;
    const message =
      `the integer ${source.slice(0, SHOWN_CHARACTERS)} is too large for a JavaScript ` +
      'number and would be rounded; set largeIntegers to "text", "bigint" or "round"';
    throw new RecordsError("invalid-record", message);
  });
}

type Reviver = (key: string, value: unknown, context?: { readonly source?: string }) => unknown;

/** Matches a line of a pretty-printed document: a bracket, a member, or a trailing comma. */
const DOCUMENT_LINE = /^\s*([[{]\s*$|[\]}],?\s*$|"[^"]*"\s*:|\[\s*\{)|,\s*$/;

function parse(text: string, reviver?: Reviver): unknown {
  try {
    return JSON.parse(text, reviver);
  } catch (cause) {
    if (cause instanceof RecordsError) throw cause;
    // A reviver is called recursively, which exhausts the stack after a few thousand levels.
    if (cause instanceof RangeError)
      throw new RecordsError("invalid-record", "the record is nested too deeply", { cause });
    const hint = DOCUMENT_LINE.test(text)
      ? "; this looks like one document that spans several lines, so read it with jsonArray if " +
        "it is an array, or convert it with jq -c"
      : "";
    throw new RecordsError("invalid-record", `invalid JSON: ${messageOf(cause)}${hint}`, { cause });
  }
}

/** Parses a JSON object. Large integers are rounded, so read them with `memberSources`. */
export function parseObject(text: string): Readonly<Record<string, unknown>> {
  const value = parse(text);
  if (Array.isArray(value)) {
    const message =
      "the record is a JSON array, not an object; to read each element as a record, use jsonArray";
    throw new RecordsError("invalid-record", message);
  }
  if (typeof value !== "object" || value === null) {
    const message = `the record is ${text.trim().slice(0, SHOWN_CHARACTERS)}, not a JSON object`;
    throw new RecordsError("invalid-record", message);
  }
  return value as Readonly<Record<string, unknown>>;
}

export function mayHaveLargeInteger(text: string): boolean {
  return SIXTEEN_DIGITS.test(text) && LONG_INTEGER.test(text);
}

function isLargeInteger(token: string): boolean {
  return /^-?\d{16,}$/.test(token) && !Number.isSafeInteger(Number(token));
}

/** Whether a JSON number is an integer whose digits change when it becomes a JavaScript number. */
export function wouldBeRounded(source: string): boolean {
  return isLargeInteger(source) && String(Number(source)) !== source;
}

/** Returns the source text of each member of a valid JSON object. The last duplicate wins. */
export function memberSources(text: string): Map<string, string> {
  const sources = new Map<string, string>();
  let depth = 0;
  let name: string | undefined;
  let valueStart = 0;
  for (const { text: token, start } of tokensOf(text)) {
    if (depth === 1) {
      if (token === "," || token === "}") {
        if (name !== undefined) sources.set(name, text.slice(valueStart, start).trim());
        name = undefined;
      } else if (token === ":") valueStart = start + 1;
      else name ??= JSON.parse(token) as string;
    }
    if (token === "{" || token === "[") depth += 1;
    else if (token === "}" || token === "]") depth -= 1;
  }
  return sources;
}

/** Removes the whitespace between the tokens of valid JSON. */
export function compactJson(text: string): string {
  return Array.from(tokensOf(text), (token) => token.text).join("");
}

interface Token {
  readonly text: string;
  readonly start: number;
}

/** Yields the strings, punctuation and literals of valid JSON. */
function* tokensOf(text: string): Generator<Token> {
  const pattern = /["{}[\]:,]|[^\s"{}[\]:,]+/g;
  for (let match = pattern.exec(text); match; match = pattern.exec(text)) {
    const start = match.index;
    if (match[0] === '"') {
      // A regular expression for strings would overflow the stack on a long one.
      let end = start + 1;
      while (text[end] !== '"') end += text[end] === "\\" ? 2 : 1;
      pattern.lastIndex = end + 1;
    }
    yield { text: text.slice(start, pattern.lastIndex), start };
  }
}
