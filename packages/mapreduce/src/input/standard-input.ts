import { createReadStream, fstatSync } from "node:fs";
import { MapReduceError } from "../mapreduce-error.ts";

let isConsumed = false;

/**
 * Streams standard input, which can be read only once. Opens descriptor 0 directly, because
 * `process.stdin` in a worker thread is not connected to the process's standard input.
 *
 * @throws {MapReduceError} `invalid-input` if this thread has already read it.
 */
export async function* standardInput(): AsyncIterable<Uint8Array> {
  if (isConsumed) throw new MapReduceError("invalid-input", "standard input can be read only once");
  isConsumed = true;
  yield* openStandardInput();
}

/** Loads `node:net` and `node:tty` only here, because every thread would pay for an import. */
function openStandardInput(): AsyncIterable<Uint8Array> {
  const { Socket } = process.getBuiltinModule("node:net");
  const { isatty, ReadStream } = process.getBuiltinModule("node:tty");
  const descriptor = 0;
  if (isatty(descriptor)) return new ReadStream(descriptor);
  const stat = fstatSync(descriptor);
  if (stat.isFIFO() || stat.isSocket()) {
    return new Socket({ fd: descriptor, readable: true, writable: false });
  }
  return createReadStream("", { fd: descriptor, autoClose: false, highWaterMark: 256 * 1_024 });
}
