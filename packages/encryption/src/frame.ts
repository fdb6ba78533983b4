/** The unit of encryption in files and objects. DESIGN.md has the byte layout. */
import { createCipheriv, createDecipheriv, createHmac, randomBytes } from "node:crypto";
import { FileSystemError } from "@quorate/runtime";

/**
 * One write, or a part of one, encrypted with AES-256-GCM. The header and the frame's offset are
 * authenticated, so a frame cannot be changed, moved, or copied into another file.
 */
export interface Frame {
  /** Offset of the frame's header in the underlying file. */
  readonly at: number;
  readonly kind: "data" | "size" | "index";
  /** The number of the data key that encrypts the frame. */
  readonly keyNumber: number;
  /**
   * - `data`: the position of the payload in the plaintext.
   * - `size`: the new size of the plaintext.
   * - `index`: the offset of the previous index frame, or 0.
   */
  readonly position: number;
  /** Length of the payload, in bytes. */
  readonly length: number;
}

/** A frame's header as it is stored. */
export interface FrameHeader extends Frame {
  /** The underlying file was durable up to this offset when the frame was written. */
  readonly durable: number;
}

/** Data keys by their number. */
export type KeysByNumber = ReadonlyMap<number, Uint8Array>;

export const FRAME_KINDS: readonly Frame["kind"][] = ["data", "size", "index"];
export const FRAME_MAGIC: Buffer = Buffer.from("qNCR");
export const FRAME_HEADER_BYTES = 72;
/** Maximum payload of a frame, and so the most that is decrypted to read one byte. */
export const MAX_PAYLOAD_BYTES = 65_536;

const NONCE_AT = 28;
const TAG_AT = 40;
const MAC_AT = 56;
const CIPHER = "aes-256-gcm";

/** Returns the offset of the first byte after a frame. */
export function frameEnd({ at, length }: Frame): number {
  return at + FRAME_HEADER_BYTES + length;
}

/** Writes the header and the encrypted payload to the start of `into`. */
export function sealFrame(
  into: Buffer,
  key: Uint8Array,
  frame: FrameHeader,
  payload: Uint8Array,
): void {
  into.set(FRAME_MAGIC);
  into.writeUIntBE(frame.keyNumber, 4, 3);
  into.writeUInt8(FRAME_KINDS.indexOf(frame.kind), 7);
  into.writeDoubleBE(frame.position, 8);
  into.writeDoubleBE(frame.durable, 16);
  into.writeUInt32BE(payload.length, 24);
  const nonce = into.subarray(NONCE_AT, TAG_AT);
  fillNonce(nonce);
  const cipher = createCipheriv(CIPHER, key, nonce).setAAD(associatedData(into, frame.at));
  cipher.update(payload).copy(into, FRAME_HEADER_BYTES);
  cipher.final();
  cipher.getAuthTag().copy(into, TAG_AT);
  headerMac(key, into, frame.at).copy(into, MAC_AT);
}

/** Returns `undefined` unless `bytes` start with an authentic header. Ignores the payload. */
export function parseFrameHeader(
  keys: KeysByNumber,
  at: number,
  bytes: Buffer,
): FrameHeader | undefined {
  if (bytes.length < FRAME_HEADER_BYTES || !FRAME_MAGIC.equals(bytes.subarray(0, 4))) {
    return undefined;
  }
  const keyNumber = bytes.readUIntBE(4, 3);
  const kind = FRAME_KINDS[bytes.readUInt8(7)];
  const key = keys.get(keyNumber);
  const mac = bytes.subarray(MAC_AT, FRAME_HEADER_BYTES);
  if (!kind || !key || !headerMac(key, bytes, at).equals(mac)) return undefined;
  return {
    at,
    kind,
    keyNumber,
    position: bytes.readDoubleBE(8),
    durable: bytes.readDoubleBE(16),
    length: bytes.readUInt32BE(24),
  };
}

/** Decrypts the frame at the start of `bytes`. Returns `undefined` unless it is `frame`, intact. */
export function openFrame(keys: KeysByNumber, frame: Frame, bytes: Buffer): Buffer | undefined {
  const key = keys.get(frame.keyNumber);
  const end = FRAME_HEADER_BYTES + frame.length;
  if (!key || bytes.length < end || bytes.readDoubleBE(8) !== frame.position) return undefined;
  const decipher = createDecipheriv(CIPHER, key, bytes.subarray(NONCE_AT, TAG_AT))
    .setAAD(associatedData(bytes, frame.at))
    .setAuthTag(bytes.subarray(TAG_AT, MAC_AT));
  const payload = decipher.update(bytes.subarray(FRAME_HEADER_BYTES, end));
  try {
    decipher.final();
    return payload;
  } catch {
    return undefined;
  }
}

/** The error for a frame that fails authentication. */
export function corruptFrame(path: string, at: number): FileSystemError {
  const message = `${path} is damaged: the encrypted frame at byte ${at} is corrupt or was modified`;
  return new FileSystemError("damaged", path, message);
}

/** Nonces are generated in bulk: one `randomBytes` call costs more than encrypting 4 KiB. */
let unusedRandom: Buffer = Buffer.alloc(0);

function fillNonce(nonce: Buffer): void {
  if (unusedRandom.length < nonce.length) unusedRandom = randomBytes(256 * nonce.length);
  unusedRandom.copy(nonce);
  unusedRandom = unusedRandom.subarray(nonce.length);
}

/** The header has a MAC of its own, so that it can be trusted without reading the payload. */
function headerMac(key: Uint8Array, header: Buffer, at: number): Buffer {
  const mac = createHmac("sha256", key).update(header.subarray(0, MAC_AT)).update(String(at));
  return mac.digest().subarray(0, FRAME_HEADER_BYTES - MAC_AT);
}

function associatedData(header: Buffer, at: number): Buffer {
  const data = Buffer.allocUnsafe(NONCE_AT + 8);
  header.copy(data, 0, 0, NONCE_AT);
  data.writeDoubleBE(at, NONCE_AT);
  return data;
}
