/** An encrypted object is a key slot, data frames, and a size frame that marks the end. */
import { FileSystemError, type ObjectStore } from "@quorate/runtime";
import { is } from "@quorate/runtime/options/internal";
import {
  generateKey,
  type GeneratedKey,
  unwrapSlot,
  verifyKey,
  wrappedKeyTooLong,
} from "./data-keys.ts";
import type { EncryptionOptions } from "./encrypted-file-system.ts";
import {
  corruptFrame,
  type Frame,
  FRAME_HEADER_BYTES,
  MAX_PAYLOAD_BYTES,
  openFrame,
  parseFrameHeader,
  sealFrame,
} from "./frame.ts";
import { KEY_SERVICE, type KeyService } from "./key-service.ts";
import { decodeSlot, encodeSlot, isSlot, type KeySlot, SLOT_BYTES } from "./key-slots.ts";
import { validate, validateFor } from "./validate.ts";

/** The store that `encryptedObjects` returns. */
export interface EncryptedObjects<Listed> extends ObjectStore<Listed> {
  /**
   * Downloads an object, encrypts it with a new data key under the current key, and replaces it.
   * Do not write or remove the object concurrently.
   *
   * @returns False if the object already has the current key, or is not encrypted.
   * @throws {FileSystemError} Same as `get`.
   */
  rotate(name: string): Promise<boolean>;
}

const RULES = { keys: KEY_SERVICE, allowPlain: is.boolean };

/**
 * Wraps a store, such as `directoryObjects` or `s3Objects` from `@quorate/kv/archive`, so that
 * objects are encrypted before they leave the process, each with its own data key. Names and sizes
 * stay visible.
 *
 * `get` throws a `FileSystemError`: `damaged` if the object is corrupt or truncated, and `io-error`
 * if its key is unavailable or it is not encrypted.
 */
export function encryptedObjects<Listed>(
  objects: ObjectStore<Listed>,
  options: Omit<EncryptionOptions, "fileSystem">,
): EncryptedObjects<Listed> {
  validate.argument("objects", objects, is.object("an object store"));
  const { keys, allowPlain = false } = validate.options("encryptedObjects", options, RULES);
  return {
    isEncrypted: true,
    list: () => objects.list(),
    get: (name) => decrypt(name, objects.get(name), keys, allowPlain),
    remove: (name) => objects.remove(name),
    async put(name, chunks) {
      await objects.put(name, encrypt(name, chunks, await generateKey(keys, name)));
    },
    async rotate(name) {
      await using reader = new ChunkReader(objects.get(name));
      const head = await reader.take(SLOT_BYTES);
      if (!isSlot(head)) return false;
      const slot = requireSlot(name, head);
      const key = await generateKey(keys, name);
      if (key.keyId === slot.keyId) return false;
      await verifyKey(keys, name, key);
      // The object is safe to replace: `put` completes only if all of it was authenticated.
      await objects.put(name, encrypt(name, decryptFrames(name, reader, keys, slot), key));
      return true;
    },
  };
}

async function* encrypt(
  name: string,
  chunks: AsyncIterable<Uint8Array>,
  { key, keyId, wrapped }: GeneratedKey,
): AsyncGenerator<Uint8Array> {
  const slot = encodeSlot({ generation: 1, keyId, wrapped });
  if (!slot) throw wrappedKeyTooLong(name, { keyId, wrapped });
  yield slot;
  let at = SLOT_BYTES;
  let position = 0;
  const nextFrame = (kind: Frame["kind"], payload: Uint8Array): Buffer => {
    const { length } = payload;
    const bytes = Buffer.allocUnsafe(FRAME_HEADER_BYTES + length);
    sealFrame(bytes, key, { at, kind, keyNumber: 0, position, length, durable: 0 }, payload);
    at += bytes.length;
    position += length;
    return bytes;
  };
  for await (const chunk of chunks) {
    validateFor(name, "each chunk", chunk, is.bytes);
    for (let from = 0; from < chunk.length; from += MAX_PAYLOAD_BYTES) {
      yield nextFrame("data", chunk.subarray(from, from + MAX_PAYLOAD_BYTES));
    }
  }
  yield nextFrame("size", new Uint8Array());
}

async function* decrypt(
  name: string,
  chunks: AsyncIterable<Uint8Array>,
  keys: KeyService,
  allowPlain: boolean,
): AsyncGenerator<Uint8Array> {
  await using reader = new ChunkReader(chunks);
  const head = await reader.take(SLOT_BYTES);
  if (isSlot(head)) return yield* decryptFrames(name, reader, keys, requireSlot(name, head));
  if (!allowPlain) {
    const message = `${name} is not encrypted; set allowPlain to read it`;
    throw new FileSystemError("io-error", name, message);
  }
  yield head;
  yield* reader.rest();
}

function requireSlot(name: string, head: Buffer): KeySlot {
  const slot = decodeSlot(name, head);
  if (slot) return slot;
  throw new FileSystemError("damaged", name, `${name} is damaged: its key slot is corrupt`);
}

async function* decryptFrames(
  name: string,
  reader: ChunkReader,
  service: KeyService,
  slot: KeySlot,
): AsyncGenerator<Uint8Array> {
  const keys = await unwrapSlot(service, name, slot);
  for (let at = SLOT_BYTES, position = 0; ;) {
    const header = await reader.take(FRAME_HEADER_BYTES);
    const frame = parseFrameHeader(keys, at, header);
    if (frame?.position !== position) throw corruptFrame(name, at);
    const bytes = Buffer.concat([header, await reader.take(frame.length)]);
    const payload = openFrame(keys, frame, bytes);
    if (!payload) throw corruptFrame(name, at);
    at += bytes.length;
    position += payload.length;
    if (frame.kind === "data") yield payload;
    else if ((await reader.take(1)).length > 0) throw corruptFrame(name, at);
    else return;
  }
}

/** Reads exact numbers of bytes from a stream of chunks. */
class ChunkReader {
  readonly #chunks: AsyncIterator<Uint8Array>;
  #unread: Uint8Array = new Uint8Array();

  constructor(chunks: AsyncIterable<Uint8Array>) {
    this.#chunks = chunks[Symbol.asyncIterator]();
  }

  /** Returns fewer than `length` bytes at the end of the stream. */
  async take(length: number): Promise<Buffer> {
    const pieces: Uint8Array[] = [];
    for (let missing = length; missing > 0;) {
      if (this.#unread.length === 0 && !(await this.#nextChunk())) break;
      const piece = this.#unread.subarray(0, missing);
      this.#unread = this.#unread.subarray(piece.length);
      missing -= piece.length;
      pieces.push(piece);
    }
    return Buffer.concat(pieces);
  }

  async *rest(): AsyncGenerator<Uint8Array> {
    do yield this.#unread;
    while (await this.#nextChunk());
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#chunks.return?.();
  }

  async #nextChunk(): Promise<boolean> {
    const next = await this.#chunks.next();
    if (next.done) return false;
    this.#unread = next.value;
    return true;
  }
}
