/**
 * Writes and parses JSON with very long lists in short steps, so that the event loop keeps running.
 *
 * The output is ordinary JSON. `JSON.stringify` emits no raw line feeds or tabs, so they can mark
 * the steps: each long list is on a line of its own, and tabs divide it into slices.
 */
import { type Clock, pause } from "@quorate/runtime";

/** Items that are processed in one turn of the event loop. */
const STEP_ITEMS = 10_000;
const PLACEHOLDER = /\{"\$list":(\d+)\}/;
const LINE_FEED = 10;
const TAB = 9;

interface List {
  readonly length: number;
  readonly itemAt: (index: number) => unknown;
}

/** Returns a function that counts processed items, and yields after each `STEP_ITEMS`. */
export function pacer(clock: Clock): (items: number) => Promise<void> {
  let count = 0;
  return async (items) => {
    count += items;
    if (count < STEP_ITEMS) return;
    count = 0;
    await pause(clock, 0);
  };
}

export function* slicesOf<T>(items: readonly T[]): Generator<readonly T[]> {
  for (let from = 0; from < items.length; from += STEP_ITEMS)
    yield items.slice(from, from + STEP_ITEMS);
}

/** Writes one JSON document. No object in it may have the key `$list`. */
export class StepwiseWriter {
  readonly #lists: List[] = [];

  /** Returns a placeholder for a list. `itemAt` is called later, so its data must not change. */
  list(length: number, itemAt: (index: number) => unknown): unknown {
    return length === 0 ? [] : { $list: this.#lists.push({ length, itemAt }) - 1 };
  }

  /** Serializes `value` immediately, and returns a function that fills in its lists. */
  capture(value: unknown): (clock: Clock) => Promise<Buffer[]> {
    const text = JSON.stringify(value);
    return async (clock) => {
      const pace = pacer(clock);
      const pieces: Buffer[] = [];
      for (const [at, part] of text.split(PLACEHOLDER).entries()) {
        const list = at % 2 === 1 ? this.#lists[Number(part)] : undefined;
        if (!list) {
          pieces.push(Buffer.from(part));
          continue;
        }
        for (let from = 0; from < list.length; from += STEP_ITEMS) {
          const length = Math.min(STEP_ITEMS, list.length - from);
          const items = Array.from({ length }, (_, index) => list.itemAt(from + index));
          const before = from === 0 ? "\n[" : "\t,";
          const after = from + length === list.length ? "]\n" : "";
          pieces.push(Buffer.from(before + JSON.stringify(items).slice(1, -1) + after));
          await pace(length);
        }
      }
      return pieces;
    };
  }
}

/**
 * Parses the long lists of a document. Returns them, and the remaining text, in which list `n` is
 * replaced by `{"$list":n}`. The output of `JSON.stringify` is returned unchanged.
 */
export async function parseLists(
  json: Buffer,
  clock: Clock,
): Promise<{ readonly text: string; readonly lists: unknown[][] }> {
  const pace = pacer(clock);
  const lists: unknown[][] = [];
  let text = "";
  for (const [at, line] of split(json, LINE_FEED).entries()) {
    if (at % 2 === 0) {
      text += line.toString();
      continue;
    }
    const list: unknown[] = [];
    // Each slice starts with "[" or ",".
    for (const slice of split(line.subarray(0, -1), TAB)) {
      const items = JSON.parse(`[${slice.toString("utf8", 1)}]`) as unknown[];
      for (const item of items) list.push(item);
      await pace(items.length);
    }
    text += `{"$list":${lists.push(list) - 1}}`;
  }
  return { text, lists };
}

function split(bytes: Buffer, separator: number): Buffer[] {
  const parts: Buffer[] = [];
  let from = 0;
  for (let to; (to = bytes.indexOf(separator, from)) >= 0; from = to + 1)
    parts.push(bytes.subarray(from, to));
  return [...parts, bytes.subarray(from)];
}
