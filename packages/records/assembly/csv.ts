/** Scans CSV rows in which each field is a range of bytes, with or without quotes around it. */
import {
  CELL_BYTES,
  clearCells,
  COLUMN,
  FIELD_BYTES,
  IRREGULAR,
  plainEnd,
  REGULAR,
  setCell,
  textKind,
  WANTS,
  WANTS_NUMBER,
} from "./cells";

const QUOTE: u8 = 0x22;
const MINUS: u8 = 0x2d;
const ZERO: u32 = 0x30;
/** A double represents every integer of this many digits exactly. */
const MAX_DIGITS: usize = 15;

/**
 * Fills `fieldCount` cells and one flag for each of the `count` pairs of addresses in `ranges`.
 *
 * @param borders Memory for the addresses of one row's delimiters.
 * @param decimal The byte of the decimal separator, or -1.
 */
export function scanCsv(
  ranges: usize,
  count: usize,
  fields: usize,
  fieldCount: usize,
  cells: usize,
  flags: usize,
  borders: usize,
  width: usize,
  delimiter: u8,
  hasQuoting: bool,
  decimal: i32,
): void {
  for (let row: usize = 0; row < count; row++) {
    const range = ranges + 8 * row;
    const isRegular = split(
      load<u32>(range),
      load<u32>(range, 4),
      borders,
      width,
      delimiter,
      hasQuoting,
    );
    store<u8>(flags + row, isRegular ? REGULAR : IRREGULAR);
    let cell = cells + row * fieldCount * CELL_BYTES;
    for (let field = fields; field < fields + fieldCount * FIELD_BYTES; field += FIELD_BYTES) {
      const column = load<i32>(field, COLUMN);
      if (isRegular && column >= 0) {
        let start = <usize>load<u32>(borders + 4 * column) + 1;
        let end = <usize>load<u32>(borders + 4 * column, 4);
        if (hasQuoting && start < end && load<u8>(start) == QUOTE) {
          start++;
          end--;
        }
        const number = load<u32>(field, WANTS) & WANTS_NUMBER ? numberAt(start, end, decimal) : NaN;
        setCell(cell, textKind(field, start, end), start, end, number);
      } else {
        clearCells(cell, 1);
      }
      cell += CELL_BYTES;
    }
  }
}

/**
 * Writes the address before each field, and the row's end. Returns false for a row with an escape,
 * a quoted line end or another number of fields.
 */
function split(
  start: usize,
  end: usize,
  borders: usize,
  width: usize,
  delimiter: u8,
  hasQuoting: bool,
): bool {
  const last = borders + 4 * width;
  let at = start;
  let to = borders + 4;
  store<u32>(borders, at - 1);
  while (at < end && to <= last) {
    const inRow: u64 = end - at >= 64 ? u64.MAX_VALUE : ((<u64>1) << (end - at)) - 1;
    const quotes: u64 = hasQuoting ? positionsOf(at, QUOTE) & inRow : 0;
    const beforeQuote = (quotes - 1) & ~quotes;
    let found = positionsOf(at, delimiter) & inRow & beforeQuote;
    const next = to + 4 * <usize>popcnt(found);
    // Writing too many costs less than a mispredicted branch for each field.
    for (; to < next; to += 16) {
      store<u32>(to, at + <u32>ctz(found));
      store<u32>(to, at + <u32>ctz((found &= found - 1)), 4);
      store<u32>(to, at + <u32>ctz((found &= found - 1)), 8);
      store<u32>(to, at + <u32>ctz((found &= found - 1)), 12);
      found &= found - 1;
    }
    to = next;
    at += quotes ? <usize>ctz(quotes) + 1 : 64;
    const opensField = quotes != 0 && <usize>load<u32>(to - 4) + 2 == at;
    if (!opensField) continue;
    at = plainEnd(at) + 1;
    if (at > end || load<u8>(at - 1) != QUOTE || (at < end && load<u8>(at) != delimiter))
      return false;
  }
  store<u32>(last, end);
  return to == last;
}

/** Returns one bit for each of the next 64 bytes, which is set if it equals `byte`. */
function positionsOf(at: usize, byte: u8): u64 {
  const wanted = i8x16.splat(<i8>byte);
  return (
    <u64>i8x16.bitmask(i8x16.eq(v128.load(at), wanted)) |
    ((<u64>i8x16.bitmask(i8x16.eq(v128.load(at, 16), wanted))) << 16) |
    ((<u64>i8x16.bitmask(i8x16.eq(v128.load(at, 32), wanted))) << 32) |
    ((<u64>i8x16.bitmask(i8x16.eq(v128.load(at, 48), wanted))) << 48)
  );
}

/** Parses a field such as `-12.5`. Returns NaN for any other form, too many digits, and -0. */
function numberAt(start: usize, end: usize, decimal: i32): f64 {
  const isNegative = start < end && load<u8>(start) == MINUS;
  let at = start + <usize>isNegative;
  let digits = end - at;
  let value: i64 = 0;
  let unit: i64 = 1;
  for (; at < end && digitAt(at) <= 9; at++) value = 10 * value + digitAt(at);
  if (at < end) {
    if (<i32>load<u8>(at++) != decimal) return NaN;
    for (digits--; at < end; at++, unit *= 10) {
      if (digitAt(at) > 9) return NaN;
      value = 10 * value + digitAt(at);
    }
  }
  if (digits == 0 || digits > MAX_DIGITS || (isNegative && value == 0)) return NaN;
  // Both operands are exact, so the quotient is correctly rounded.
  return <f64>(isNegative ? -value : value) / <f64>unit;
}

function digitAt(at: usize): u32 {
  return <u32>load<u8>(at) - ZERO;
}
