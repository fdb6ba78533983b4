import { describeValue } from "@quorate/runtime/options/internal";
import { DfsError } from "../dfs-error.ts";

/** Attributes of a file or directory. They are stored and reported, but never enforced. */
export interface Attributes {
  readonly owner: string;
  readonly group: string;
  /** Permission bits, as for `chmod`. */
  readonly mode: number;
  /** Modification time, in ms since 1970. Changing a directory's contents does not update it. */
  readonly modifiedAtMs: number;
  /** Access time, in ms since 1970. Reading does not update it. */
  readonly accessedAtMs: number;
}

/** The metadata of a file or directory, stored under its parent's ID and its name. */
export interface Entry extends Attributes {
  /** Unique ID, which a rename preserves. */
  readonly id: string;
  readonly kind: "file" | "folder";
  /** Number of replicas of each block, or 0 for a directory. */
  readonly copies: number;
  /** Maximum size of a block, or 0 for a directory. */
  readonly blockBytes: number;
  readonly pieces: readonly Piece[];
}

/**
 * The data of one write or append: inline in base64, or in blocks. `upload` is the random ID of
 * that write. Its blocks are numbered from 0, and named by `blockId`.
 */
export type Piece =
  | { readonly length: number; readonly data: string; readonly upload?: undefined }
  | { readonly length: number; readonly upload: string; readonly blockBytes: number };

/** A byte range within one block or within an inline piece. */
export type Extent = { readonly from: number; readonly to: number } & (
  | { readonly block: string; readonly data?: undefined }
  | { readonly block?: undefined; readonly data: string }
);

/** The blocks of an upload, from `firstBlock` onward, that no file refers to any more. */
export type Unused = readonly [upload: string, firstBlock: number];

/** Maximum path depth. The comparisons for two paths must fit in one metadata transaction. */
const MAX_DEPTH = 60;
const MAX_NAME_BYTES = 255;
const MIN_PIECES_TO_MERGE = 16;
/**
 * A merge rewrites data, and the old blocks stay on disk for the grace period. So a file with at
 * most `MANY_PIECES` pieces merges only into pieces of up to `SMALL_MERGE_BYTES`.
 */
const MANY_PIECES = 512;
const SMALL_MERGE_BYTES = 256 * 1_024;

/** Checks the shape of a stored entry. */
export function isEntry({ id, kind, pieces }: Entry): boolean {
  return typeof id === "string" && (kind === "file" || kind === "folder") && pieces.every(isPiece);
}

function isPiece(piece: Piece): boolean {
  if (!Number.isSafeInteger(piece.length)) return false;
  return piece.upload === undefined ? typeof piece.data === "string" : piece.blockBytes > 0;
}

/**
 * Splits an absolute path into its components.
 *
 * @throws {DfsError} `invalid-path`.
 */
export function namesOf(path: string): string[] {
  const reject = (problem: string): never => {
    throw new DfsError("invalid-path", `the path ${describeValue(path)} ${problem}`);
  };
  if (typeof path !== "string") reject("must be a string");
  if (!path.startsWith("/")) reject("must start with /");
  const names = path.split("/").filter((name) => name !== "");
  if (names.length > MAX_DEPTH) reject(`has more than ${MAX_DEPTH} components`);
  if (path.includes("\0") || !path.isWellFormed())
    reject("contains a NUL character or an unpaired surrogate");
  for (const name of names) {
    if (name === "." || name === "..") reject(`must not have the component "${name}"`);
    if (Buffer.byteLength(name) > MAX_NAME_BYTES)
      reject(`has a component of more than ${MAX_NAME_BYTES} bytes`);
  }
  return names;
}

export function pathOf(names: readonly string[]): string {
  return `/${names.join("/")}`;
}

/** The number is padded so that the IDs of an upload sort in numeric order. */
export function blockId(upload: string, number: number): string {
  return `${upload}-${String(number).padStart(10, "0")}`;
}

export function uploadOf(block: string): string {
  return block.slice(0, block.indexOf("-"));
}

export function lengthOf(pieces: readonly Piece[]): number {
  return pieces.reduce((sum, { length }) => sum + length, 0);
}

/** Locates a file's bytes from `from` up to but excluding `to`. */
export function* extentsOf(
  pieces: readonly Piece[],
  from: number = 0,
  to: number = Infinity,
): Generator<Extent> {
  let start = 0;
  for (const piece of pieces) {
    const end = Math.min(piece.length, to - start);
    let at = Math.max(0, from - start);
    start += piece.length;
    if (piece.upload === undefined) {
      if (at < end) yield { data: piece.data, from: at, to: end };
      continue;
    }
    const { upload, blockBytes } = piece;
    while (at < end) {
      const first = at - (at % blockBytes);
      yield {
        block: blockId(upload, first / blockBytes),
        from: at - first,
        to: Math.min(blockBytes, end - first),
      };
      at = first + blockBytes;
    }
  }
}

/** Truncates a file to `length`. Returns the remaining pieces and the blocks no longer needed. */
export function cut(
  pieces: readonly Piece[],
  length: number,
): { readonly kept: Piece[]; readonly unused: Unused[] } {
  const kept: Piece[] = [];
  const unused: Unused[] = [];
  let left = length;
  for (const piece of pieces) {
    const remaining = Math.min(left, piece.length);
    left -= remaining;
    if (remaining > 0) kept.push({ ...piece, length: remaining });
    if (piece.upload !== undefined && remaining < piece.length)
      unused.push([piece.upload, Math.ceil(remaining / piece.blockBytes)]);
  }
  return { kept, unused };
}

/**
 * Returns the trailing pieces that should be rewritten as one, if any. They start at the earliest
 * piece that the merge grows by at least half, so each byte is rewritten a logarithmic number of
 * times.
 */
export function piecesToMerge({ pieces, blockBytes }: Entry): readonly Piece[] {
  const maxBytes =
    pieces.length > MANY_PIECES ? blockBytes : Math.min(blockBytes, SMALL_MERGE_BYTES);
  let first = pieces.length;
  let bytesAfter = 0;
  for (let at = pieces.length - 1; at >= 0; at--) {
    const { length } = pieces[at]!;
    if (bytesAfter + length > maxBytes) break;
    if (length <= 2 * bytesAfter) first = at;
    bytesAfter += length;
  }
  return pieces.length - first >= MIN_PIECES_TO_MERGE ? pieces.slice(first) : [];
}
