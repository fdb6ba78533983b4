/**
 * Formats dates and timestamps as ISO 8601 in UTC. `Date.toISOString` and BigInt arithmetic take
 * over a microsecond per value, so the years 0 to 9999 are formatted with integer arithmetic.
 */

/** The number of fraction digits of a second that a timestamp stores. */
export type Precision = 3 | 6 | 9;

const MS_PER_DAY = 86_400_000;
const TICKS_PER_MS = { 3: 1, 6: 1_000, 9: 1_000_000 };
/** 0000-01-01 and 9999-12-31, in days since 1970. */
const FIRST_DAY = -719_528;
const LAST_DAY = 2_932_896;
const JULIAN_DAY_OF_1970 = 2_440_588;
const ZERO = 0x30;

/**
 * Reused arrays of character codes. A string that is built from them is flat, whereas V8 must copy
 * a concatenated string before it can compare it.
 */
const DATE = codesOf("0000-00-00");
const TIMESTAMPS = {
  3: codesOf("0000-00-00T00:00:00.000Z"),
  6: codesOf("0000-00-00T00:00:00.000000Z"),
  9: codesOf("0000-00-00T00:00:00.000000000Z"),
};
const INT64 = new DataView(new ArrayBuffer(8));

/** Formats days since 1970. */
export function formatDate(days: number): string {
  if (days < FIRST_DAY || days > LAST_DAY) return formatDistant(days * MS_PER_DAY).split("T")[0]!;
  writeDate(DATE, days);
  return String.fromCharCode(...DATE);
}

/** Formats a 64-bit count since 1970, with three digits of fraction unless the value has more. */
export function formatTimestamp(ticks: bigint, precision: Precision): string {
  INT64.setBigInt64(0, ticks, true);
  return formatTicks(INT64, 0, precision, 0);
}

/** Formats the INT96 timestamp at an offset: the nanoseconds of the day, then the Julian day. */
export function formatInt96(view: DataView, offset: number): string {
  const days = view.getInt32(offset + 8, true) - JULIAN_DAY_OF_1970;
  return formatTicks(view, offset, 9, days * MS_PER_DAY);
}

/** Formats the 64-bit count at an offset, which starts at `originMs`. */
function formatTicks(
  view: DataView,
  offset: number,
  precision: Precision,
  originMs: number,
): string {
  // Long division of the two halves, in which every step is exact.
  const perMs = TICKS_PER_MS[precision];
  const high = view.getInt32(offset + 4, true);
  const highMs = Math.floor(high / perMs);
  const low = (high - highMs * perMs) * 2 ** 32 + view.getUint32(offset, true);
  const lowMs = Math.floor(low / perMs);
  return formatInstant(originMs + highMs * 2 ** 32 + lowMs, low - lowMs * perMs, precision);
}

/** @param rest The ticks after the millisecond. */
function formatInstant(ms: number, rest: number, precision: Precision): string {
  const digits = rest === 0 ? 3 : precision;
  const days = Math.floor(ms / MS_PER_DAY);
  if (days < FIRST_DAY || days > LAST_DAY) {
    const fraction = rest === 0 ? "" : String(rest).padStart(digits - 3, "0");
    return formatDistant(ms).replace("Z", `${fraction}Z`);
  }
  const codes = TIMESTAMPS[digits];
  const msOfDay = ms - days * MS_PER_DAY;
  const seconds = quotient(msOfDay, 1_000);
  writeDate(codes, days);
  writeTwoDigits(codes, 11, quotient(seconds, 3_600));
  writeTwoDigits(codes, 14, quotient(seconds, 60) % 60);
  writeTwoDigits(codes, 17, seconds % 60);
  writeThreeDigits(codes, 20, msOfDay - seconds * 1_000);
  if (digits > 3) writeThreeDigits(codes, 20 + digits - 3, (rest | 0) % 1_000);
  if (digits > 6) writeThreeDigits(codes, 23, quotient(rest, 1_000));
  return String.fromCharCode(...codes);
}

/** Formats a time whose year has a sign and six digits. */
function formatDistant(ms: number): string {
  const date = new Date(ms);
  // DuckDB and PostgreSQL store infinite dates as the largest values of the type.
  if (Number.isNaN(date.getTime())) return ms < 0 ? "-infinity" : "infinity";
  return date.toISOString();
}

/** Howard Hinnant's `civil_from_days`. Its years start in March, so that a leap day comes last. */
function writeDate(codes: number[], days: number): void {
  const sinceEra = days + 865_565; // From March 1 of the year -400. An era has 400 years.
  const era = quotient(sinceEra, 146_097);
  const dayOfEra = sinceEra - era * 146_097;
  const leapDays =
    quotient(dayOfEra, 1_460) - quotient(dayOfEra, 36_524) + quotient(dayOfEra, 146_096);
  const yearOfEra = quotient(dayOfEra - leapDays, 365);
  const dayOfYear = dayOfEra - 365 * yearOfEra - quotient(yearOfEra, 4) + quotient(yearOfEra, 100);
  const sinceMarch = quotient(5 * dayOfYear + 2, 153);
  const month = sinceMarch < 10 ? sinceMarch + 3 : sinceMarch - 9;
  const year = (era - 1) * 400 + yearOfEra + (month <= 2 ? 1 : 0);
  writeTwoDigits(codes, 0, quotient(year, 100));
  writeTwoDigits(codes, 2, year % 100);
  writeTwoDigits(codes, 5, month);
  writeTwoDigits(codes, 8, dayOfYear - quotient(153 * sinceMarch + 2, 5) + 1);
}

function writeThreeDigits(codes: number[], at: number, value: number): void {
  codes[at] = ZERO + quotient(value, 100);
  writeTwoDigits(codes, at + 1, (value | 0) % 100);
}

function writeTwoDigits(codes: number[], at: number, value: number): void {
  codes[at] = ZERO + quotient(value, 10);
  codes[at + 1] = ZERO + ((value | 0) % 10);
}

/** Divides integers from 0 to 2^31 - 1. */
function quotient(dividend: number, divisor: number): number {
  return ((dividend | 0) / divisor) | 0;
}

function codesOf(text: string): number[] {
  return Array.from(text, (character) => character.charCodeAt(0));
}
