/** Recognizes the data of `replicate()`, whose directories look like those of a kv node. */
import { asBuffer } from "../byte-string.ts";
import { KvError } from "../kv-error.ts";

const REPLICATE_SNAPSHOT = "quorate-replica-";
const REPLICATE_ENTRY = 0xa1;

/** @throws {KvError} `invalid-option` if `replicate()` wrote this log entry. */
export function requireKvEntry(entry: Uint8Array): void {
  if (entry[0] === REPLICATE_ENTRY && asBuffer(entry).includes("kind")) throw anotherKind();
}

/** Passes a snapshot through. @throws {KvError} `invalid-option` if `replicate()` wrote it. */
export async function* requireKvSnapshot(
  chunks: AsyncIterable<Uint8Array>,
): AsyncGenerator<Uint8Array> {
  let start = "";
  for await (const chunk of chunks) {
    start += asBuffer(chunk).toString("latin1", 0, REPLICATE_SNAPSHOT.length - start.length);
    if (start === REPLICATE_SNAPSHOT) throw anotherKind();
    yield chunk;
  }
}

function anotherKind(): KvError {
  const message =
    "the directory belongs to another kind of node: replicate() wrote it. " +
    "Give the key-value store a directory of its own";
  return new KvError("invalid-option", message);
}
