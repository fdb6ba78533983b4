import { asBuffer } from "../byte-string.ts";
import { KvError } from "../kv-error.ts";
import { MAX_RESULT_BYTES } from "../limits.ts";

/** Maximum frame size. Far more than one event or the IDs of all watches on a stream need. */
export const MAX_FRAME_BYTES: number = 2 * MAX_RESULT_BYTES;

const LENGTH_BYTES = 4;

/** Appends a length-prefixed frame, made of `parts`, to `chunk`. Returns the bytes added. */
export function addFrame(chunk: Uint8Array[], ...parts: readonly Uint8Array[]): number {
  const length = parts.reduce((sum, part) => sum + part.length, 0);
  const header = Buffer.allocUnsafe(LENGTH_BYTES);
  header.writeUInt32LE(length);
  chunk.push(header, ...parts);
  return LENGTH_BYTES + length;
}

/**
 * Splits a byte stream into frames, which may be views of its chunks. If the stream ends within a
 * frame, that frame is dropped.
 *
 * @param onPart Called for each chunk from the middle of a frame.
 * @throws {KvError} `malformed` if a frame is larger than `MAX_FRAME_BYTES`.
 */
export async function* readFrames(
  chunks: AsyncIterable<Uint8Array>,
  onPart?: () => void,
): AsyncGenerator<Uint8Array> {
  let parts: Uint8Array[] = [];
  let bytes = 0;
  let needed = LENGTH_BYTES;
  for await (const chunk of chunks) {
    parts.push(chunk);
    bytes += chunk.length;
    if (bytes < needed) {
      onPart?.();
      continue;
    }
    const buffer = asBuffer(parts.length === 1 ? chunk : Buffer.concat(parts, bytes));
    let at = 0;
    for (;;) {
      const left = buffer.length - at;
      needed = LENGTH_BYTES + (left >= LENGTH_BYTES ? checkedLength(buffer, at) : 0);
      if (left < needed) break;
      yield buffer.subarray(at + LENGTH_BYTES, at + needed);
      at += needed;
    }
    parts = at < buffer.length ? [buffer.subarray(at)] : [];
    bytes = buffer.length - at;
  }
}

function checkedLength(buffer: Buffer, at: number): number {
  const length = buffer.readUInt32LE(at);
  if (length <= MAX_FRAME_BYTES) return length;
  const message = `received a frame of ${length} bytes; the limit is ${MAX_FRAME_BYTES}`;
  throw new KvError("malformed", message);
}
