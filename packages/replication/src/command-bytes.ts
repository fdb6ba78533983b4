/** Turns the records of log entries into the commands that a state machine receives. */
import { Buffer } from "node:buffer";
import type { Committed } from "./state-machine.ts";

/** The command at `index`, which is the part of `bytes` from `start` up to `end`. */
export interface PlacedCommand {
  readonly index: number;
  readonly bytes: Uint8Array;
  readonly start: number;
  readonly end: number;
}

const POOL_BYTES = 8 * 1_024;
let pool: Uint8Array = new Uint8Array(0);

/**
 * Returns the commands as plain `Uint8Array`s, whatever class the log's buffers have on this node.
 * Commands with the same `bytes` must be in ascending order.
 *
 * @param isBorrowed Whether they may be views of the log. If not, each run is copied once. Decoders
 * such as `v8.deserialize` return views of their input, so a machine that modified a decoded value
 * would otherwise modify the log.
 */
export function committedOf(commands: readonly PlacedCommand[], isBorrowed: boolean): Committed[] {
  const committed: Committed[] = [];
  for (let at = 0; at < commands.length;) {
    const { bytes, start: from } = commands[at]!;
    let next = at + 1;
    while (next < commands.length && commands[next]!.bytes === bytes) next++;
    const source = isBorrowed ? bytes : copyOf(bytes.subarray(from, commands[next - 1]!.end));
    const { buffer } = source;
    const shift = source.byteOffset - (isBorrowed ? 0 : from);
    for (; at < next; at++) {
      const { index, start, end } = commands[at]!;
      committed.push({ index, command: new Uint8Array(buffer, shift + start, end - start) });
    }
  }
  return committed;
}

/**
 * Small copies share a private pool. In Node.js's shared one, a command that the machine retains
 * would keep the application's other buffers alive.
 */
function copyOf(bytes: Uint8Array): Uint8Array {
  const { length } = bytes;
  let copy: Uint8Array;
  if (length > POOL_BYTES / 2) {
    copy = Buffer.allocUnsafeSlow(length);
  } else {
    if (length >= pool.length) pool = new Uint8Array(POOL_BYTES);
    copy = pool.subarray(0, length);
    pool = pool.subarray(length);
  }
  copy.set(bytes);
  return copy;
}
