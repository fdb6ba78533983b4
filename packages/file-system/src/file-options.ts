import { is, type OptionRules, type Rule } from "@quorate/runtime/options/internal";
import type { Attributes } from "./core/entries.ts";
import { validate } from "./dfs-error.ts";

/** The contents of a file. Strings are written as UTF-8. Node.js and web streams are iterables. */
export type Content =
  | string
  | Uint8Array
  | Iterable<string | Uint8Array>
  | AsyncIterable<string | Uint8Array>;

/** Specifies how a file is split into blocks and replicated. */
export interface Layout {
  /** Number of replicas of each block, each on a different node, from 1 to 16. @default 3 */
  readonly copies?: number;
  /** Maximum size of a block, from 1 KiB to 1 GiB. @default 64 MiB */
  readonly blockBytes?: number;
}

/** Options for `writeFile` and `create`. The layout defaults to the client's. */
export interface WriteOptions
  extends Layout, Partial<Pick<Attributes, "owner" | "group" | "mode">> {
  /**
   * Whether to replace an existing file. If false, exactly one of several concurrent writers
   * succeeds, and the others reject with `already-exists`.
   *
   * @default true
   */
  readonly overwrite?: boolean;
  /** Whether to create missing parent directories. @default true */
  readonly makeDirectories?: boolean;
}

/** Options for `rename`. */
export interface RenameOptions {
  /** Whether a file may replace a file, and a directory an empty directory. @default false */
  readonly replace?: boolean;
  /** With `replace`, whether a directory may also replace a non-empty one. @default false */
  readonly recursive?: boolean;
}

/** A range of bytes to read. The part beyond the end of the file is ignored. */
export interface ByteRange {
  /** Offset of the first byte. @default 0 */
  readonly from?: number | undefined;
  /** Maximum number of bytes. @default the rest of the file */
  readonly length?: number | undefined;
}

const MAX_OWNER_LENGTH = 255;
const OWNER: Rule = {
  expected: `a string of at most ${MAX_OWNER_LENGTH} characters`,
  accepts: (value) => typeof value === "string" && value.length <= MAX_OWNER_LENGTH,
};

export const CONTENT: Rule = {
  expected: "a string, a Uint8Array, or an iterable or stream of them",
  accepts: (value) =>
    typeof value === "string" ||
    Symbol.iterator in Object(value) ||
    Symbol.asyncIterator in Object(value),
};

export const LAYOUT_RULES: OptionRules<Layout> = {
  copies: is.integer({ min: 1, max: 16 }),
  blockBytes: is.integer({ min: 2 ** 10, max: 2 ** 30 }),
};

export const ATTRIBUTE_RULES: OptionRules<Partial<Attributes>> = {
  owner: OWNER,
  group: OWNER,
  mode: is.integer({ min: 0, max: 0o1777 }),
  modifiedAtMs: is.integer({ min: 0 }),
  accessedAtMs: is.integer({ min: 0 }),
};

export const WRITE_RULES: OptionRules<WriteOptions & Partial<Attributes>> = {
  ...LAYOUT_RULES,
  ...ATTRIBUTE_RULES,
  overwrite: is.boolean,
  makeDirectories: is.boolean,
};

export const RENAME_RULES: OptionRules<RenameOptions> = {
  replace: is.boolean,
  recursive: is.boolean,
};

const RANGE_RULES: OptionRules<ByteRange & { nodes?: unknown; hosts?: unknown }> = {
  from: is.integer({ min: 0 }),
  length: is.integer({ min: 0 }),
  // A result of `blocks` is a range too.
  nodes: is.anything,
  hosts: is.anything,
};

export function validateRange(range: ByteRange | undefined): ByteRange {
  return validate.options("read", range, RANGE_RULES);
}
