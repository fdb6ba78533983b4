import { ByteReader } from "../codec/byte-reader.ts";
import { readEntry } from "../codec/decode-result.ts";
import { readSettings } from "../codec/settings-codec.ts";
import type { StoreEngine } from "../engine/store-engine.ts";
import type { Entry } from "../history/entry.ts";
import { KvError } from "../kv-error.ts";
import { requireKvSnapshot } from "./foreign-data.ts";
import { readBlocks } from "./read-blocks.ts";
import {
  BLOCK,
  MAGIC,
  SNAPSHOT_VERSION,
  VERSION_WITH_IDENTITY,
  VERSION_WITHOUT_SETTINGS,
} from "./snapshot-format.ts";
import { Store } from "./store.ts";

/**
 * Loads the output of `writeSnapshot` into an empty engine.
 *
 * @throws {KvError} `corrupt`, `unsupported-version`.
 */
export async function readSnapshot(
  engine: StoreEngine,
  chunks: AsyncIterable<Uint8Array>,
): Promise<Store> {
  const loader = new SnapshotLoader(engine);
  try {
    for await (const payload of readBlocks(requireKvSnapshot(chunks)))
      engine.batch(() => loader.addBlock(payload));
  } catch (error) {
    if (!(error instanceof KvError)) throw error;
    if (error.code === "malformed" || error.code === "truncated") throw corrupt(error.message);
    throw error;
  }
  return loader.finish();
}

class SnapshotLoader {
  readonly #engine: StoreEngine;
  #store: Store | undefined;
  /** The kind of the previous block. Kinds must appear in ascending order. */
  #kind = 0;
  #versions = 0;

  constructor(engine: StoreEngine) {
    this.#engine = engine;
  }

  addBlock(payload: Uint8Array): void {
    const reader = new ByteReader(payload);
    const kind = reader.byte();
    const isInPlace = this.#store
      ? kind >= this.#kind && kind > BLOCK.header && this.#kind < BLOCK.trailer
      : kind === BLOCK.header;
    if (!isInPlace) throw corrupt(`a block of kind ${kind} is out of order`);
    this.#kind = kind;
    if (!this.#store) this.#store = this.#readHeader(reader);
    else if (kind === BLOCK.leases) this.#readLeases(reader, this.#store);
    else if (kind === BLOCK.base) this.#readVersions(reader, (entry) => this.#store!.load(entry));
    else if (kind === BLOCK.changes) {
      this.#readVersions(reader, (entry) => this.#store!.replay(entry));
    } else if (kind === BLOCK.trailer) this.#checkTrailer(reader, this.#store);
    else throw corrupt(`unknown block kind ${kind}`);
    reader.end();
  }

  finish(): Store {
    if (this.#kind !== BLOCK.trailer) throw corrupt("the trailer is missing");
    return this.#store!;
  }

  #readHeader(reader: ByteReader): Store {
    if (reader.byteString() !== MAGIC) throw corrupt("the header is not that of a kv snapshot");
    let version = reader.byte();
    let identity = {};
    if (version === VERSION_WITH_IDENTITY) {
      identity = { storeId: reader.byteString() || undefined, era: reader.varint() };
      version = reader.byte();
    }
    if (version < VERSION_WITHOUT_SETTINGS || version > SNAPSHOT_VERSION) {
      throw new KvError(
        "unsupported-version",
        `the snapshot has format ${version}, but only ${VERSION_WITHOUT_SETTINGS} to ${VERSION_WITH_IDENTITY} are supported`,
      );
    }
    const revision = reader.varint();
    const compactRevision = reader.varint();
    const sweptRevision = reader.varint();
    const isFull = reader.oneOf([false, true]);
    const settings =
      version > VERSION_WITHOUT_SETTINGS
        ? readSettings(reader, version === SNAPSHOT_VERSION)
        : undefined;
    return new Store(this.#engine, {
      revision,
      compactRevision,
      sweptRevision,
      isFull,
      settings,
      ...identity,
    });
  }

  #readLeases(reader: ByteReader, store: Store): void {
    while (reader.remaining > 0) {
      store.grant({ id: reader.varint(), ttlSeconds: reader.varint() });
    }
  }

  #readVersions(reader: ByteReader, add: (entry: Entry) => void): void {
    while (reader.remaining > 0) {
      add(readEntry(reader));
      this.#versions++;
    }
  }

  #checkTrailer(reader: ByteReader, store: Store): void {
    const versions = reader.varint();
    store.loaded();
    if (reader.byteString() !== store.digest() || versions !== this.#versions) {
      throw corrupt("the contents do not match the trailer's hash or count");
    }
  }
}

function corrupt(why: string): KvError {
  return new KvError("corrupt", `the snapshot is corrupt: ${why}`);
}
