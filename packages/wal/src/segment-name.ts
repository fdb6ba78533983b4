const DIGITS = 16;
const SEGMENT_NAME = /^(\d{16})\.wal$/;
const TEMPORARY_NAME = /^([1-9]\d{0,14})\.wal\.tmp$/;

/** Names are zero-padded, so they sort in numeric order. */
export function segmentName(number: number): string {
  return `${String(number).padStart(DIGITS, "0")}.wal`;
}

/** Parses a `segmentName`. Returns `undefined` for any other name. */
export function segmentNumber(name: string): number | undefined {
  return parseNumber(SEGMENT_NAME, name);
}

/** The name of a segment while it is being created. */
export function temporaryName(number: number): string {
  return `${number}.wal.tmp`;
}

/** Parses a `temporaryName`. Returns `undefined` for any other name. */
export function temporaryNumber(name: string): number | undefined {
  return parseNumber(TEMPORARY_NAME, name);
}

function parseNumber(pattern: RegExp, name: string): number | undefined {
  const digits = pattern.exec(name)?.[1];
  return digits === undefined ? undefined : Number(digits);
}
