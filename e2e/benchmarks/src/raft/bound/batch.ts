/** A batch is its size, a checksum, its last index, and commands that each follow their length. */
import { crc32 } from "node:zlib";
import type { Committed } from "@quorate/replication";

const HEADER_BYTES = 16;
const LENGTH_BYTES = 4;

export function encodeBatch(commands: readonly Uint8Array[], lastIndex: number): Buffer {
  const size = commands.reduce((sum, { length }) => sum + LENGTH_BYTES + length, HEADER_BYTES);
  const batch = Buffer.allocUnsafe(size);
  let at = HEADER_BYTES;
  for (const command of commands) {
    at = batch.writeUInt32LE(command.length, at);
    batch.set(command, at);
    at += command.length;
  }
  batch.writeUInt32LE(size, 0);
  batch.writeDoubleLE(lastIndex, 8);
  batch.writeUInt32LE(crc32(batch.subarray(8)), 4);
  return batch;
}

/** Returns the batch at the start of `bytes`, or undefined if it is incomplete. */
export function firstBatch(bytes: Buffer): Buffer | undefined {
  if (bytes.length < HEADER_BYTES || bytes.length < bytes.readUInt32LE(0)) return undefined;
  const batch = bytes.subarray(0, bytes.readUInt32LE(0));
  if (crc32(batch.subarray(8)) !== batch.readUInt32LE(4)) throw new Error("a batch is corrupt");
  return batch;
}

export function lastIndexOf(batch: Buffer): number {
  return batch.readDoubleLE(8);
}

export function commandsOf(batch: Buffer, firstIndex: number): Committed[] {
  const { buffer, byteOffset } = batch;
  const commands: Committed[] = [];
  for (let at = HEADER_BYTES; at < batch.length;) {
    const command = new Uint8Array(buffer, byteOffset + at + LENGTH_BYTES, batch.readUInt32LE(at));
    commands.push({ index: firstIndex + commands.length, command });
    at += LENGTH_BYTES + command.length;
  }
  return commands;
}
