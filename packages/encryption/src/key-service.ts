import {
  constants,
  createCipheriv,
  createDecipheriv,
  createPublicKey,
  type KeyObject,
  privateDecrypt,
  publicEncrypt,
} from "node:crypto";
import { FileSystemError } from "@quorate/runtime";
import { is, required, type Rule, secret as sensitive } from "@quorate/runtime/options/internal";
import { validate } from "./validate.ts";

/**
 * Wraps (encrypts) and unwraps the key of each file. Use `rsaKeys`, `secretKey` or `KeyDirectory`, or
 * implement it with a key management service. A call that takes more than 60 seconds has failed.
 */
export interface KeyService {
  /** Encrypts a file's 32-byte key with the current key. */
  wrap(fileKey: Uint8Array): Promise<WrappedKey>;
  /** Returns the key that was passed to `wrap`. Rejects if the wrapping key is missing or wrong. */
  unwrap(wrapped: WrappedKey): Promise<Uint8Array>;
}

/** A file's key as it is stored in the file. */
export interface WrappedKey {
  /**
   * The ID of the wrapping key, up to 255 bytes. Rotation skips files that have the current ID, so
   * each version of a key needs its own.
   */
  readonly keyId: string;
  /** The encrypted key, up to 1,024 bytes. */
  readonly wrapped: Uint8Array;
}

export const KEY_BYTES = 32;
/** The rule for a key ID. JavaScript callers also use numbers, such as a year. */
export const KEY_ID: Rule = is.either(is.string, is.number());
export const KEY_SERVICE: Rule & { readonly required: true } = required(
  sensitive(is.object("a KeyService with wrap() and unwrap()", ["wrap", "unwrap"])),
);

const RSA_PADDING = { padding: constants.RSA_PKCS1_OAEP_PADDING, oaepHash: "sha256" };
/** AES key wrap and its initial value, from RFC 3394. */
const AES_WRAP = "aes256-wrap"; // Deno does not know the name "id-aes256-wrap".
const AES_WRAP_IV = Buffer.alloc(8, 0xa6);

/**
 * Returns a key service that uses RSA-OAEP with SHA-256.
 *
 * @param keys Private keys by ID. Include earlier keys for as long as files need them.
 * @param options `current` is the ID of the key for new and rotated files.
 * @throws {FileSystemError} `invalid-option` if `current` is not the ID of an RSA key.
 */
export function rsaKeys(
  keys: Readonly<Record<string, KeyObject>>,
  options: { readonly current: string },
): KeyService {
  validate.argument("keys", keys, sensitive(is.object("an object of private RSA keys by ID")));
  const rules = { current: required(KEY_ID) };
  const { current } = validate.options("rsaKeys", options, rules);
  const keyOf = (keyId: string): KeyObject => {
    const key = Object.hasOwn(keys, keyId) ? keys[keyId] : undefined;
    if (key) return key;
    throw new FileSystemError("invalid-option", "", `key ${JSON.stringify(keyId)} not found`);
  };
  const publicKey = publicRsaKey(current, keyOf(current));
  return {
    wrap: async (fileKey) => ({
      keyId: current,
      wrapped: publicEncrypt({ key: publicKey, ...RSA_PADDING }, fileKey),
    }),
    unwrap: async ({ keyId, wrapped }) => {
      const key = keyOf(keyId);
      try {
        return privateDecrypt({ key, ...RSA_PADDING }, wrapped);
      } catch (cause) {
        throw wrongKey(keyId, cause);
      }
    },
  };
}

/**
 * Returns a key service with one symmetric key, which uses AES key wrap (RFC 3394).
 *
 * @param secret 32 random bytes.
 * @throws {FileSystemError} `invalid-option`.
 */
export function secretKey(keyId: string, secret: Uint8Array): KeyService {
  validate.argument("keyId", keyId, KEY_ID);
  requireAesWrap();
  validate.argument("secret", secret, sensitive({ expected: "32 bytes", accepts: isAesKey }));
  return {
    wrap: async (fileKey) => ({ keyId, wrapped: aesWrap(secret, fileKey) }),
    unwrap: async (wrapped) => aesUnwrap(secret, wrapped),
  };
}

/** Without this check, a missing cipher would look like a wrong key. */
export function requireAesWrap(): void {
  if (isAesKey(new Uint8Array(32))) return;
  const message = `encryption needs the cipher ${AES_WRAP}, which node:crypto does not have in this runtime; use Node.js or Deno`;
  throw new FileSystemError("invalid-option", "", message);
}

export function aesWrap(key: Uint8Array, bytes: Uint8Array): Buffer {
  const cipher = createCipheriv(AES_WRAP, key, AES_WRAP_IV);
  return Buffer.concat([cipher.update(bytes), cipher.final()]);
}

export function aesUnwrap(key: Uint8Array, { keyId, wrapped }: WrappedKey): Buffer {
  try {
    const decipher = createDecipheriv(AES_WRAP, key, AES_WRAP_IV);
    return Buffer.concat([decipher.update(wrapped), decipher.final()]);
  } catch (cause) {
    throw wrongKey(keyId, cause);
  }
}

function isAesKey(value: unknown): boolean {
  try {
    aesWrap(value as Uint8Array, new Uint8Array(16)); // Deno checks the key only when it is used.
    return true;
  } catch {
    return false;
  }
}

function publicRsaKey(keyId: string, privateKey: KeyObject): KeyObject {
  try {
    const key = createPublicKey(privateKey);
    if (key.asymmetricKeyType === "rsa") return key;
  } catch {
    // The error of `node:crypto` can quote the key.
  }
  const message = `key ${JSON.stringify(keyId)} must be a private RSA key`;
  throw new FileSystemError("invalid-option", "", message);
}

function wrongKey(keyId: string, cause: unknown): Error {
  const message = `the data was encrypted with a different key named ${JSON.stringify(keyId)}`;
  return new Error(message, { cause });
}
