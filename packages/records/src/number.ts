import { is, type OptionRules } from "@quorate/runtime/options/internal";
import { RecordsError, validate } from "./records-error.ts";

/** The separators of numbers in text. */
export interface NumberFormat {
  /**
   * The decimal separator.
   *
   * @default ".", but either one in CSV with semicolons, where `1.234` is rejected as ambiguous
   */
  readonly decimal?: "." | ",";
  /**
   * The separator between groups of three digits. `" "` matches any kind of space. By default,
   * `1,234.5`, `1 234.5` and `1,234,567` are read, and `1,234` is rejected as ambiguous.
   */
  readonly thousands?: "." | "," | " " | "'";
}

export const NUMBER_FORMAT_RULES: OptionRules<NumberFormat> = {
  decimal: is.oneOf(".", ","),
  thousands: is.oneOf(".", ",", " ", "'"),
};

/** Full-width signs, separators, digits and exponents, as East Asian keyboards type them. */
const FULL_WIDTH = /[\uff0b-\uff0e\uff10-\uff19\uff25\uff45]/g;
const PLAIN = /^[+-]?(\d+\.?\d*|\.\d+)([eE][+-]?\d+)?$/;
/** Its separator could be the decimal one, or that of thousands. */
const ONE_GROUP = /^[+-]?[1-9]\d{0,2}[.,]\d{3}$/;
/** Digits whose separator can only be that of thousands, because it repeats or a fraction follows. */
const COMMA_GROUPS = /^[+-]?[1-9]\d{0,2}(?:(?:,\d{3})+\.\d+|(?:,\d{3}){2,})$/;
const POINT_GROUPS = /^[+-]?[1-9]\d{0,2}(?:(?:\.\d{3})+,\d+|(?:\.\d{3}){2,})$/;
const SPACE_GROUPS = /^[+-]?[1-9]\d{0,2}(?:\s\d{3})+[.,]\d+$/;
const SPACES = /[\s\u00a0\u2009\u202f]/g;

/**
 * Returns a function that parses numbers as people and spreadsheets write them. That function
 * throws `invalid-record` for text that is not a number, and for an integer beyond 2^53.
 *
 * @throws {RecordsError} `invalid-option`
 */
export function numberReader(format?: NumberFormat): (text: string) => number {
  return numberReaderOf(validate.options("numberReader", format, NUMBER_FORMAT_RULES));
}

/** Whether numbers may have a decimal point or comma. Semicolons are usual where it is a comma. */
export function isDecimalUnknown(format: NumberFormat | undefined, delimiter = ""): boolean {
  return delimiter.startsWith(";") && !format?.decimal && !format?.thousands;
}

/**
 * Same as `numberReader`, for options that are already validated and may have further keys.
 *
 * @param delimiter The field delimiter, if the numbers are in CSV.
 */
export function numberReaderOf(
  format: NumberFormat = {},
  delimiter?: string,
): (text: string) => number {
  const { decimal = ".", thousands } = format;
  const isUnknown = isDecimalUnknown(format, delimiter);
  if (thousands === decimal) {
    throw new RecordsError(
      "invalid-option",
      `decimal and thousands must differ, but both are ${JSON.stringify(decimal)}`,
    );
  }
  const escaped = thousands === "." ? "\\." : thousands;
  const groups = thousands && new RegExp(`^[+-]?\\d{1,3}(${escaped}\\d{3})+(?![\\d${escaped}])`);
  const read = (text: string): number => {
    let plain = text.trim().replace("\u2212", "-");
    if (thousands) {
      if (thousands === " ") plain = plain.replace(SPACES, " ");
      if (thousands === "'") plain = plain.replaceAll("\u2019", "'");
      if ((groups as RegExp).test(plain)) plain = plain.replaceAll(thousands, "");
    } else if (SPACE_GROUPS.test(plain)) plain = plain.replace(SPACES, "");
    if (isUnknown && ONE_GROUP.test(plain)) throw ambiguous(text, "a file with semicolons");
    const isComma = isUnknown ? hasDecimalComma(plain) : decimal === ",";
    if (!thousands && (isComma ? POINT_GROUPS : COMMA_GROUPS).test(plain)) {
      plain = plain.replaceAll(isComma ? "." : ",", "");
    }
    // With a decimal comma, any remaining point makes the number invalid.
    if (isComma) plain = plain.includes(".") ? "" : plain.replace(",", ".");
    if (PLAIN.test(plain)) return exact(Number(plain), plain, text);
    if (delimiter && !format.decimal && !thousands && ONE_GROUP.test(plain))
      throw ambiguous(text, "this file");
    const narrow = text.replace(FULL_WIDTH, (character) => character.normalize("NFKC"));
    if (narrow === text) throw notNumber(text, thousands);
    return read(narrow);
  };
  return read;
}

function hasDecimalComma(plain: string): boolean {
  return plain.includes(",") ? !COMMA_GROUPS.test(plain) : POINT_GROUPS.test(plain);
}

/** The doubt concerns the whole file, so this is no error of one record, which could be skipped. */
function ambiguous(text: string, file: string): RecordsError {
  const message =
    `${text.trim()} could be a fraction or thousands in ${file}; ` +
    'set decimal: "." and thousands: ",", or decimal: "," and thousands: "."';
  return new RecordsError("invalid-input", message);
}

/** Rejects integers beyond 2^53, which would be rounded, and numbers that overflow. */
function exact(value: number, plain: string, text: string): number {
  if (Number.isSafeInteger(value) || /[.eE]/.test(plain)) {
    if (Number.isFinite(value)) return value;
  }
  const message = `${text.trim().slice(0, SHOWN_CHARACTERS)} has more digits than a number can hold exactly; read it as text`;
  throw new RecordsError("invalid-record", message);
}

function notNumber(text: string, thousands: string | undefined): RecordsError {
  const shown =
    text.trim() === "" ? "an empty field" : JSON.stringify(text.slice(0, SHOWN_CHARACTERS));
  const hint =
    !thousands && /^\s*[+-]?[\d.,' ]*\d\s*$/.test(text)
      ? "; set the decimal and thousands options to the separators that the file uses"
      : "";
  return new RecordsError("invalid-record", `${shown} is not a number${hint}`);
}

const SHOWN_CHARACTERS = 40;
