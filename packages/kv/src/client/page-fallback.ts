import { encodeCommand, encodeQuery } from "../codec/encode-operation.ts";
import type { CommandResult } from "../operation-result.ts";
import type { Operation, Range } from "../operation.ts";
import { Abandoned } from "./attempts.ts";
import type { Caller } from "./call.ts";

/** The assumed size of an entry on a node that can only limit the number of keys. */
const ASSUMED_ENTRY_BYTES = 1_024;

/** Whether `read` has an option that older nodes reject. */
export function isPaged(read: Operation): boolean {
  return hasRange(read, ({ skipCount, maxBytes }) => Boolean(skipCount || maxBytes));
}

/**
 * Resends a read that an older node rejects as malformed: first with a number of keys in place of
 * `maxBytes`, and then also without `skipCount`. The number shrinks while the result is too large.
 */
export function withPageFallback(
  original: Operation,
  caller: Caller<CommandResult>,
  send: (query: Uint8Array, caller: Caller<CommandResult>) => void,
): Caller<CommandResult> {
  const read = copyOf(original);
  // Selects the form of the read. 0: as given. 1: without `maxBytes`. 2: also without `skipCount`,
  // which `encodeCommand` omits.
  let rejections = hasRange(read, ({ maxBytes }) => Boolean(maxBytes)) ? 0 : 1;
  let entryBytes = ASSUMED_ENTRY_BYTES;
  const canShrink = ({ maxBytes = 0 }: Range): boolean => rejections > 0 && maxBytes > entryBytes;
  const fallback: Caller<CommandResult> = {
    ended: (result) => {
      if (result instanceof Abandoned || result.kind !== "refused") return caller.ended(result);
      if (result.code === "malformed" && rejections < 2) rejections++;
      else if (result.code === "result-too-large" && hasRange(read, canShrink)) entryBytes *= 4;
      else return caller.ended(result);
      const encode = rejections < 2 ? encodeQuery : encodeCommand;
      send(encode(withKeyLimits(read, entryBytes)), fallback);
    },
    failed: (error) => caller.failed(error),
  };
  return fallback;
}

/** The caller may reuse its buffers and arrays before a read is resent. */
function copyOf<Part extends object>(part: Part): Part {
  const fields = Object.entries(part).map(([name, field]: [string, unknown]) => {
    if (field instanceof Uint8Array) return [name, Buffer.from(field)];
    return [name, Array.isArray(field) ? field.map(copyOf) : field];
  });
  return Object.fromEntries(fields) as Part;
}

function hasRange(read: Operation, test: (range: Range) => boolean): boolean {
  if (read.kind !== "transaction") return read.kind === "range" && test(read);
  return [...read.success, ...read.failure].some((each) => hasRange(each, test));
}

function withKeyLimits(read: Operation, entryBytes: number): Operation {
  if (read.kind === "transaction") {
    const convert = (each: Operation): Operation => withKeyLimits(each, entryBytes);
    return { ...read, success: read.success.map(convert), failure: read.failure.map(convert) };
  }
  if (read.kind !== "range" || !read.maxBytes) return read;
  const limit = Math.min(read.limit || Infinity, Math.ceil(read.maxBytes / entryBytes));
  return { ...read, limit, maxBytes: 0 };
}
