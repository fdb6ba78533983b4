/** The tables that the scanners share with their caller. Must match `src/columns/scanner.ts`. */
import { codeOf } from "./dictionary";

/**
 * The size of a selected field's entry, and the offsets in it: the forms that the caller wants, the
 * CSV column, the JSON name and its length, and the next field in the same hash bucket.
 */
export const FIELD_BYTES: usize = 20;
export const WANTS: usize = 0;
export const COLUMN: usize = 4;
export const NAME: usize = 8;
export const NAME_LENGTH: usize = 12;
export const NEXT: usize = 16;

export const WANTS_NUMBER: u32 = 1;
const WANTS_CODE: u32 = 2;

/** The size of one field of one record, and the offsets in it. Its number is NaN if unknown. */
export const CELL_BYTES: usize = 24;
const NUMBER: usize = 0;
const KIND: usize = 8;
const START: usize = 12;
const END: usize = 16;

/** A kind from 0 is a text's code in the dictionary. -1 is a text that has none. */
export const JSON: i32 = -2;
const ABSENT: i32 = -3;

/** What a record is. An exact one has the selected fields in their order, and no others. */
export const IRREGULAR: u8 = 0;
export const REGULAR: u8 = 1;
export const EXACT: u8 = 2;

export function setCell(cell: usize, kind: i32, start: usize, end: usize, number: f64): void {
  store<f64>(cell, number, NUMBER);
  store<i32>(cell, kind, KIND);
  store<u32>(cell, <u32>start, START);
  store<u32>(cell, <u32>end, END);
}

export function textKind(field: usize, start: usize, end: usize): i32 {
  return load<u32>(field, WANTS) & WANTS_CODE ? codeOf(start, end) : -1;
}

export function clearCells(cells: usize, count: usize): void {
  for (let cell = cells; cell < cells + count * CELL_BYTES; cell += CELL_BYTES) {
    store<f64>(cell, NaN, NUMBER);
    store<i32>(cell, ABSENT, KIND);
  }
}

/** Returns the address of the next quote, backslash or control character. */
export function plainEnd(start: usize): usize {
  let at = start;
  let found: i32 = 0;
  while (!found) {
    const bytes = v128.load(at);
    const isQuote = i8x16.eq(bytes, i8x16.splat(0x22));
    const isBackslash = i8x16.eq(bytes, i8x16.splat(0x5c));
    const isControl = i8x16.lt_u(bytes, i8x16.splat(0x20));
    found = i8x16.bitmask(v128.or(v128.or(isQuote, isBackslash), isControl));
    at += 16;
  }
  return at - 16 + ctz<i32>(found);
}
