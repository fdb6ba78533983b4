import { FileSystemError, type ObjectStore } from "@quorate/runtime";
import { PartReader } from "../backup/part-reader.ts";
import { readEntry } from "../codec/decode-result.ts";
import { KvError, type KvErrorCode } from "../kv-error.ts";
import type { ArchivedPart } from "./archived-part.ts";

/** A problem with one part of an archive. */
export interface PartFault {
  readonly part: ArchivedPart;
  /** `corrupt`, `truncated`, `unsupported-version`, `not-found`, or `wrong-part`. */
  readonly error: KvError;
}

const FAULT_CODES: ReadonlySet<KvErrorCode> = new Set([
  "corrupt",
  "truncated",
  "unsupported-version",
  "not-found",
  "wrong-part",
] as const);

/** The first bytes of an object written by `encryptedObjects` of `@quorate/encryption`. */
const ENCRYPTED_MAGIC = "quorate-encrypted-";

/** Returns `error` as a fault of a part's contents, or undefined if the storage itself failed. */
export function asFault(error: unknown): KvError | undefined {
  const isCorrupt =
    (error instanceof FileSystemError && error.code === "damaged") ||
    (error instanceof KvError && error.code === "malformed");
  if (isCorrupt) return new KvError("corrupt", error.message, { cause: error });
  return error instanceof KvError && FAULT_CODES.has(error.code) ? error : undefined;
}

/** Reads a whole part. Returns its fault, or undefined if it is intact and matches its name. */
export async function checkPart(
  objects: ObjectStore,
  part: ArchivedPart,
): Promise<PartFault | undefined> {
  const reader = new PartReader(objects.get(part.name));
  try {
    const { fromRevision, revision } = await reader.open();
    for await (const { payload } of reader.versions()) {
      while (payload.remaining > 0) reader.count(readEntry(payload));
    }
    const isNamed = fromRevision === part.fromRevision && revision === part.revision;
    if (isNamed && reader.mark === part.mark) return undefined;
    const message = `the part does not match its name: it has revisions ${fromRevision} to ${revision}`;
    return { part, error: new KvError("wrong-part", message) };
  } catch (thrown) {
    const error = asFault(thrown);
    if (!error) throw thrown;
    if (error.code !== "corrupt" || !(await isEncrypted(objects, part))) return { part, error };
    return { part, error: new KvError("corrupt", "the part is encrypted, and no keys were given") };
  } finally {
    await reader.close();
  }
}

/** Returns the first revision that a full part can restore, or undefined if it is corrupt. */
export async function firstRevisionOf(
  objects: ObjectStore,
  part: ArchivedPart,
): Promise<number | undefined> {
  const reader = new PartReader(objects.get(part.name));
  try {
    return Math.max(1, (await reader.open()).compactRevision);
  } catch (error) {
    if (!asFault(error)) throw error;
    return undefined;
  } finally {
    await reader.close();
  }
}

/** Whether `objects` returns a part as ciphertext. If so, it would not encrypt new parts. */
export async function isEncrypted(objects: ObjectStore, part: ArchivedPart): Promise<boolean> {
  let head = "";
  try {
    for await (const chunk of objects.get(part.name)) {
      head += Buffer.from(chunk.subarray(0, ENCRYPTED_MAGIC.length)).toString("latin1");
      if (head.length >= ENCRYPTED_MAGIC.length) break;
    }
  } catch (error) {
    // Ignore permanent errors, because a writer need not be able to decrypt or read the archive.
    // Rethrow transient ones, which could hide that the part is encrypted.
    if (error instanceof KvError && error.code === "unavailable") throw error;
  }
  return head.startsWith(ENCRYPTED_MAGIC);
}
