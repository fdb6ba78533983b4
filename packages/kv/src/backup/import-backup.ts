import { is, type OptionRules, type Rule } from "@quorate/runtime/options/internal";
import { readEntry } from "../codec/decode-result.ts";
import type { StoreEngine } from "../engine/store-engine.ts";
import type { Entry } from "../history/entry.ts";
import { KvError, validate } from "../kv-error.ts";
import type { Lease } from "../lease/lease-table.ts";
import { Store } from "../store/store.ts";
import { PartReader } from "./part-reader.ts";

/** Options for `KvStateMachine.importFrom`. */
export interface ImportOptions {
  /**
   * The revision to restore. The parts must cover it; later revisions are skipped.
   *
   * @default the last revision in the parts
   */
  readonly revision?: number;
  /**
   * Whether to restore the history before that revision too. False needs less memory.
   *
   * @default true
   */
  readonly keepHistory?: boolean;
  /** The store ID for parts that have none. `Archive.restore` passes the archive's. @internal */
  readonly storeId?: string;
}

/** The TTL of a lease that no part lists, because it was granted and revoked between two parts. */
const SHORT_LEASE_SECONDS = 60;
export const IMPORT_RULES: OptionRules<ImportOptions> = {
  revision: is.integer({ min: 0 }),
  keepHistory: is.boolean,
  storeId: is.nonEmptyString,
};
const PARTS: Rule = is.arrayOf(is.object("an async iterable of byte chunks"));

/**
 * Builds a store in an empty engine from backup parts, the first of which must be a full one.
 *
 * @throws {KvError} `invalid-option`, `truncated`, `corrupt`, `unsupported-version`, `wrong-part`,
 *   `compacted`, `future-revision`.
 */
export async function importBackup(
  engine: StoreEngine,
  parts: readonly AsyncIterable<Uint8Array>[],
  { revision, keepHistory = true, storeId }: ImportOptions = {},
): Promise<Store> {
  validate.argument("parts", parts, PARTS);
  const readers = new PartReaders(parts);
  try {
    const store = await buildStore(engine, readers, revision, keepHistory);
    store.identify(store.storeId ?? storeId, 0);
    return store;
  } catch (error) {
    if (error instanceof KvError && error.code === "malformed") {
      throw new KvError("corrupt", `the backup is corrupt: ${error.message}`);
    }
    throw error;
  } finally {
    await readers.closeAll();
  }
}

/** Opens parts on demand, so that a chain of any length has only a few readers in memory. */
class PartReaders {
  readonly #parts: readonly AsyncIterable<Uint8Array>[];
  readonly #open = new Map<number, PartReader>();

  constructor(parts: readonly AsyncIterable<Uint8Array>[]) {
    this.#parts = parts;
  }

  get count(): number {
    return this.#parts.length;
  }

  async open(index: number): Promise<PartReader> {
    const chunks = this.#parts[index];
    if (!chunks) throw new KvError("wrong-part", "a restore needs at least a full part");
    const reader = this.#open.getOrInsertComputed(index, () => new PartReader(chunks));
    await reader.open();
    return reader;
  }

  async close(index: number): Promise<void> {
    await this.#open.get(index)?.close();
    this.#open.delete(index);
  }

  async closeAll(): Promise<void> {
    await Promise.all([...this.#open.keys()].map((index) => this.close(index)));
  }
}

async function buildStore(
  engine: StoreEngine,
  readers: PartReaders,
  wanted: number | undefined,
  keepHistory: boolean,
): Promise<Store> {
  const { compactRevision, sweptRevision } = (await readers.open(0)).header;
  // Open the last required parts now, because their leases must be granted before any key.
  let lastIndex = readers.count - 1;
  let last = await readers.open(lastIndex);
  const revision = wanted ?? last.header.revision;
  requireWithin(revision, Math.max(1, compactRevision), last.header.revision);
  while (lastIndex > 0 && last.header.fromRevision > revision && revision < last.header.revision) {
    await readers.close(lastIndex--);
    last = await readers.open(lastIndex);
  }
  // A part lists only the leases at its end. If the revision cuts it short, they must be inferred.
  const isCut = revision < last.header.revision;
  const before = isCut && lastIndex > 0 ? await readers.open(lastIndex - 1) : undefined;
  const standing = {
    revision,
    compactRevision,
    sweptRevision,
    isFull: !isCut && last.header.isFull,
  };
  const store = new Store(engine, standing);
  // Grant the leases first, so that keys can be attached to them as they are loaded.
  const leases = isCut ? leasesWithin(last, before) : { certain: last.leases, possible: [] };
  for (const lease of [...leases.certain, ...leases.possible]) store.grant(lease);
  let next = 0;
  for (let index = 0; index <= lastIndex; index++) {
    const reader = await readers.open(index);
    requireNext(reader, next);
    next = reader.header.revision + 1;
    store.identify(reader.header.storeId ?? store.storeId, 0);
    for await (const { kind, payload } of reader.versions()) {
      engine.batch(() => {
        while (payload.remaining > 0) loadEntry(store, reader, kind, readEntry(payload), isCut);
      });
    }
    await readers.close(index);
    if (!keepHistory) store.forgetBefore(Math.min(revision, next - 1));
  }
  const isIdle = ({ id }: Lease): boolean => store.leases.keysOf(id).length === 0;
  for (const lease of leases.possible.filter(isIdle)) store.revoke(lease);
  store.loaded();
  return store;
}

function requireNext({ header }: PartReader, expected: number): void {
  if (header.fromRevision === expected) return;
  const message = `a part starts at revision ${header.fromRevision}; expected ${expected}`;
  throw new KvError("wrong-part", message);
}

function loadEntry(
  store: Store,
  reader: PartReader,
  kind: "base" | "changes",
  entry: Entry,
  isCut: boolean,
): void {
  reader.count(entry);
  if (entry.modRevision > store.revision) return;
  if (isCut && entry.lease !== 0 && !store.leases.get(entry.lease)) {
    store.grant({ id: entry.lease, ttlSeconds: SHORT_LEASE_SECONDS });
  }
  if (kind === "base") store.load(entry);
  else store.replay(entry);
}

/**
 * Returns the leases for a revision in the middle of a part. A lease that exists both before and
 * after the part is certain. One that exists on only one side is kept if keys are attached to it.
 */
function leasesWithin(
  part: PartReader,
  before: PartReader | undefined,
): { readonly certain: readonly Lease[]; readonly possible: readonly Lease[] } {
  const after = new Set(part.leases.map(({ id }) => id));
  const earlier = before?.leases ?? [];
  const known = new Set(earlier.map(({ id }) => id));
  return {
    certain: earlier.filter(({ id }) => after.has(id)),
    possible: [
      ...earlier.filter(({ id }) => !after.has(id)),
      ...part.leases.filter(({ id }) => !known.has(id)),
    ],
  };
}

function requireWithin(revision: number, first: number, last: number): void {
  const message = `the backup has revisions ${first} to ${last}, not ${revision}`;
  if (revision < first) throw new KvError("compacted", message, { compactRevision: first });
  if (revision > last) throw new KvError("future-revision", message);
}
