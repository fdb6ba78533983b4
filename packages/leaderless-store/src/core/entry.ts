import { type Context, NO_VERSIONS, type Sibling, type Versions } from "./versions.ts";

/** A `Uint8Array` has about 200 bytes of overhead, so smaller values are held as strings. */
const MAX_INLINE_BYTES = 128;

/** A key with one small value, which is the common case. */
interface InlineEntry {
  readonly actor: string;
  readonly counter: number;
  readonly latin1: string;
  readonly context: Context;
}

/** The state of a key in memory. */
export type Entry = InlineEntry | Versions;

/**
 * Builds an entry that owns its bytes. A value may be a view on a message or a read buffer, which
 * it would otherwise keep alive.
 *
 * @param owned The siblings of the previous entry, which need no copy.
 */
export function toEntry(
  siblings: readonly Sibling[],
  context: Context,
  owned: readonly Sibling[],
): Entry {
  const [only] = siblings;
  if (only && siblings.length === 1 && only.value.length <= MAX_INLINE_BYTES) {
    const { buffer, byteOffset, length } = only.value;
    const latin1 = Buffer.from(buffer, byteOffset, length).toString("latin1");
    return { actor: only.dot[0], counter: only.dot[1], latin1, context };
  }
  const own = (sibling: Sibling): Sibling =>
    owned.includes(sibling) ? sibling : { dot: sibling.dot, value: new Uint8Array(sibling.value) };
  return { siblings: siblings.map(own), context };
}

export function fromEntry(entry: Entry | undefined): Versions {
  if (!entry) return NO_VERSIONS;
  if ("siblings" in entry) return entry;
  const { actor, counter, latin1, context } = entry;
  return { siblings: [{ dot: [actor, counter], value: Buffer.from(latin1, "latin1") }], context };
}
