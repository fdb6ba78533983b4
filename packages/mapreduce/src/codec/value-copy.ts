/**
 * Copies values without encoding them. A copy equals the result of encoding and decoding the value,
 * at a fraction of the cost.
 */
import type { Codec } from "./codec.ts";
import { NumberRecords } from "./number-records.ts";

/** Returned instead of a copy if the codec might change or reject the value. */
export const NOT_COPIED: unique symbol = Symbol("not copied");

/** Collects facts about a value while it is copied. */
export class CopyReport {
  /** An estimate of the copy's size on the heap, which errs on the high side. */
  bytes = 0;
  /** The number of arrays and objects. */
  containers = 0;
  /** Whether any copy so far had an object with integer keys, which is slow to copy. */
  hasIntegerKeys = false;
  /** If set, each array and object of the original is added to it. */
  seen: WeakSet<object> | undefined;
  /** Whether an array or object was already in `seen`. */
  isShared = false;
  /** The fast path for the objects of one job, which outlasts the other facts. */
  readonly numberRecords: NumberRecords = new NumberRecords();

  visit(container: object): void {
    this.bytes += CONTAINER_BYTES;
    this.containers++;
    if (!this.seen) return;
    this.isShared ||= this.seen.has(container);
    this.seen.add(container);
  }
}

/** Returns a deep copy, or `NOT_COPIED`. */
export type Copy = (value: unknown, report: CopyReport) => unknown;

/** Sizes in V8 on a 64-bit machine. They include the slot that refers to the value. */
const SLOT_BYTES = 16;
const FLOAT_BYTES = 32;
const STRING_BYTES = 48;
const CONTAINER_BYTES = 64;
const PROPERTY_BYTES = 32;
/** An object with integer keys may have a slot for every smaller integer, up to about this many. */
const MAX_INDEX_SLOTS = 5_000;
/** An object whose first integer key is at least this large is a hash table instead. */
const MAX_INDEX_GAP = 1_024;
/** From this length, V8 represents a substring as a view of its parent. */
const MIN_VIEW_LENGTH = 13;
/** Deeper values are left to the codec, which also detects cycles. */
const MAX_DEPTH = 64;

/**
 * The copy functions, by their codec's `write`. `read` must match too, so that a codec that is
 * derived from a built-in one and replaces either method is not mistaken for it.
 */
const copies = new WeakMap<object, { readonly read: unknown; readonly copy: Copy }>();

type Methods = Readonly<Record<"write" | "read", object>>;

/** Registers how to copy the values of a built-in codec, and returns the codec. */
export function withCopy<C extends Methods>(codec: C, copy: Copy | undefined): C {
  if (copy) copies.set(codec.write, { read: codec.read, copy });
  return codec;
}

/** Returns undefined for a codec whose effect on a value is unknown. */
export function copyOf(codec: Methods): Copy | undefined {
  const known = copies.get(codec.write);
  return known?.read === codec.read ? known.copy : undefined;
}

/** Returns the copy function of a built-in numeric codec. */
export function numberCopy({ range }: Codec<number>): Copy {
  const { least, most, isWhole } = range!;
  return (value, report) => {
    const isInRange = typeof value === "number" && value >= least && value <= most;
    if (!isInRange || (isWhole && !Number.isInteger(value))) return NOT_COPIED;
    return copyNumber(value, report);
  };
}

/** Returns the copy function of a tuple, if each of its elements has one. */
export function tupleCopy(codecs: readonly Methods[]): Copy | undefined {
  const parts = codecs.map(copyOf);
  if (!parts.every((part) => part !== undefined)) return undefined;
  return (value, report) => {
    if (!isPlainArray(value) || value.length !== parts.length) return NOT_COPIED;
    report.visit(value);
    const copy = value.slice();
    for (let index = 0; index < parts.length; index++) {
      const element = parts[index]!(copy[index], report);
      if (element === NOT_COPIED) return NOT_COPIED;
      copy[index] = element;
    }
    return copy;
  };
}

/** Copies a value that consists only of what JSON represents exactly. */
export function copyJson(value: unknown, report: CopyReport, depth = 0): unknown {
  if (typeof value === "number") {
    return Number.isFinite(value) ? copyNumber(value, report) : NOT_COPIED;
  }
  if (typeof value === "string") return copyString(value, report);
  if (typeof value === "boolean" || value === null) {
    report.bytes += SLOT_BYTES;
    return value;
  }
  if (typeof value !== "object" || depth === MAX_DEPTH) return NOT_COPIED;
  if (typeof (value as { readonly toJSON?: unknown }).toJSON === "function") return NOT_COPIED;
  report.visit(value);
  if (isPlainArray(value)) return copyArray(value, report, depth + 1);
  if (Object.getPrototypeOf(value) !== Object.prototype) return NOT_COPIED;
  return copyNumberRecord(value, report) ?? copyObject(value, report, depth + 1);
}

/** The copy shares no memory with a longer string, such as the record that it was cut from. */
export function copyString(value: string, report: CopyReport): string {
  report.bytes += STRING_BYTES + 2 * value.length;
  // V8 flattens the concatenation into new memory before it slices it.
  return value.length < MIN_VIEW_LENGTH ? value : ` ${value}`.slice(1);
}

function copyNumber(value: number, report: CopyReport): number | typeof NOT_COPIED {
  report.bytes += (value | 0) === value ? SLOT_BYTES : FLOAT_BYTES;
  return Object.is(value, -0) ? NOT_COPIED : value;
}

function copyArray(array: readonly unknown[], report: CopyReport, depth: number): unknown {
  const copy = array.slice();
  for (let index = 0; index < copy.length; index++) {
    const original = copy[index];
    if (isSmallPositive(original)) {
      report.bytes += SLOT_BYTES;
      continue;
    }
    const element = copyJson(original, report, depth);
    if (element === NOT_COPIED) return NOT_COPIED;
    if (typeof original !== "number") copy[index] = element;
  }
  return copy;
}

function copyNumberRecord(object: object, report: CopyReport): object | undefined {
  const { numberRecords } = report;
  const copy = numberRecords.copy(object);
  if (copy) report.bytes += (PROPERTY_BYTES + FLOAT_BYTES) * numberRecords.names.length;
  return copy;
}

function copyObject(object: object, report: CopyReport, depth: number): unknown {
  const copy: Record<string, unknown> = { ...object };
  let indexSlots = 0;
  for (const name in copy) {
    const original = copy[name];
    if (typeof original === "number" && original !== 0 && Number.isFinite(original)) {
      report.bytes += (original | 0) === original ? SLOT_BYTES : FLOAT_BYTES;
    } else {
      const member = copyJson(original, report, depth);
      if (member === NOT_COPIED) return NOT_COPIED;
      if (typeof original !== "number") copy[name] = member;
    }
    report.bytes += PROPERTY_BYTES + 2 * name.length;
    if (name.charCodeAt(0) > LAST_DIGIT) continue;
    // Integer keys are enumerated in ascending order.
    const index = Number(name);
    if (!Number.isInteger(index) || index < 0) continue;
    report.hasIntegerKeys = true;
    if (indexSlots > 0 || index < MAX_INDEX_GAP) indexSlots = index + 1;
  }
  report.bytes += SLOT_BYTES * Math.min(indexSlots, MAX_INDEX_SLOTS);
  report.numberRecords.learn(copy);
  return copy;
}

/** Lists of IDs are common, and their elements need no further check. */
function isSmallPositive(value: unknown): boolean {
  return typeof value === "number" && value > 0 && (value | 0) === value;
}

const LAST_DIGIT = 0x39;

function isPlainArray(value: unknown): value is unknown[] {
  return Array.isArray(value) && value.constructor === Array;
}
