import { messageOf } from "@quorate/runtime/options/internal";
import { RecordsError } from "../records-error.ts";
import {
  compactJson,
  mayHaveLargeInteger,
  memberSources,
  parseObject,
  wouldBeRounded,
} from "./parse-json.ts";

const SHOWN_CHARACTERS = 40;
/** Matches every fraction that has more digits than a number is sure to hold. */
const LONG_DECIMAL = /(?<![\d.])(?=[\d.]{17})\d+\./;
/**
 * A quick prefilter for `LONG_DECIMAL`. Repeating the character class instead of using a count lets
 * the regular expression engine skip most characters.
 */
const LONG_NUMBER = new RegExp(`${"[\\d.]".repeat(17)}[\\d.]*(?:[eE][+-]?\\d+)?`, "g");
const NO_NUMBERS: ReadonlySet<number> = new Set();

/**
 * One JSON object whose fields are read by name, without losing digits. Every method throws a
 * `RecordsError` with the code `invalid-record`.
 */
export class JsonRecord {
  readonly #text: string;
  readonly #object: Readonly<Record<string, unknown>>;
  // Each is computed once, so that reading all fields takes linear time.
  #sources: Map<string, string> | undefined;
  #longNumbers: ReadonlySet<number> | undefined;
  #mayHaveLargeInteger: boolean | undefined;

  constructor(text: string) {
    this.#text = text;
    this.#object = parseObject(text);
  }

  /** Returns a field as `JSON.parse` reads it, or undefined if it is missing. */
  value(name: string): unknown {
    return Object.hasOwn(this.#object, name) ? this.#object[name] : undefined;
  }

  /** Returns the source text of a field that exists. */
  source(name: string): string {
    this.#sources ??= memberSources(this.#text);
    return this.#sources.get(name)!;
  }

  /**
   * Returns a string field as it is, and any other field as JSON in which integers are exact. A
   * number field that may have lost digits in parsing is returned as it is written.
   */
  text(name: string): string {
    const value = this.value(name);
    if (typeof value === "string") return value;
    if (value === undefined || value === null) throw missingField(name, value);
    if (typeof value === "number") {
      const isSafe = Math.abs(value) <= Number.MAX_SAFE_INTEGER;
      this.#longNumbers ??= longNumbersIn(this.#text);
      if (isSafe && !this.#longNumbers.has(Math.abs(value))) return String(value);
      const source = this.source(name);
      return isSafe && !LONG_DECIMAL.test(source) ? String(value) : source;
    }
    this.#mayHaveLargeInteger ??= mayHaveLargeInteger(this.#text);
    const isExact = !this.#mayHaveLargeInteger || !mayHaveLargeInteger(this.source(name));
    return isExact ? JSON.stringify(value) : compactJson(this.source(name));
  }

  /** Returns a number field, or a string field converted by `toNumber`. */
  number(name: string, toNumber: (text: string) => number): number {
    const value = this.value(name);
    if (typeof value === "number" && Math.abs(value) <= Number.MAX_SAFE_INTEGER) return value;
    if (value === undefined || value === null) throw missingField(name, value);
    return numberField(name, value, () => this.source(name), toNumber);
  }
}

/** Returns the magnitudes of the long numbers in the text that print differently once parsed. */
function longNumbersIn(text: string): ReadonlySet<number> {
  const sources = text.match(LONG_NUMBER);
  if (!sources) return NO_NUMBERS;
  return new Set(sources.filter((source) => String(Number(source)) !== source).map(Number));
}

/** Converts the value of a field to a number, and rejects one that would lose digits. */
export function numberField(
  name: string,
  value: unknown,
  source: () => string,
  toNumber: (text: string) => number,
): number {
  if (typeof value === "number") {
    if (Math.abs(value) <= Number.MAX_SAFE_INTEGER) return value;
    if (Number.isFinite(value) && !wouldBeRounded(source())) return value;
    const shown = source().slice(0, SHOWN_CHARACTERS);
    throw fieldError(name, `is ${shown}, which a number cannot hold exactly; read it as text`);
  }
  if (typeof value !== "string") throw wrongType(name, source(), "a number");
  try {
    return toNumber(value);
  } catch (error) {
    throw fieldError(name, `cannot be read: ${messageOf(error)}`);
  }
}

export function missingField(name: string, value: null | undefined): RecordsError {
  return fieldError(name, value === null ? "is null" : "is missing");
}

export function wrongType(name: string, source: string, expected: string): RecordsError {
  return fieldError(name, `is ${source.slice(0, SHOWN_CHARACTERS)}, not ${expected}`);
}

function fieldError(name: string, problem: string): RecordsError {
  return new RecordsError("invalid-record", `field ${name} ${problem}`);
}
