/** Converts a part of the state to JSON of limited size, without copying the rest. */
import { isObject, kindOf, setProperty } from "../state/value-kind.ts";

export type Json = null | boolean | number | string | Json[] | { [key: string]: Json };

export interface Preview {
  /**
   * What JSON cannot express is an object with one of the keys `$map`, `$set`, `$date`, `$bigint`,
   * `$bytes`, `$number`, `$undefined`, `$text` and `$circular`. `$more` counts what is omitted. A
   * property of the state that starts with `$` gets another `$`.
   */
  readonly value: Json;
  readonly isComplete: boolean;
}

/** For each entry of `limit`, the preview may have this many values, and a string this many characters. */
const PER_ENTRY = { values: 20, characters: 10 };
/** These bound the time for which a node blocks, whatever the limit. */
const MAX = { values: 100_000, characters: 4_000_000, depth: 64 };

/** An object whose contents are still to be converted into `into`. */
interface Pending {
  readonly source: object;
  readonly into: Json[] | { [key: string]: Json };
  readonly parent: Pending | undefined;
  readonly depth: number;
}

/** Shows up to `limit` entries of each collection, breadth first so that the top levels are whole. */
export function preview(root: unknown, limit: number): Preview {
  const queue: Pending[] = [];
  let values = Math.min(MAX.values, PER_ENTRY.values * limit);
  let characters = MAX.characters;
  let isComplete = true;

  const more = (count: number): { $more?: number } => {
    if (count > 0) isComplete = false;
    return count > 0 ? { $more: count } : {};
  };
  const shownOf = (length: number): number => {
    const shown = Math.min(
      length,
      PER_ENTRY.characters * Math.max(limit, 100),
      Math.max(0, characters),
    );
    characters -= shown;
    return shown;
  };
  const convert = (value: unknown, parent?: Pending): Json => {
    if (typeof value === "string") {
      const shown = shownOf(value.length);
      return shown === value.length
        ? value
        : { $text: value.slice(0, shown), ...more(value.length - shown) };
    }
    if (!isObject(value)) return convertScalar(value);
    const kind = kindOf(value);
    if (kind === "date") return { $date: (value as Date).toJSON() };
    if (kind === "bytes") {
      const bytes = value as Uint8Array;
      const shown = Buffer.from(bytes.subarray(0, shownOf(bytes.length)));
      return { $bytes: shown.toString("base64"), ...more(bytes.length - shown.length) };
    }
    for (let outer = parent; outer; outer = outer.parent) {
      if (outer.source === value) return { $circular: true };
    }
    const into = kind === "object" ? {} : [];
    queue.push({ source: value, into, parent, depth: (parent?.depth ?? 0) + 1 });
    return kind === "map" ? { $map: into } : kind === "set" ? { $set: into } : into;
  };

  const value = convert(root);
  // The loop also visits the objects that it adds.
  for (const pending of queue) {
    const { source, into, depth } = pending;
    const { size, entries } = entriesOf(source);
    let shown = 0;
    for (const [key, item] of entries) {
      if (shown === limit || values <= 0 || characters <= 0 || depth > MAX.depth) break;
      values--;
      shown++;
      if (!Array.isArray(into)) {
        characters -= (key as string).length;
        setProperty(into, (key as string).replace(/^\$/, "$$$$"), convert(item, pending));
      } else if (kindOf(source) === "map") into.push([convert(key), convert(item, pending)]);
      else into.push(convert(item, pending));
    }
    if (!Array.isArray(into)) Object.assign(into, more(size - shown));
    else if (shown < size) into.push(more(size - shown));
  }
  return { value, isComplete };
}

function convertScalar(value: unknown): Json {
  if (value === undefined) return { $undefined: true };
  if (typeof value === "bigint") return { $bigint: String(value) };
  if (Object.is(value, -0)) return { $number: "-0" };
  if (typeof value === "number" && !Number.isFinite(value)) return { $number: String(value) };
  return value as Json;
}

function entriesOf(source: object): { size: number; entries: Iterable<[unknown, unknown]> } {
  if (kindOf(source) === "object") {
    const keys = Object.keys(source);
    const entries = keys.values().map((key): [string, unknown] => [key, Reflect.get(source, key)]);
    return { size: keys.length, entries };
  }
  const collection = source as unknown[] | Map<unknown, unknown> | Set<unknown>;
  const size = Array.isArray(collection) ? collection.length : collection.size;
  return { size, entries: collection.entries() };
}
