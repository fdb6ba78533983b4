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
  const value = parseRounding(text);
  if (largeIntegers === "round" || !mayHaveLargeInteger(text)) return value;
  const large = Array.from(tokensOf(text)).filter((token) => isLargeInteger(token.text));
  if (largeIntegers === "reject") {
    const rounded = large.find((token) => wouldBeRounded(token.text));
    if (!rounded) return value;
    const message =
      `the integer ${rounded.text.slice(0, SHOWN_CHARACTERS)} is too large for a JavaScript ` +
      'number and would be rounded; set largeIntegers to "text", "bigint" or "round"';
    throw new RecordsError("invalid-record", message);
  }
  if (large.length === 0) return value;
  let quoted = "";
  let from = 0;
  for (const token of large) {
    quoted += `${text.slice(from, token.start)}"${token.text}"`;
    from = token.start + token.text.length;
  }
  const withStrings: unknown = JSON.parse(quoted + text.slice(from));
  return largeIntegers === "text" ? withStrings : restoreBigints(value, withStrings);
}

/** Converts each string in `quoted` that is a number in `rounded`, which has the same shape. */
function restoreBigints(rounded: unknown, quoted: unknown): unknown {
  if (typeof rounded === "number" && typeof quoted === "string") return BigInt(quoted);
  if (typeof quoted !== "object" || quoted === null) return quoted;
  const members = quoted as Record<string, unknown>;
  for (const key of Object.keys(members)) {
    members[key] = restoreBigints((rounded as Record<string, unknown>)[key], members[key]);
  }
  return members;
}

/** Matches a line of a pretty-printed document: a bracket, a member, or a trailing comma. */
const DOCUMENT_LINE = /^\s*([[{]\s*$|[\]}],?\s*$|"[^"]*"\s*:|\[\s*\{)|,\s*$/;

function parseRounding(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch (cause) {
    const hint = DOCUMENT_LINE.test(text)
      ? "; this looks like one document that spans several lines, so read it with jsonArray if " +
        "it is an array, or convert it with jq -c"
      : "";
    throw new RecordsError("invalid-record", `invalid JSON: ${messageOf(cause)}${hint}`, { cause });
  }
}

/** Parses a JSON object. Large integers are rounded, so read them with `memberSources`. */
export function parseObject(text: string): Readonly<Record<string, unknown>> {
  const value = parseRounding(text);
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
