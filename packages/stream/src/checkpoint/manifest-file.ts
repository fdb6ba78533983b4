import { crc32 } from "node:zlib";
import type { StateCodec } from "../core/state/layer.ts";

/** A reference to one of a checkpoint's layer files. */
export interface LayerReference {
  readonly name: string;
  readonly bytes: number;
}

/** The contents of a checkpoint's manifest file. */
export interface Manifest {
  readonly id: number;
  /** Oldest first. */
  readonly layers: readonly LayerReference[];
  readonly transactions: ReadonlyMap<string, readonly unknown[]>;
}

const MAGIC = Buffer.from("QSM1");
const HEADER_BYTES = 8;

export function encodeManifest(manifest: Manifest, codec: StateCodec): Uint8Array {
  const body = codec.encode(manifest);
  const header = Buffer.alloc(HEADER_BYTES);
  MAGIC.copy(header);
  header.writeUInt32LE(crc32(body), 4);
  return Buffer.concat([header, body]);
}

/** Returns `undefined` if the bytes are corrupt. */
export function decodeManifest(bytes: Uint8Array, codec: StateCodec): Manifest | undefined {
  const all = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength);
  if (all.length <= HEADER_BYTES || !all.subarray(0, MAGIC.length).equals(MAGIC)) return undefined;
  const body = all.subarray(HEADER_BYTES);
  return crc32(body) === all.readUInt32LE(4) ? (codec.decode(body) as Manifest) : undefined;
}
