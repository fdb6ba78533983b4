import { type Change, type Context, valueBytes } from "./versions.ts";

/** Target size of a message or log record that holds many keys. */
export const PAGE_BYTES: number = 2 ** 20;
/** More than a change's JSON needs, so that a page has at most 1,000 keys and is quick to apply. */
const CHANGE_BYTES = 1_024;
const DOT_BYTES = 80;
/** JSON escapes a character with at most this many bytes. */
const CHARACTER_BYTES = 6;

/** Consecutive changes of a transfer. */
export interface Page {
  readonly changes: readonly Change[];
  /** Whether the source has no further changes. */
  readonly isLast: boolean;
}

/** Limits for one page. */
export interface PageLimit {
  /** A page exceeds this size only if it holds a single change. */
  readonly maxBytes: number;
}

/** Collects changes until the page is full. */
export function fillPage(source: Iterable<Change>, limit: PageLimit): Page {
  const changes: Change[] = [];
  let bytes = 0;
  for (const change of source) {
    bytes += encodedBytes(change, changes.at(-1)?.versions.context);
    if (bytes > limit.maxBytes && changes.length > 0) return { changes, isLast: false };
    changes.push(change);
  }
  return { changes, isLast: true };
}

/** Returns how many ordinary pages these changes amount to, and at least 1. */
export function sizeInPages(changes: readonly Change[]): number {
  const bytes = changes.reduce((sum, { versions }) => sum + valueBytes(versions.siblings), 0);
  return Math.max(1, bytes / PAGE_BYTES);
}

/** Returns an upper bound on the encoded size of a change. */
export function encodedBytes({ key, dots, versions }: Change, previous?: Context): number {
  const { siblings, context } = versions;
  const actors = context === previous ? 0 : Object.keys(context).length;
  const dotBytes = DOT_BYTES * (dots.length + siblings.length + actors);
  return CHANGE_BYTES + CHARACTER_BYTES * key.length + dotBytes + valueBytes(siblings);
}
