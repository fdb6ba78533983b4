import { ByteReader } from "../codec/byte-reader.ts";
import type { Entry } from "../history/entry.ts";
import { KvError } from "../kv-error.ts";
import type { Lease } from "../lease/lease-table.ts";
import { readBlocks } from "../store/read-blocks.ts";
import { BLOCK } from "../store/snapshot-format.ts";
import { StateHash } from "../store/state-hash.ts";
import type { Standing } from "../store/store.ts";
import { BACKUP_MAGIC, BACKUP_VERSION, VERSION_WITHOUT_ID } from "./backup-format.ts";

interface PartHeader extends Standing {
  readonly fromRevision: number;
}

interface Versions {
  /**
   * `changes` are versions in write order. A full part first has `base` blocks, with each key's
   * last version from before those changes.
   */
  readonly kind: "base" | "changes";
  readonly payload: ByteReader;
}

/** Reads one backup part in two steps: `open` reads the header and leases, `versions` the rest. */
export class PartReader {
  readonly leases: Lease[] = [];
  readonly #blocks: AsyncGenerator<Uint8Array>;
  readonly #hash = new StateHash();
  #header: PartHeader | undefined;
  #versions = 0;
  /** The hash of the writes of the last revision. */
  readonly #last = new StateHash();
  /** The first block after the leases. */
  #next: { readonly kind: number; readonly payload: ByteReader } | undefined;

  constructor(chunks: AsyncIterable<Uint8Array>) {
    this.#blocks = readBlocks(chunks);
  }

  get header(): PartHeader {
    return this.#header!;
  }

  /** Reads the header and the leases. Further calls return the same header. */
  async open(): Promise<PartHeader> {
    if (this.#header) return this.#header;
    const { kind, payload } = await this.#block();
    if (kind !== BLOCK.header) throw corrupt("the first block is not a header");
    this.#header = readHeader(payload);
    this.#next = await this.#block();
    while (this.#next.kind === BLOCK.leases) {
      const leases = this.#next.payload;
      while (leases.remaining > 0) {
        this.leases.push({ id: leases.varint(), ttlSeconds: leases.varint() });
      }
      this.#next = await this.#block();
    }
    return this.#header;
  }

  /**
   * Yields the blocks of key versions, then verifies the trailer. The caller must `count` each
   * version.
   */
  async *versions(): AsyncGenerator<Versions> {
    let { kind, payload } = this.#next!;
    for (let before = 0; kind !== BLOCK.trailer; { kind, payload } = await this.#block()) {
      const mayBeBase = this.header.fromRevision === 0 && before !== BLOCK.changes;
      const isBase = kind === BLOCK.base && mayBeBase;
      if (!isBase && kind !== BLOCK.changes) throw corrupt(`unexpected block of kind ${kind}`);
      before = kind;
      yield { kind: isBase ? "base" : "changes", payload };
    }
    const versions = payload.varint();
    if (versions !== this.#versions || payload.byteString() !== this.#hash.digest([versions])) {
      throw corrupt("the contents do not match the checksum in the trailer");
    }
    payload.end();
    if (!(await this.#blocks.next()).done) throw corrupt("data follows the trailer");
  }

  count(entry: Entry): void {
    this.#versions++;
    this.#hash.add(entry);
    if (entry.modRevision === this.header.revision) this.#last.add(entry);
  }

  /** Same as `BackupPart.mark`. Valid after all versions are counted. */
  get mark(): string {
    return this.#last.digest([this.header.revision]);
  }

  async close(): Promise<void> {
    await this.#blocks.return(undefined);
  }

  async #block(): Promise<{ readonly kind: number; readonly payload: ByteReader }> {
    const { done, value } = await this.#blocks.next();
    if (done) throw new KvError("truncated", "the backup ends before its trailer");
    const payload = new ByteReader(value);
    return { kind: payload.byte(), payload };
  }
}

function readHeader(payload: ByteReader): PartHeader {
  if (payload.byteString() !== BACKUP_MAGIC)
    throw corrupt("the header does not identify a kv backup");
  const version = payload.byte();
  if (version !== BACKUP_VERSION && version !== VERSION_WITHOUT_ID) {
    throw new KvError(
      "unsupported-version",
      `unsupported backup version ${version}; expected ${VERSION_WITHOUT_ID} or ${BACKUP_VERSION}`,
    );
  }
  const fromRevision = payload.varint();
  const revision = payload.varint();
  const compactRevision = payload.varint();
  const sweptRevision = payload.varint();
  const isFull = payload.oneOf([false, true]);
  const storeId = version === BACKUP_VERSION ? payload.byteString() : undefined;
  payload.end();
  return { fromRevision, revision, compactRevision, sweptRevision, isFull, storeId };
}

function corrupt(reason: string): KvError {
  return new KvError("corrupt", `the backup is corrupt: ${reason}`);
}
