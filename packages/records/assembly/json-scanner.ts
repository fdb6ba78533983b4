/**
 * Locates selected fields in one JSON object, and only validates the others. This is
 * AssemblyScript, which `pnpm assemble` compiles. `scan` returns false for anything invalid or
 * unusual, and the caller then uses `JSON.parse`.
 *
 * Each parsing function takes the address of a value's first byte. It returns the address after
 * the value, or 0 if it cannot parse it.
 */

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

/** The kinds of value. Must match `Found` in `src/json/json-scanner.ts`. */
const ABSENT: u32 = 0;
const NUMBER: u32 = 1;
const TEXT: u32 = 2;
/** The same short string as in the previous record. */
const SAME_TEXT: u32 = 3;
/** Any other value, which the caller passes to `JSON.parse`. */
const JSON: u32 = 4;

/**
 * The size of a field's entry, followed by the offsets in it: the name and its length, the kind,
 * start and end of the value, the previous short string and its length, the numeric value, and the
 * next field in the same hash bucket.
 */
const FIELD_BYTES: usize = 48;
const NAME: usize = 0;
const NAME_LENGTH: usize = 4;
const FOUND: usize = 8;
const START: usize = 12;
const END: usize = 16;
const LAST_LENGTH: usize = 20;
const LAST: usize = 24;
const VALUE: usize = 32;
const NEXT: usize = 40;

const BUCKETS: u32 = 64;

const NO_LENGTH: u32 = u32.MAX_VALUE;

const MAX_DEPTH: i32 = 64;
/** A double represents every integer of this many digits exactly. */
const MAX_DIGITS: usize = 15;

let fields: usize = 0;
let fieldsEnd: usize = 0;
/** A hash table of field names. Each bucket holds the address of its first field. */
let buckets: usize = 0;
/** The address at which the next unescaped copy of a string is written. */
let unescaped: usize = 0;

/** Registers `count` field entries at `at`. `table` is zeroed memory for the hash buckets. */
export function useFields(at: usize, count: i32, table: usize): void {
  fields = at;
  fieldsEnd = at + <usize>count * FIELD_BYTES;
  buckets = table;
  for (let field = fields; field < fieldsEnd; field += FIELD_BYTES) {
    const bucket = table + bucketOf(<usize>load<u32>(field, NAME), load<u32>(field, NAME_LENGTH));
    store<u32>(field, load<u32>(bucket), NEXT);
    store<u32>(bucket, <u32>field);
  }
}

/** Scans the object in `[start, end)` into the field entries. Returns false on failure. */
export function scan(start: usize, end: usize, spare: usize): bool {
  for (let field = fields; field < fieldsEnd; field += FIELD_BYTES)
    store<u32>(field, ABSENT, FOUND);
  unescaped = spare;
  const close = object(start, true, 0);
  if (close != 0 && close <= end && afterSpaces(close) >= end) return true;
  // The caller will not see these strings, so the next record must not refer back to them.
  for (let field = fields; field < fieldsEnd; field += FIELD_BYTES)
    store<u32>(field, NO_LENGTH, LAST_LENGTH);
  return false;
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
  const first: u32 = length == 0 ? 0 : load<u8>(name);
  return (<usize>((first + 7 * length) & (BUCKETS - 1))) << 2;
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

/** Parses the value of a selected field, and records it in the field's entry. */
function readValue(field: usize, start: usize): usize {
  const first = load<u8>(start);
  if (first == QUOTE) return readString(field, start);
  if (first == MINUS || first - ZERO <= 9) {
    const end = readNumber(field, start);
    if (end) return end;
  }
  const end = skipValue(start, 1);
  found(field, JSON, start, end);
  return end;
}

function found(field: usize, what: u32, start: usize, end: usize): void {
  store<u32>(field, what, FOUND);
  store<u32>(field, <u32>start, START);
  store<u32>(field, <u32>end, END);
}

function readString(field: usize, quote: usize): usize {
  const start = quote + 1;
  let end = plainEnd(start);
  if (load<u8>(end) == QUOTE) {
    recordString(field, start, end);
    return end + 1;
  }
  const text = unescaped;
  let from = start;
  while (load<u8>(end) == BACKSLASH) {
    const escaped = load<u8>(end + 1);
    if (escaped != BACKSLASH && escaped != QUOTE && escaped != SLASH) {
      end = stringEnd(quote);
      if (end) found(field, JSON, quote, end);
      return end;
    }
    append(from, end);
    // The escaped character starts the next run, even if it is a quote or a backslash.
    from = end + 1;
    end = plainEnd(end + 2);
  }
  if (load<u8>(end) != QUOTE) return 0;
  append(from, end);
  recordString(field, text, unescaped);
  return end + 1;
}

/** Copies whole 16-byte blocks, which suits short runs. The next copy overwrites any excess. */
function append(start: usize, end: usize): void {
  let to = unescaped;
  for (let at = start; at < end; at += 16) {
    v128.store(to, v128.load(at));
    to += 16;
  }
  unescaped += end - start;
}

function recordString(field: usize, start: usize, end: usize): void {
  const length = <u32>(end - start);
  let what = TEXT;
  if (length <= 8) {
    const text: u64 = length == 0 ? 0 : load<u64>(start) << ((8 - length) * 8);
    const isLast = text == load<u64>(field, LAST) && length == load<u32>(field, LAST_LENGTH);
    // If a name occurs twice, the caller never saw its first value.
    if (isLast && load<u32>(field, FOUND) == ABSENT) what = SAME_TEXT;
    store<u64>(field, text, LAST);
    store<u32>(field, length, LAST_LENGTH);
  } else {
    store<u32>(field, NO_LENGTH, LAST_LENGTH);
  }
  found(field, what, start, end);
}

/** Parses a number of up to 15 digits without an exponent. Returns 0 for any other. */
function readNumber(field: usize, start: usize): usize {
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
  store<f64>(field, isNegative ? -number : number, VALUE);
  found(field, NUMBER, start, at);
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

/** Returns the address of the next quote, backslash or control character. */
function plainEnd(start: usize): usize {
  let at = start;
  let found: i32 = 0;
  while (!found) {
    const bytes = v128.load(at);
    const isQuote = i8x16.eq(bytes, i8x16.splat(<i8>QUOTE));
    const isBackslash = i8x16.eq(bytes, i8x16.splat(<i8>BACKSLASH));
    const isControl = i8x16.lt_u(bytes, i8x16.splat(<i8>SPACE));
    found = i8x16.bitmask(v128.or(v128.or(isQuote, isBackslash), isControl));
    at += 16;
  }
  return at - 16 + ctz<i32>(found);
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
