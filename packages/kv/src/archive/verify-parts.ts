import { FileSystemError } from "@quorate/runtime";
import { PartReader } from "../backup/part-reader.ts";
import { readEntry } from "../codec/decode-result.ts";
import { KvError } from "../kv-error.ts";
import { type ArchivedPart, beginOf, endOf } from "./archived-part.ts";
import type { ObjectStore } from "./object-store.ts";

/** A problem that `Archive.verify` found in a part. */
export interface Fault {
  readonly part: ArchivedPart;
  /** `corrupt`, `truncated`, `unsupported-version`, `not-found`, or `wrong-part`. */
  readonly error: KvError;
}

export async function faultsOf(
  parts: readonly ArchivedPart[],
  objects: ObjectStore,
  onProgress: (bytes: number, all: number) => void = () => {},
): Promise<readonly Fault[]> {
  const faults: Fault[] = [];
  const ends = new Set(parts.map(endOf));
  const seen = new Map<string, ArchivedPart>();
  const all = parts.reduce((sum, { bytes }) => sum + bytes, 0);
  let before = 0;
  for (const part of parts) {
    if (part.after !== undefined) {
      if (!ends.has(beginOf(part))) faults.push({ part, error: missingBefore(part, parts) });
      const same = `${beginOf(part)} ${endOf(part)}`;
      const other = seen.get(same);
      if (other) faults.push({ part, error: wrongPart(`the part duplicates ${other.name}`) });
      seen.set(same, part);
    }
    try {
      await checkPart(part, objects.get(part.name));
    } catch (error) {
      const isCorrupt = error instanceof FileSystemError && error.code === "damaged";
      const fault = isCorrupt ? new KvError("corrupt", error.message, { cause: error }) : error;
      if (!(fault instanceof KvError) || fault.code === "unavailable") throw error;
      faults.push({ part, error: fault });
    }
    before += part.bytes;
    onProgress(before, all);
  }
  return faults;
}

async function checkPart(part: ArchivedPart, chunks: AsyncIterable<Uint8Array>): Promise<void> {
  const reader = new PartReader(chunks);
  try {
    const { fromRevision, revision } = await reader.open();
    for await (const { payload } of reader.versions()) {
      while (payload.remaining > 0) reader.count(readEntry(payload));
    }
    const isNamed = fromRevision === part.fromRevision && revision === part.revision;
    if (isNamed && reader.mark === part.mark) return;
    throw wrongPart(
      `the part does not match its name: it has revisions ${fromRevision} to ${revision}`,
    );
  } finally {
    await reader.close();
  }
}

/** Creates the error for a part whose predecessor is missing. */
export function missingBefore(part: ArchivedPart, parts: readonly ArchivedPart[]): KvError {
  const last = part.fromRevision - 1;
  const ended = parts.filter(({ revision }) => revision < last).map(({ revision }) => revision);
  const first = Math.max(-1, ...ended) + 1;
  return wrongPart(`an earlier part is missing: revisions ${first} to ${last}`);
}

function wrongPart(why: string): KvError {
  return new KvError("wrong-part", why);
}
