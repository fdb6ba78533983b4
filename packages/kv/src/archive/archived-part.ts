import type { StoredObject } from "@quorate/runtime";
import { KvError } from "../kv-error.ts";

/** One state of a store in an archive. */
export interface Position {
  /**
   * The history's ID: 16 random hexadecimal digits. A new history starts when a backup cannot be
   * proven to continue the previous one, for example after a restore.
   */
  readonly history: string;
  /** A revision of that history. The same number may mean another state in another history. */
  readonly revision: number;
}

/** One object of an archive: a full copy of the store, or the changes of a range of revisions. */
export interface ArchivedPart extends StoredObject {
  /** The name of the store, if it has one. */
  readonly store: string | undefined;
  /** The store's ID, or undefined if the store did not report one. */
  readonly storeId: string | undefined;
  /**
   * A hash of the store's own history, which distinguishes it from a restored copy with the same ID.
   * Undefined if the store did not report one.
   */
  readonly writer: string | undefined;
  /** Same as `Position.history`. Parts written before histories had IDs have sixteen zeros. */
  readonly history: string;
  /**
   * The time at which the backup started, in ms since 1970. The part contains every write
   * acknowledged before then.
   */
  readonly madeAtMs: number;
  /** The first revision in the part, or 0 for a full part, which needs no other. */
  readonly fromRevision: number;
  /** The last revision in the part. */
  readonly revision: number;
  /** A hash of the writes of the last revision. */
  readonly mark: string;
  /** The mark of the preceding part, or undefined for a full part. */
  readonly after: string | undefined;
  /** A hash of all keys at the last revision, or undefined if the store did not report one. */
  readonly stateHash: string | undefined;
}

/** The metadata of a part that is not stored yet. */
export type PartMetadata = Omit<ArchivedPart, keyof StoredObject>;

/** The history of parts whose names have none. They may belong to several unrelated chains. */
export const LEGACY_HISTORY = "0000000000000000";

/** An object's name encodes all of the part's metadata, so that listing needs no reads. */
const NAME =
  /^(?:([A-Za-z0-9._-]{1,64})_)?(\d{4})(\d\d)(\d\d)T(\d\d)(\d\d)(\d\d\.\d{3})Z_(\d+)-(\d+)_([0-9a-f]{16}|full)_([0-9a-f]{16})(?:_([0-9a-f]{16})_([0-9a-f]{16}|none)(?:_([0-9A-Za-z]{1,32})(?:_([0-9a-f]{12}))?)?)?\.kv$/;

/** @throws {KvError} `corrupt` if the name would not be recognized in a listing. */
export function nameOf(part: PartMetadata): string {
  const { store, fromRevision, revision, mark, after = "full", history, stateHash = "none" } = part;
  const time = new Date(part.madeAtMs).toISOString().replaceAll(/[-:]/g, "");
  const fields = [time, `${fromRevision}-${revision}`, after, mark, history, stateHash];
  if (part.storeId !== undefined) fields.push(part.storeId);
  if (part.writer !== undefined) fields.push(part.writer);
  const name = `${store === undefined ? "" : `${store}_`}${fields.join("_")}.kv`;
  if (NAME.test(name)) return name;
  const message = `the store exported a part with invalid metadata: ${JSON.stringify(name)}`;
  throw new KvError("corrupt", message);
}

/** Parses the parts in a listing and sorts them in creation order. Ignores other objects. */
export function partsIn(objects: readonly StoredObject[]): ArchivedPart[] {
  const parts = objects.map(parsePart).filter((part) => part !== undefined);
  return parts.sort((a, b) => a.madeAtMs - b.madeAtMs);
}

export function isFull({ after }: ArchivedPart): boolean {
  return after === undefined;
}

/**
 * Returns the ID of the store that wrote a history. A history without one adopts the next ID in the
 * archive, which is that of the store that continued it.
 */
export function storeIdIn(parts: readonly ArchivedPart[], history: string): string | undefined {
  const own = parts.findLast((part) => part.history === history && part.storeId);
  const later = parts.slice(parts.findLastIndex((part) => part.history === history));
  return (own ?? later.find((part) => part.storeId))?.storeId;
}

function parsePart({ name, bytes }: StoredObject): ArchivedPart | undefined {
  const match = NAME.exec(name);
  if (!match) return undefined;
  const [, store, year, month, day, hours, minutes, seconds, from, last, ...hashes] = match;
  const [after, mark = "", history = LEGACY_HISTORY, stateHash, storeId, writer] = hashes;
  const madeAtMs = Date.parse(`${year}-${month}-${day}T${hours}:${minutes}:${seconds}Z`);
  if (Number.isNaN(madeAtMs)) return undefined;
  return {
    store,
    storeId,
    writer,
    name,
    bytes,
    history,
    madeAtMs,
    fromRevision: Number(from),
    revision: Number(last),
    mark,
    after: after === "full" ? undefined : after,
    stateHash: stateHash === "none" ? undefined : stateHash,
  };
}
