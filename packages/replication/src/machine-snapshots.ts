import { FileSystemError } from "@quorate/runtime";
import { describeValue, is } from "@quorate/runtime/options";
import { describeThrown, ReplicationError } from "./replication-error.ts";
import type { StateMachine } from "./state-machine.ts";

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
 * however the machine handled it. Unread chunks only cause a process warning, because a machine
 * may have no use for them.
 *
 * @throws {ReplicationError} `state-machine-failed`.
 */
export async function restoreInto(
  machine: StateMachine,
  chunks: AsyncIterable<Uint8Array>,
): Promise<void> {
  const source = chunks[Symbol.asyncIterator]();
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
  process.emitWarning(
    `the state machine's restore() left ${unreadBytes} bytes of the snapshot unread, so its ` +
      "state may be incomplete; read all chunks, since their sizes differ from those written",
    { type: "QuorateWarning", code: "QUORATE_SNAPSHOT_UNREAD" },
  );
}

/** A disk error in a machine that stores its own state remains a storage failure. */
function failure(summary: string, cause: unknown): Error {
  if (cause instanceof FileSystemError) return cause;
  const message = `the state machine's ${summary}: ${describeThrown(cause)}`;
  return new ReplicationError("state-machine-failed", message, { cause });
}
