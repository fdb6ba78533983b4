import { CHECKSUM_BYTES, CHUNK_BYTES, chunksIn, FRAME_BYTES } from "./chunks.ts";
import { type Entry, extentsOf, lengthOf, type Piece } from "./core/entries.ts";
import { type ByteRange, validateRange } from "./file-options.ts";
import type { NodeCalls } from "./node-calls.ts";

/** The metadata of a file or directory. */
export interface FileStatus extends Omit<Entry, "pieces"> {
  /** Last component of the path. */
  readonly name: string;
  /** Size in bytes, or 0 for a directory. */
  readonly length: number;
}

/**
 * A snapshot of a file. It stays readable for at least `graceMs` after the file is removed, replaced
 * or truncated. It holds no resources and needs no closing.
 */
export interface OpenFile extends FileStatus {
  read(range?: ByteRange): AsyncGenerator<Buffer, void>;
}

export function statusOf(name: string, { pieces, ...entry }: Entry): FileStatus {
  return { ...entry, name, length: lengthOf(pieces) };
}

/** Yields parts of up to 64 KiB, each verified against the writer's checksum. */
export async function* readPieces(
  calls: NodeCalls,
  pieces: readonly Piece[],
  range?: ByteRange,
): AsyncGenerator<Buffer, void> {
  const { from: first = 0, length = lengthOf(pieces) } = validateRange(range);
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
    // A packet is whole frames, each a checksum and a chunk. `at` is the offset of a frame in the
    // packet, and `start` that of its chunk in the block.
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
