import { crc32 } from "node:zlib";

// A block is sent and stored in chunks, each behind its checksum. The writer makes that and the reader checks it, and it
// covers the block's id and the chunk's number: sound bytes in the wrong place are found, too.

export const CHUNK_BYTES: number = 64 * 1_024;
export const CHECKSUM_BYTES = 4;
export const FRAME_BYTES: number = CHECKSUM_BYTES + CHUNK_BYTES;
/** Sent or asked for at once. */
export const PACKET_CHUNKS = 16;

export function chunksIn(length: number): number {
  return Math.ceil(length / CHUNK_BYTES);
}

/** Of so many bytes with their checksums. */
export function framedLength(length: number): number {
  return length + CHECKSUM_BYTES * chunksIn(length);
}

/** Fills in the checksums of chunks that follow each other. */
export function seal(block: string, first: number, packet: Buffer): void {
  for (let at = 0, chunk = first; at < packet.length; at += FRAME_BYTES) {
    packet.writeUInt32BE(checksumOf(block, chunk++, packet.subarray(at, at + FRAME_BYTES)), at);
  }
}

/** As much of a packet's beginning as is as it was written. */
export function soundPart(block: string, first: number, packet: Buffer): Buffer {
  for (let at = 0, chunk = first; at < packet.length; at += FRAME_BYTES) {
    const frame = packet.subarray(at, at + FRAME_BYTES);
    const isSound =
      frame.length > CHECKSUM_BYTES && frame.readUInt32BE() === checksumOf(block, chunk++, frame);
    if (!isSound) return packet.subarray(0, at);
  }
  return packet;
}

function checksumOf(block: string, chunk: number, frame: Buffer): number {
  return crc32(frame.subarray(CHECKSUM_BYTES), crc32(`${block} ${chunk}`));
}
