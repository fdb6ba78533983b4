import { makeDirectories } from "@quorate/runtime/internal";
import { randomBytes } from "node:crypto";
import { secretKey } from "@quorate/encryption";
import type { KvClient } from "@quorate/kv";
import type { FileSystem } from "@quorate/runtime";
import { ClusterError } from "../cluster-error.ts";
import { openEncrypted } from "./node-keys.ts";

const SECRET_BYTES = 32;
/** Generous, because the nodes start at the same time and may have long logs to replay. */
const STORE_OPTIONS = { timeoutMs: 120_000 };

/**
 * Returns an encrypting file system for a process that is not a node. Its key is stored in the
 * coordination store, so it needs no key directory and is as well protected as the nodes' data.
 *
 * @param directory the process's data directory. Existing files in its subdirectories are encrypted.
 * @throws {KvError} if the key cannot be read.
 * @throws {ClusterError} `not-ready` if a new key cannot be stored.
 */
export async function openPartFiles(
  { id, directory }: { readonly id: string; readonly directory: string },
  coordination: KvClient,
): Promise<FileSystem> {
  await makeDirectories(directory);
  return openEncrypted(directory, secretKey(id, await secretOf(id, coordination)));
}

/** Reads or creates the key. Process names are unique, so no other process can create it first. */
async function secretOf(id: string, coordination: KvClient): Promise<Uint8Array> {
  const key = `keys/${id}`;
  const stored = await coordination.get(key, STORE_OPTIONS);
  if (stored) return stored.value;
  const secret = randomBytes(SECRET_BYTES);
  const written = await coordination.put(key, secret, STORE_OPTIONS);
  if (written.kind === "committed") return secret;
  throw new ClusterError("not-ready", `the key of ${id} was not stored: ${written.reason}`);
}
