import { Readable } from "node:stream";
import type { Intake } from "./intake.ts";

/** A stream or an iterable. */
export type Chunks<C> = AsyncIterable<C> | Iterable<C>;

/** Time that a stopping run waits for a value that an iterator may be about to yield. */
const GRACE_MS = 250;

/**
 * Wraps `input`, so that `intake` takes its values, and `signal` closes an iteration that has
 * started. `return()` alone would wait for a pending read of a stream, which may never end.
 */
export function closedBy<Input extends Chunks<unknown>>(
  signal: AbortSignal,
  intake: Intake,
  input: Input,
): Input {
  const kind = Symbol.asyncIterator in Object(input) ? Symbol.asyncIterator : Symbol.iterator;
  const iterate = (): object => {
    const reader = input instanceof ReadableStream ? input.getReader() : undefined;
    const iterator: AsyncIterator<unknown> = reader ? valuesOf(reader) : Object(input)[kind]();
    const close = async (): Promise<void> => {
      if (input instanceof Readable && !isServerRequest(input)) input.destroy();
      else await Promise.all([reader?.cancel(), iterator.return?.()]);
    };
    // The run has ended, so an error has no effect on its result.
    signal.addEventListener("abort", () => void close().catch(() => {}));
    // A pending read of a stream has taken nothing.
    const graceMs = reader || input instanceof Readable ? 0 : GRACE_MS;
    return { next: () => intake.next(iterator, graceMs), return: iterator.return?.bind(iterator) };
  };
  return { [kind]: iterate } as unknown as Input;
}

/** Destroying a request would also close the connection that its response needs. */
function isServerRequest(stream: Readable): boolean {
  return "method" in stream && typeof stream.method === "string";
}

async function* valuesOf(reader: ReadableStreamDefaultReader): AsyncGenerator {
  try {
    for (let next = await reader.read(); !next.done; next = await reader.read()) yield next.value;
  } finally {
    reader.releaseLock();
  }
}
