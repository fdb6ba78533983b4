import type { KeyService, WrappedKey } from "../src/index.ts";

/** The largest allowed size, so that a few rotations fill a key slot. */
const WRAPPED_BYTES = 1_024;

/** A fast key service that encrypts nothing. It has the keys from `oldest` to `current`. */
export class NumberedKeys implements KeyService {
  oldest = 0;
  current = 0;

  async wrap(fileKey: Uint8Array): Promise<WrappedKey> {
    return { keyId: `key-${this.current}`, wrapped: Buffer.concat([fileKey], WRAPPED_BYTES) };
  }

  async unwrap({ keyId, wrapped }: WrappedKey): Promise<Uint8Array> {
    const number = Number(keyId.slice("key-".length));
    if (number < this.oldest || number > this.current) throw new Error(`${keyId} not found`);
    return wrapped.subarray(0, 32);
  }
}
