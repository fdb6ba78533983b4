import { fnv1aBits } from "./hash/fnv1a.ts";
import { md5 } from "./hash/md5.ts";
import { murmur3Bits } from "./hash/murmur3.ts";
import { xxh32Bits } from "./hash/xxh32.ts";
import { xxh64Low } from "./hash/xxh64.ts";
import type { Key } from "./key.ts";

/** The name of a 32-bit hash function for keys. */
export type HashName = "murmur3" | "xxh32" | "fnv1a";
/** A `HashName`, or a function that jump hashing or a compatibility mode uses. */
export type KeyHashName = HashName | "xxh64" | "md5";

/** A locator's hash function for keys, with its seed applied. */
export interface KeyHash {
  readonly name: KeyHashName;
  readonly seed: number;
  /** True for a 64-bit hash. Read its high half from `high64` immediately after calling `low`. */
  readonly wide: boolean;
  /** Returns the low 32 bits of the key's hash as a signed integer. */
  readonly low: (key: Key) => number;
}

const md5Words = new Uint32Array(4);

/** Each function gets its own closure, so that V8 can inline it in a program that uses only one. */
export function keyHash(name: KeyHashName, seed: number): KeyHash {
  switch (name) {
    case "murmur3":
      return { name, seed, wide: false, low: (key) => murmur3Bits(key, seed) };
    case "xxh32":
      return { name, seed, wide: false, low: (key) => xxh32Bits(key, seed) };
    case "fnv1a":
      return { name, seed, wide: false, low: (key) => fnv1aBits(key, (0x811c9dc5 ^ seed) | 0) };
    case "xxh64":
      return { name, seed, wide: true, low: (key) => xxh64Low(key, seed, 0) };
    case "md5":
      return {
        name,
        seed,
        wide: false,
        low: (key) => {
          md5(key, md5Words);
          return (md5Words[0] as number) | 0;
        },
      };
  }
}
