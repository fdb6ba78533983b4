import { messageOf } from "@quorate/runtime/options/internal";
import { MapReduceError } from "../mapreduce-error.ts";

/**
 * Same as `JSON.stringify`, but throws instead of losing data.
 *
 * @param code The code of the error.
 */
export function jsonText(value: unknown, code: "bad-record" | "output-failed"): string | undefined {
  // `String` gives the same text, and caches it for a number that is written repeatedly.
  if (Number.isFinite(value)) return String(value);
  let text: string | undefined;
  let loss: string | undefined;
  try {
    text = JSON.stringify(value);
    loss = findLoss(value);
  } catch (cause) {
    throw new MapReduceError(code, `cannot write a value as JSON: ${messageOf(cause)}`, { cause });
  }
  if (loss === undefined) return text;
  throw new MapReduceError(code, `JSON cannot represent ${loss}; convert it first`);
}

/**
 * Describes the first part of a value that `JSON.stringify` writes as `null`, as `{}` or as an
 * object of indexes. The value must have no cycle.
 */
export function findLoss(value: unknown): string | undefined {
  if (typeof value === "number") return Number.isFinite(value) ? undefined : String(value);
  if (typeof value !== "object" || value === null) return undefined;
  if (typeof (value as { readonly toJSON?: unknown }).toJSON === "function") {
    return value instanceof Date && Number.isNaN(value.getTime()) ? "an invalid Date" : undefined;
  }
  if (Array.isArray(value)) return findLossInArray(value);
  if (value.constructor !== Object && isOpaque(value)) {
    return `a value of type ${value.constructor?.name || "Iterator"}`;
  }
  for (const name in value) {
    const member: unknown = (value as Record<string, unknown>)[name];
    if (typeof member === "string" || Number.isFinite(member)) continue;
    const loss = Object.hasOwn(value, name) ? findLoss(member) : undefined;
    if (loss !== undefined) return `${loss} in the property "${name}"`;
  }
  return undefined;
}

function findLossInArray(array: readonly unknown[]): string | undefined {
  for (let index = 0; index < array.length; index++) {
    const element = array[index];
    if (typeof element === "string" || Number.isFinite(element)) continue;
    const loss = findLoss(element);
    if (loss !== undefined) return loss;
  }
  return undefined;
}

/** Whether an object's data are not in its properties, as in a `Set`, a promise or an iterator. */
function isOpaque(value: object): boolean {
  if (ArrayBuffer.isView(value) || value instanceof Error) return true;
  const isSpecial =
    Symbol.iterator in value || Symbol.toStringTag in value || value instanceof RegExp;
  return isSpecial && JSON.stringify(value) === "{}";
}
