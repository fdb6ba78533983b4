import { crc32 } from "node:zlib";

// A block is sent and stored as frames. A frame is a checksum followed by one chunk of data. The
// writer computes the checksum and the reader verifies it. It also covers the block ID and the
// chunk number, so intact bytes in the wrong place are detected too.

export const CHUNK_BYTES: number = 64 * 1_024;
export const CHECKSUM_BYTES = 4;
export const FRAME_BYTES: number = CHECKSUM_BYTES + CHUNK_BYTES;
/** Maximum number of chunks in one read or write request. */
export const PACKET_CHUNKS = 16;

export function chunksIn(length: number): number {
  return Math.ceil(length / CHUNK_BYTES);
}

/** Returns the size of `length` bytes of data including their checksums. */
export function framedLength(length: number): number {
  return length + CHECKSUM_BYTES * chunksIn(length);
}

/** Fills in the checksums of consecutive frames, starting with chunk number `first`. */
export function writeChecksums(block: string, first: number, packet: Buffer): void {
  for (let at = 0, chunk = first; at < packet.length; at += FRAME_BYTES) {
    packet.writeUInt32BE(checksumOf(block, chunk++, packet.subarray(at, at + FRAME_BYTES)), at);
  }
}

/** Returns the frames of a packet that precede the first corrupt one. */
export function intactPrefix(block: string, first: number, packet: Buffer): Buffer {
  for (let at = 0, chunk = first; at < packet.length; at += FRAME_BYTES) {
    const frame = packet.subarray(at, at + FRAME_BYTES);
    const isIntact =
      frame.length > CHECKSUM_BYTES && frame.readUInt32BE() === checksumOf(block, chunk++, frame);
    if (!isIntact) return packet.subarray(0, at);
  }
  return packet;
}

function checksumOf(block: string, chunk: number, frame: Buffer): number {
  return crc32(frame.subarray(CHECKSUM_BYTES), crc32(`${block} ${chunk}`));
}
