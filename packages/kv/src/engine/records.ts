import type { ByteString } from "../byte-string.ts";

/** Small named records that an on-disk engine stores in the same transactions as the versions. */
export interface Records {
  get(name: ByteString): Uint8Array | undefined;
  set(name: ByteString, value: Uint8Array): void;
  delete(name: ByteString): void;
  /**
   * Iterates in order over the records whose names start with `prefix`. Do not modify them during
   * iteration.
   */
  startingWith(prefix: ByteString): Iterable<readonly [ByteString, Uint8Array]>;
}
