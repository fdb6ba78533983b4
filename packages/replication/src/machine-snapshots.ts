import { FileSystemError } from "@quorate/runtime";
import { describeValue, is } from "@quorate/runtime/options/internal";
import { ByteWriter } from "./core/byte-writer.ts";
import { describeThrown, ReplicationError } from "./replication-error.ts";
import type { StateMachine } from "./state-machine.ts";

/** A snapshot up to this size reaches a machine without `concurrentSnapshots` as one chunk. */
const MAX_JOINED_BYTES = 64 * 1024 * 1024;

/**
 * Calls the user's `snapshot` immediately, and validates the chunks as they are read. JavaScript
 * machines may also return a synchronous iterable, a single chunk, or a promise of either.
 *
 * @throws {ReplicationError} `state-machine-failed`, from this call or from the iteration.
 */
export function snapshotOf(machine: StateMachine): AsyncIterable<Uint8Array> {
  try {
    const returned = Promise.resolve<unknown>(machine.snapshot());
    returned.catch(() => {}); // Reported when the chunks are read.
    return validatedChunks(returned);
  } catch (error) {
    throw failure("snapshot() failed", error);
  }
}

async function* validatedChunks(returned: Promise<unknown>): AsyncIterable<Uint8Array> {
  try {
    const value = await returned;
    const chunks = is.bytes.accepts(value) ? [value] : value;
    if (!isIterable(chunks)) {
      throw new TypeError(`it must return an iterable of Uint8Array, not ${describeValue(value)}`);
    }
    for await (const chunk of chunks) {
      if (is.bytes.accepts(chunk)) yield chunk as Uint8Array;
      else
        throw new TypeError(`each chunk must be a Uint8Array, not a value of type ${typeof chunk}`);
    }
  } catch (error) {
    throw failure("snapshot() failed", error);
  }
}

function isIterable(value: unknown): value is AsyncIterable<unknown> | Iterable<unknown> {
  if (typeof value !== "object" || value === null) return false;
  return Symbol.asyncIterator in value || Symbol.iterator in value;
}

/**
 * Calls the user's `restore`. If `chunks` throws, so does this function, with the same error,
 * however the machine handled it.
 *
 * @throws {ReplicationError} `state-machine-failed`, also if the machine leaves chunks unread.
 */
export async function restoreInto(
  machine: StateMachine,
  chunks: AsyncIterable<Uint8Array>,
): Promise<void> {
  const input = machine.concurrentSnapshots === true ? chunks : joined(chunks);
  const source = input[Symbol.asyncIterator]();
  const readErrors: unknown[] = [];
  // A `break` in the machine closes this generator and leaves `source` open.
  async function* remaining(): AsyncIterable<Uint8Array> {
    try {
      for (let next = await source.next(); !next.done; next = await source.next()) yield next.value;
    } catch (error) {
      readErrors.push(error);
      throw error;
    }
  }
  try {
    await machine.restore(remaining());
  } catch (error) {
    if (readErrors.length === 0) throw failure("restore() could not load the snapshot", error);
  }
  if (readErrors.length > 0) throw readErrors[0];
  let unreadBytes = 0;
  for await (const chunk of remaining()) unreadBytes += chunk.length;
  if (unreadBytes === 0) return;
  throw new ReplicationError(
    "state-machine-failed",
    `the state machine's restore() left ${unreadBytes} bytes of the snapshot unread, so its ` +
      "state may be incomplete; read all chunks, whose boundaries can differ from those written",
  );
}

/**
 * Joins the first `MAX_JOINED_BYTES` into one chunk. Simple machines often yield one chunk and
 * assume that they get one back, which would silently lose data if the snapshot were split.
 */
async function* joined(chunks: AsyncIterable<Uint8Array>): AsyncIterable<Uint8Array> {
  const parts: Uint8Array[] = [];
  let bytes = 0;
  for await (const chunk of chunks) {
    if (bytes >= MAX_JOINED_BYTES) {
      yield chunk;
      continue;
    }
    parts.push(new Uint8Array(chunk)); // The source may reuse its buffer.
    bytes += chunk.length;
    if (bytes >= MAX_JOINED_BYTES) yield concatenated(parts.splice(0), bytes);
  }
  if (parts.length > 0) yield concatenated(parts, bytes);
}

function concatenated(parts: readonly Uint8Array[], bytes: number): Uint8Array {
  const writer = new ByteWriter(bytes);
  for (const part of parts) writer.raw(part);
  return writer.finish();
}

/** A disk error in a machine that stores its own state remains a storage failure. */
function failure(summary: string, cause: unknown): Error {
  if (cause instanceof FileSystemError) return cause;
  const message = `the state machine's ${summary}: ${describeThrown(cause)}`;
  return new ReplicationError("state-machine-failed", message, { cause });
}
