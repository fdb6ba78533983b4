/** Turns the records of log entries into the commands that a state machine receives. */
import { Buffer } from "node:buffer";
import type { Committed } from "./state-machine.ts";

/** A user's command, which is the part of its entry's `record` from `start` on. */
export interface PlacedCommand {
  readonly index: number;
  readonly record: Uint8Array;
  readonly start: number;
}

const POOL_BYTES = 8 * 1_024;
let pool: Buffer | undefined;

/**
 * Allocates from a private pool. In Node.js's shared one, a command that the machine retains would
 * keep the application's other buffers alive.
 */
function allocate(bytes: number): Buffer {
  if (bytes > POOL_BYTES / 2) return Buffer.allocUnsafeSlow(bytes);
  if (!pool || bytes >= pool.length) pool = Buffer.alloc(POOL_BYTES);
  const allocated = pool.subarray(0, bytes);
  pool = pool.subarray(bytes);
  return allocated;
}

/** Returns views of the log's own bytes. */
export function viewCommands(commands: readonly PlacedCommand[]): Committed[] {
  return commands.map(({ index, record, start }) => ({ index, command: record.subarray(start) }));
}

/**
 * Copies the commands out of the log's buffers. Decoders such as `v8.deserialize` return views of
 * their input, so a machine that modified a decoded value would otherwise modify the log. Whole
 * records are copied, because a view without the header would cost more than its few bytes.
 */
export function copyCommands(commands: readonly PlacedCommand[]): Committed[] {
  const all = allocate(commands.reduce((sum, { record }) => sum + record.length, 0));
  const { buffer, byteOffset } = all;
  let end = 0;
  return commands.map(({ index, record, start }) => {
    const from = end + start;
    all.set(record, end);
    end += record.length;
    // The class is preserved, because `slice` and `toString` differ between the two.
    const command = Buffer.isBuffer(record)
      ? all.subarray(from, end)
      : new Uint8Array(buffer, byteOffset + from, end - from);
    return { index, command };
  });
}
