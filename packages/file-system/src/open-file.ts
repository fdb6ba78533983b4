import { CHECKSUM_BYTES, CHUNK_BYTES, chunksIn, FRAME_BYTES } from "./chunks.ts";
import { type Entry, extentsOf, lengthOf, type Piece } from "./core/entries.ts";
import { requireWhole } from "./dfs-error.ts";
import type { NodeCalls } from "./node-calls.ts";

/** What is known of a file or folder. */
export interface FileStatus extends Omit<Entry, "pieces"> {
  /** The last part of its path. */
  readonly name: string;
  /** Bytes; 0 for a folder. */
  readonly length: number;
}

/** What is beyond the file's end is left out. */
export interface ByteRange {
  /** @default 0 */
  readonly from?: number | undefined;
  /** @default up to the end */
  readonly length?: number | undefined;
}

/** A file as it was when it was opened, whatever becomes of it for `graceMs`. It holds nothing, and needs no closing. */
export interface OpenFile extends FileStatus {
  read(range?: ByteRange): AsyncGenerator<Buffer, void>;
}

export function statusOf(name: string, { pieces, ...entry }: Entry): FileStatus {
  return { ...entry, name, length: lengthOf(pieces) };
}

/** In parts of up to 64 KiB, each checked against the checksum that its writer made. */
export async function* readPieces(
  calls: NodeCalls,
  pieces: readonly Piece[],
  range: ByteRange = {},
): AsyncGenerator<Buffer, void> {
  const { from: first = 0, length = lengthOf(pieces) } = range;
  requireWhole("from", first, 0);
  requireWhole("length", length, 0);
  for (const { block, data, from, to } of extentsOf(pieces, first, first + length)) {
    if (block === undefined) {
      yield Buffer.from(data, "base64").subarray(from, to);
      continue;
    }
    const packets = calls.packets(
      block,
      await calls.blockOf(block),
      Math.floor(from / CHUNK_BYTES),
      chunksIn(to),
    );
    for await (const { chunk, bytes } of packets) {
      for (
        let at = 0, start = chunk * CHUNK_BYTES;
        at < bytes.length;
        at += FRAME_BYTES, start += CHUNK_BYTES
      ) {
        yield bytes
          .subarray(at + CHECKSUM_BYTES, at + FRAME_BYTES)
          .subarray(Math.max(0, from - start), to - start);
      }
    }
  }
}
