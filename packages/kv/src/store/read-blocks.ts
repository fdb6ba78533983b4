import { crc32 } from "node:zlib";
import { asBuffer } from "../byte-string.ts";
import { KvError } from "../kv-error.ts";
import { BLOCK_HEADER_BYTES, MAX_BLOCK_BYTES } from "./snapshot-format.ts";

/**
 * Reassembles blocks from chunks of any size, verifies their checksums, and yields their payloads.
 *
 * @throws {KvError} `corrupt`; `truncated` if the input ends inside a block.
 */
export async function* readBlocks(chunks: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array> {
  let parts: Uint8Array[] = [];
  let buffered = 0;
  let needed = BLOCK_HEADER_BYTES;
  for await (const chunk of chunks) {
    parts.push(chunk);
    buffered += chunk.length;
    if (buffered < needed) continue;
    const bytes = parts.length === 1 ? asBuffer(chunk) : Buffer.concat(parts);
    let at = 0;
    for (
      needed = blockBytes(bytes, at);
      bytes.length - at >= needed;
      needed = blockBytes(bytes, at)
    ) {
      yield checkedPayload(bytes.subarray(at, at + needed));
      at += needed;
    }
    parts = [bytes.subarray(at)];
    buffered = bytes.length - at;
  }
  if (buffered > 0) throw new KvError("truncated", "the last block is truncated");
}

/** Returns the size of the block at `at`, or the header size if the header is incomplete. */
function blockBytes(bytes: Buffer, at: number): number {
  if (bytes.length - at < BLOCK_HEADER_BYTES) return BLOCK_HEADER_BYTES;
  const payloadBytes = bytes.readUInt32LE(at);
  if (payloadBytes > MAX_BLOCK_BYTES) throw corrupt(`a block claims ${payloadBytes} bytes`);
  return BLOCK_HEADER_BYTES + payloadBytes;
}

function checkedPayload(block: Buffer): Uint8Array {
  const payload = block.subarray(BLOCK_HEADER_BYTES);
  if (crc32(payload) !== block.readUInt32LE(4)) throw corrupt("a block's checksum is wrong");
  return payload;
}

function corrupt(why: string): KvError {
  return new KvError("corrupt", `the data is corrupt: ${why}`);
}
