import { DfsError } from "../dfs-error.ts";

/** Kept and shown. Nothing is allowed or refused by them. */
export interface Attributes {
  readonly owner: string;
  readonly group: string;
  /** As of `chmod`. */
  readonly mode: number;
  /** Milliseconds since 1970. A folder's does not change with what is in it. */
  readonly modifiedAtMs: number;
  /** Reading does not change it. */
  readonly accessedAtMs: number;
}

/** A file or folder, as the store has it under its folder's id and its name. */
export interface Entry extends Attributes {
  /** Stays through a rename. */
  readonly id: string;
  readonly kind: "file" | "folder";
  /** 0 for a folder, as is `blockBytes`. */
  readonly copies: number;
  readonly blockBytes: number;
  readonly pieces: readonly Piece[];
}

/** What one write or append has brought: a few bytes as base64, or blocks that are numbered from 0. */
export type Piece =
  | { readonly length: number; readonly data: string; readonly upload?: undefined }
  | { readonly length: number; readonly upload: string; readonly blockBytes: number };

/** Bytes of a block, or of an entry itself. */
export type Extent = { readonly from: number; readonly to: number } & (
  | { readonly block: string; readonly data?: undefined }
  | { readonly block?: undefined; readonly data: string }
);

/** The blocks of an upload from one on, which no file has any more. */
export type Unused = readonly [upload: string, firstBlock: number];

/** Two paths fit into one transaction of the store. */
const MAX_DEPTH = 60;
const MAX_NAME_BYTES = 255;
const LEAST_TO_MERGE = 16;

/** @throws {DfsError} `invalid-path`. */
export function namesOf(path: string): string[] {
  const refuse = (why: string): never => {
    throw new DfsError("invalid-path", `the path ${JSON.stringify(path)} ${why}`);
  };
  if (typeof path !== "string" || !path.startsWith("/")) refuse("does not begin with /");
  const names = path.split("/").filter((name) => name !== "");
  if (names.length > MAX_DEPTH) refuse(`has more than ${MAX_DEPTH} names`);
  if (path.includes("\0") || /\p{Surrogate}/u.test(path)) refuse("has a NUL, or half a character");
  for (const name of names) {
    if (name === "." || name === "..") refuse(`has ${name} in it`);
    if (Buffer.byteLength(name) > MAX_NAME_BYTES)
      refuse(`has a name of more than ${MAX_NAME_BYTES} bytes`);
  }
  return names;
}

export function pathOf(names: readonly string[]): string {
  return `/${names.join("/")}`;
}

/** They sort by their numbers. */
export function blockId(upload: string, number: number): string {
  return `${upload}-${String(number).padStart(10, "0")}`;
}

export function uploadOf(block: string): string {
  return block.slice(0, block.indexOf("-"));
}

export function lengthOf(pieces: readonly Piece[]): number {
  return pieces.reduce((sum, { length }) => sum + length, 0);
}

/** Where the bytes of a file from `from` and before `to` are. */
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

/** What stays of a file that is cut to a length, and what does not. */
export function cut(
  pieces: readonly Piece[],
  length: number,
): { readonly kept: Piece[]; readonly unused: Unused[] } {
  const kept: Piece[] = [];
  const unused: Unused[] = [];
  let left = length;
  for (const piece of pieces) {
    const stays = Math.min(left, piece.length);
    left -= stays;
    if (stays > 0) kept.push({ ...piece, length: stays });
    if (piece.upload !== undefined && stays < piece.length)
      unused.push([piece.upload, Math.ceil(stays / piece.blockBytes)]);
  }
  return { kept, unused };
}

/**
 * The last pieces, when it pays to write them anew as one; else none. A piece is among them only if it is to grow by
 * half, so that each byte is written a few times at most, however small the appends are.
 */
export function worthMerging({ pieces, blockBytes }: Entry): readonly Piece[] {
  let [first, behind] = [pieces.length, 0];
  for (let at = pieces.length - 1; at >= 0 && behind + pieces[at]!.length <= blockBytes; at--) {
    if (pieces[at]!.length <= 2 * behind) first = at;
    behind += pieces[at]!.length;
  }
  return pieces.length - first >= LEAST_TO_MERGE ? pieces.slice(first) : [];
}
