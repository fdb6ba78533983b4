/**
 * Locates selected fields in JSON objects, and only validates the others.
 *
 * Each parsing function takes the address of a value's first byte. It returns the address after
 * the value, or 0 if it cannot parse it.
 */
import {
  CELL_BYTES,
  clearCells,
  EXACT,
  FIELD_BYTES,
  IRREGULAR,
  JSON,
  NAME,
  NAME_LENGTH,
  NEXT,
  plainEnd,
  REGULAR,
  setCell,
  textKind,
} from "./cells";

const SPACE: u8 = 0x20;
const QUOTE: u8 = 0x22;
const COMMA: u8 = 0x2c;
const MINUS: u8 = 0x2d;
const POINT: u8 = 0x2e;
const SLASH: u8 = 0x2f;
const ZERO: u8 = 0x30;
const COLON: u8 = 0x3a;
const OPEN_LIST: u8 = 0x5b;
const BACKSLASH: u8 = 0x5c;
const CLOSE_LIST: u8 = 0x5d;
const OPEN: u8 = 0x7b;
const CLOSE: u8 = 0x7d;

const BUCKET_BITS: u32 = 9;
const MAX_DEPTH: i32 = 64;
/** A double represents every integer of this many digits exactly. */
const MAX_DIGITS: usize = 15;

let fields: usize = 0;
let fieldsEnd: usize = 0;
/** A hash table of field names. Each bucket holds the address of its first field. */
let buckets: usize = 0;
/** The cells of the current record. */
let row: usize = 0;
/** The entry of the next member if all members so far were the fields in their order, or 0. */
let expected: usize = 0;

/** Registers the names of `count` field entries at `at`. `table` is memory for the hash buckets. */
export function useNames(at: usize, count: usize, table: usize): void {
  fields = at;
  fieldsEnd = at + count * FIELD_BYTES;
  buckets = table;
  memory.fill(table, 0, 4 << BUCKET_BITS);
  for (let field = fields; field < fieldsEnd; field += FIELD_BYTES) {
    const bucket = table + bucketOf(<usize>load<u32>(field, NAME), load<u32>(field, NAME_LENGTH));
    store<u32>(field, load<u32>(bucket), NEXT);
    store<u32>(bucket, <u32>field);
  }
}

/** Fills a cell per field, and one flag, for each of the `count` pairs of addresses in `ranges`. */
export function scanJson(ranges: usize, count: usize, cells: usize, flags: usize): void {
  const fieldCount = (fieldsEnd - fields) / FIELD_BYTES;
  for (let index: usize = 0; index < count; index++) {
    const end = <usize>load<u32>(ranges + 8 * index, 4);
    row = cells + index * fieldCount * CELL_BYTES;
    expected = fields;
    clearCells(row, fieldCount);
    const close = object(load<u32>(ranges + 8 * index), true, 0);
    const isValid = close != 0 && close <= end && afterSpaces(close) >= end;
    if (!isValid) clearCells(row, fieldCount);
    store<u8>(flags + index, !isValid ? IRREGULAR : expected == fieldsEnd ? EXACT : REGULAR);
  }
}

function object(start: usize, isTopLevel: bool, depth: i32): usize {
  if (load<u8>(start) != OPEN || depth > MAX_DEPTH) return 0;
  let at = afterSpaces(start + 1);
  if (load<u8>(at) == CLOSE) return at + 1;
  while (load<u8>(at) == QUOTE) {
    const name = at + 1;
    const nameEnd = plainEnd(name);
    if (load<u8>(nameEnd) != QUOTE) return 0;
    at = nameEnd + 1;
    if (load<u8>(at) != COLON) {
      at = afterSpaces(at);
      if (load<u8>(at) != COLON) return 0;
    }
    at = afterSpaces(at + 1);
    const field = isTopLevel ? fieldOf(name, <u32>(nameEnd - name)) : 0;
    if (isTopLevel) expected = field && field == expected ? field + FIELD_BYTES : 0;
    if (field) {
      at = readValue(field, at);
    } else if (load<u8>(at) == QUOTE) {
      const end = plainEnd(at + 1);
      at = load<u8>(end) == QUOTE ? end + 1 : stringEnd(at);
    } else {
      at = skipValue(at, depth + 1);
    }
    if (!at) return 0;
    at = afterSpaces(at);
    const next = load<u8>(at);
    if (next == CLOSE) return at + 1;
    if (next != COMMA) return 0;
    at = afterSpaces(at + 1);
  }
  return 0;
}

function list(start: usize, depth: i32): usize {
  if (depth > MAX_DEPTH) return 0;
  let at = afterSpaces(start + 1);
  if (load<u8>(at) == CLOSE_LIST) return at + 1;
  for (let isOpen = true; isOpen; at = afterSpaces(at + 1)) {
    at = skipValue(at, depth + 1);
    if (!at) return 0;
    at = afterSpaces(at);
    const next = load<u8>(at);
    if (next == CLOSE_LIST) return at + 1;
    if (next != COMMA) return 0;
  }
  return 0;
}

function fieldOf(name: usize, length: u32): usize {
  let field = <usize>load<u32>(buckets + bucketOf(name, length));
  while (field && (load<u32>(field, NAME_LENGTH) != length || !isSame(field, name, length))) {
    field = <usize>load<u32>(field, NEXT);
  }
  return field;
}

function bucketOf(name: usize, length: u32): usize {
  // Numbered names, such as c1 to c500, differ only at their ends.
  const last: u32 =
    length == 0 ? 0 : load<u32>(name + length - 4) >>> (length < 4 ? 32 - 8 * length : 0);
  return (<usize>(((last + length) * 0x9e3779b1) >>> (32 - BUCKET_BITS))) << 2;
}

function isSame(field: usize, name: usize, length: u32): bool {
  const wanted = <usize>load<u32>(field, NAME);
  for (let at: u32 = 0; at < length; at += 16) {
    const equal = i8x16.bitmask(i8x16.eq(v128.load(wanted + at), v128.load(name + at)));
    const compared = length - at >= 16 ? 0xffff : (1 << (length - at)) - 1;
    if ((equal & compared) != compared) return false;
  }
  return true;
}

/** Parses the value of a selected field into its cell. */
function readValue(field: usize, start: usize): usize {
  const cell = row + ((field - fields) / FIELD_BYTES) * CELL_BYTES;
  const first = load<u8>(start);
  if (first == QUOTE) {
    const end = plainEnd(start + 1);
    if (load<u8>(end) == QUOTE) {
      setCell(cell, textKind(field, start + 1, end), start + 1, end, NaN);
      return end + 1;
    }
  } else if (first == MINUS || first - ZERO <= 9) {
    const end = readNumber(cell, start);
    if (end) return end;
  }
  const end = skipValue(start, 1);
  setCell(cell, JSON, start, end, NaN);
  return end;
}

/** Parses a number of up to 15 digits without an exponent. Returns 0 for any other. */
function readNumber(cell: usize, start: usize): usize {
  const isNegative = load<u8>(start) == MINUS;
  const digits = start + <usize>isNegative;
  let at = digits;
  let value: u64 = 0;
  let digit = load<u8>(at) - ZERO;
  while (digit <= 9) {
    value = value * 10 + digit;
    digit = load<u8>(++at) - ZERO;
  }
  const whole = at - digits;
  if (whole == 0 || whole > MAX_DIGITS || (whole > 1 && load<u8>(digits) == ZERO)) return 0;
  let number = <f64>value;
  if (load<u8>(at) == POINT) {
    let unit: f64 = 1;
    const fraction = ++at;
    digit = load<u8>(at) - ZERO;
    while (digit <= 9) {
      value = value * 10 + digit;
      unit *= 10;
      digit = load<u8>(++at) - ZERO;
    }
    if (at == fraction || whole + (at - fraction) > MAX_DIGITS) return 0;
    // Both operands are exact, so the quotient is correctly rounded.
    number = <f64>value / unit;
  }
  const next = load<u8>(at) | 0x20;
  if (next == 0x65 || (isNegative && value == 0)) return 0;
  setCell(cell, JSON, start, at, isNegative ? -number : number);
  return at;
}

/** Validates and skips a value of any kind. */
function skipValue(start: usize, depth: i32): usize {
  const first = load<u8>(start);
  if (first == QUOTE) return stringEnd(start);
  if (first == OPEN) return object(start, false, depth);
  if (first == OPEN_LIST) return list(start, depth);
  if (first == 0x74) return load<u32>(start) == 0x65757274 ? start + 4 : 0; // true
  if (first == 0x6e) return load<u32>(start) == 0x6c6c756e ? start + 4 : 0; // null
  if (first == 0x66) return load<u32>(start + 1) == 0x65736c61 ? start + 5 : 0; // false
  return numberEnd(start);
}

function numberEnd(start: usize): usize {
  let at = start + <usize>(load<u8>(start) == MINUS);
  const isZero = load<u8>(at) == ZERO;
  let end = digitsEnd(at);
  if (end == at || (isZero && end > at + 1)) return 0;
  if (load<u8>(end) == POINT) {
    at = end + 1;
    end = digitsEnd(at);
    if (end == at) return 0;
  }
  if ((load<u8>(end) | 0x20) == 0x65) {
    at = end + 1;
    const sign = load<u8>(at);
    if (sign == MINUS || sign == 0x2b) at++;
    end = digitsEnd(at);
    if (end == at) return 0;
  }
  return end;
}

function digitsEnd(start: usize): usize {
  let at = start;
  while (load<u8>(at) - ZERO <= 9) at++;
  return at;
}

function stringEnd(start: usize): usize {
  let at = plainEnd(start + 1);
  while (load<u8>(at) == BACKSLASH) {
    const escaped = load<u8>(at + 1);
    if (escaped == 0x75) {
      for (let digit: usize = 2; digit < 6; digit++) if (!isHex(load<u8>(at + digit))) return 0;
      at = plainEnd(at + 6);
    } else {
      if (!isEscape(escaped)) return 0;
      at = plainEnd(at + 2);
    }
  }
  return load<u8>(at) == QUOTE ? at + 1 : 0;
}

function isHex(byte: u8): bool {
  return byte - ZERO <= 9 || (byte | 0x20) - 0x61 <= 5;
}

/** One of `" \ / b f n r t`. */
function isEscape(byte: u8): bool {
  return (
    byte == QUOTE ||
    byte == BACKSLASH ||
    byte == SLASH ||
    byte == 0x62 ||
    byte == 0x66 ||
    byte == 0x6e ||
    byte == 0x72 ||
    byte == 0x74
  );
}

function afterSpaces(start: usize): usize {
  return load<u8>(start) > SPACE ? start : skipSpaces(start);
}

function skipSpaces(start: usize): usize {
  let at = start;
  while (isSpace(load<u8>(at))) at++;
  return at;
}

function isSpace(byte: u8): bool {
  return byte == SPACE || byte == 0x0a || byte == 0x0d || byte == 0x09;
}
