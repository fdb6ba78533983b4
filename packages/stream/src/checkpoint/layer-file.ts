import { crc32 } from "node:zlib";
import type { FileSystem } from "@quorate/runtime";
import type { StoredBytes, StoredLayer, StoredOperatorLayer } from "../core/state/layer.ts";
import { StreamError } from "../base/stream-error.ts";
import { readPart } from "./durable-files.ts";
import { readBytes } from "./read-layers.ts";

/**
 * A layer file contains the state blobs, a JSON index of them, and a trailer with the index's
 * length, its checksum and this magic number. The file can therefore be written as a stream, and
 * the index read on its own. The index has each blob's length and checksum, so corruption is
 * detected before a blob is decoded.
 */
const MAGIC = Buffer.from("QSL2");
const TRAILER_BYTES = 12;

/** Length and CRC-32 of a blob. */
type Blob = readonly [length: number, crc: number];

interface Index {
  readonly id: number;
  readonly operators: {
    readonly id: string;
    readonly own: readonly Blob[];
    readonly groups: (readonly [group: number, ...blob: Blob])[];
  }[];
}

/** Yields the bytes of a layer file. `giveWay` is called after each key group that was read. */
export async function* encodeLayer(
  { id, operators }: StoredLayer,
  giveWay: () => Promise<void> = async () => {},
): AsyncGenerator<Uint8Array> {
  const index: Index = { id, operators: [] };
  for (const [operator, { own, groups: stored }] of operators) {
    const groups: (readonly [number, ...Blob])[] = [];
    yield* own;
    for (const [group, bytes] of stored) {
      const loaded = await readBytes(bytes);
      if (loaded.length > 0) {
        groups.push([group, ...blobOf(loaded)]);
        yield loaded;
      }
      if (loaded !== bytes) await giveWay();
    }
    index.operators.push({ id: operator, own: own.map(blobOf), groups });
  }
  const indexBytes = Buffer.from(JSON.stringify(index));
  yield indexBytes;
  const end = Buffer.alloc(TRAILER_BYTES);
  end.writeUInt32LE(indexBytes.length, 0);
  end.writeUInt32LE(crc32(indexBytes), 4);
  MAGIC.copy(end, 8);
  yield end;
}

/**
 * Opens a layer file, whose key groups are then read on demand. Returns `undefined` if the file is
 * missing, or is corrupt outside its key groups.
 */
export function openLayer(fileSystem: FileSystem, path: string): Promise<StoredLayer | undefined> {
  return openLayerFrom((position, length) => readPart(fileSystem, path, position, length), path);
}

/** Reads up to `length` bytes of a file. Returns `undefined` if the file is missing. */
export type ByteRanges = (
  position: (size: number) => number,
  length: number,
) => Promise<{ readonly position: number; readonly bytes: Uint8Array } | undefined>;

/** Same as `openLayer`, for a file in any storage. `path` names it in errors. */
export async function openLayerFrom(
  ranges: ByteRanges,
  path: string,
): Promise<StoredLayer | undefined> {
  const index = await readIndex(ranges);
  if (!index) return undefined;
  const operators = new Map<string, StoredOperatorLayer>();
  let at = 0;
  const place = ([length, crc]: Blob): StoredBlob => {
    const blob = new StoredBlob(ranges, path, at, length, crc);
    at += length;
    return blob;
  };
  for (const { id, own, groups } of index.operators) {
    const owns: Uint8Array[] = [];
    for (const blob of own.map(place)) {
      const bytes = await blob.readIfWhole();
      if (!bytes) return undefined;
      owns.push(bytes);
    }
    const byGroup = groups.map(([group, ...blob]) => [group, place(blob)] as const);
    operators.set(id, { own: owns, groups: new Map(byGroup) });
  }
  return at === index.end ? { id: index.id, operators } : undefined;
}

/** Whether every key group of the layer matches its checksum. */
export async function isWhole({ operators }: StoredLayer): Promise<boolean> {
  for (const { groups } of operators.values()) {
    for (const blob of groups.values()) {
      if (blob instanceof StoredBlob && !(await blob.readIfWhole())) return false;
    }
  }
  return true;
}

async function readIndex(
  ranges: ByteRanges,
): Promise<(Index & { readonly end: number }) | undefined> {
  const last = await ranges((size) => size - TRAILER_BYTES, TRAILER_BYTES);
  if (!last) return undefined;
  const end = Buffer.from(last.bytes.buffer, last.bytes.byteOffset, last.bytes.length);
  if (end.length < TRAILER_BYTES || !end.subarray(8).equals(MAGIC)) return undefined;
  const length = end.readUInt32LE(0);
  const from = last.position - length;
  const index = from < 0 ? undefined : await ranges(() => from, length);
  if (!index || index.bytes.length !== length) return undefined;
  if (crc32(index.bytes) !== end.readUInt32LE(4)) return undefined;
  return { ...(JSON.parse(Buffer.from(index.bytes).toString()) as Index), end: from };
}

/** A byte range of a layer file, with its checksum. */
class StoredBlob implements StoredBytes {
  readonly #ranges: ByteRanges;
  readonly #path: string;
  readonly #position: number;
  readonly #length: number;
  readonly #crc: number;

  constructor(ranges: ByteRanges, path: string, position: number, length: number, crc: number) {
    this.#ranges = ranges;
    this.#path = path;
    this.#position = position;
    this.#length = length;
    this.#crc = crc;
  }

  get length(): number {
    return this.#length;
  }

  async read(): Promise<Uint8Array> {
    const bytes = await this.readIfWhole();
    if (bytes) return bytes;
    const message = `${this.#path} is damaged; the next start falls back to an older checkpoint if that is safe`;
    throw new StreamError("state-failed", message);
  }

  async readIfWhole(): Promise<Uint8Array | undefined> {
    const { bytes } = (await this.#ranges(() => this.#position, this.#length)) ?? {};
    const isIntact = bytes?.length === this.#length && crc32(bytes) === this.#crc;
    return isIntact ? bytes : undefined;
  }
}

function blobOf(bytes: Uint8Array): Blob {
  return [bytes.length, crc32(bytes)];
}
