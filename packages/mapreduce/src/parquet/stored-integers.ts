/**
 * Converts decimals, timestamps and dates to the integers that Parquet stores. Each function
 * returns `undefined` for a value that it cannot convert exactly.
 */

const DECIMAL = /^([+-]?\d+)(?:\.(\d+))?(?:e([+-]?\d{1,3}))?$/i;
const TIMESTAMP =
  /^((?:\d{4}|[+-]\d{6})-\d\d-(\d\d))(?:[T ](\d\d:\d\d(?::\d\d)?)(\.\d+)?(Z|[+-]\d\d:\d\d)?)?$/;
const MS_PER_DAY = 86_400_000n;
const MAX_INT32 = 2 ** 31 - 1;
const MAX_INT64 = 2n ** 63n - 1n;

/** Returns `value` times 10^`scale`. A number counts as the digits that it prints as. */
export function toUnscaled(value: unknown, scale: number): bigint | undefined {
  if (scale === 0 && Number.isSafeInteger(value)) return BigInt(value as number);
  if (!["number", "bigint", "string"].includes(typeof value)) return undefined;
  const [, whole, fraction = "", exponent = 0] = DECIMAL.exec(String(value)) ?? [];
  if (whole === undefined) return undefined;
  const digits = BigInt(whole + fraction);
  const shift = scale + Number(exponent) - fraction.length;
  const factor = 10n ** BigInt(Math.abs(shift));
  if (shift >= 0) return digits * factor;
  return digits % factor === 0n ? digits / factor : undefined;
}

/** Returns the time since 1970 in units of 10^-`digits` seconds. A time without a zone is UTC. */
export function toTicks(value: unknown, digits: number): bigint | undefined {
  // DuckDB and PostgreSQL store infinite times as the largest values of the type.
  if (value === "infinity") return MAX_INT64;
  if (value === "-infinity") return -MAX_INT64;
  const ms = value instanceof Date ? value.getTime() : value;
  let ticks: bigint | undefined;
  if (typeof ms === "string") ticks = parseTimestamp(ms, digits);
  else if (typeof ms === "bigint" || Number.isSafeInteger(ms)) {
    ticks = BigInt(ms as number | bigint) * 10n ** BigInt(digits - 3);
  }
  return ticks !== undefined && BigInt.asIntN(64, ticks) === ticks ? ticks : undefined;
}

function parseTimestamp(text: string, digits: number): bigint | undefined {
  const [, date, day, time = "00:00", fraction = "", zone = "Z"] = TIMESTAMP.exec(text) ?? [];
  const ms = Date.parse(`${date}T${time}${zone}`);
  const rest = toUnscaled(`0${fraction}`, digits);
  // `Date` turns February 30 into a day in March.
  const isValid = !Number.isNaN(ms) && new Date(`${date}T00:00Z`).getUTCDate() === Number(day);
  return isValid && rest !== undefined ? BigInt(ms) * 10n ** BigInt(digits - 3) + rest : undefined;
}

/** Returns the days since 1970. */
export function toDays(value: unknown): number | undefined {
  if (value === "infinity") return MAX_INT32;
  if (value === "-infinity") return -MAX_INT32;
  const ms = toTicks(value, 3);
  if (ms === undefined || ms % MS_PER_DAY !== 0n) return undefined;
  const days = Number(ms / MS_PER_DAY);
  return Math.abs(days) < MAX_INT32 ? days : undefined;
}
