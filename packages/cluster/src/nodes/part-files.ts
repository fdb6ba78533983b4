import { makeDirectories } from "@quorate/runtime";
import { randomBytes } from "node:crypto";
import { secretKey } from "@quorate/encryption";
import type { KvClient } from "@quorate/kv";
import type { FileSystem } from "@quorate/runtime";
import { ClusterError } from "../cluster-error.ts";
import { openEncrypted } from "./node-keys.ts";

const SECRET_BYTES = 32;
/** It starts with the nodes, which may have long logs to read before one leads. */
const NODES = { timeoutMs: 120_000 };

/**
 * For what a process keeps that is no node, of a cluster whose nodes have keys. Its own key is in their coordination
 * store: so it needs no other, and nobody reads its files who cannot read theirs.
 *
 * @param folder of the process; what is in the folders in it is encrypted when this resolves
 * @throws {KvError} {ClusterError} `not-ready`: the store is out of reach.
 */
export async function openPartFiles(
  { id, folder }: { readonly id: string; readonly folder: string },
  coordination: KvClient,
): Promise<FileSystem> {
  await makeDirectories(folder);
  return openEncrypted(folder, secretKey(id, await secretOf(id, coordination)));
}

/** Nobody else has the name: so nobody else makes it meanwhile. */
async function secretOf(id: string, coordination: KvClient): Promise<Uint8Array> {
  const key = `keys/${id}`;
  const kept = await coordination.get(key, NODES);
  if (kept) return kept.value;
  const secret = randomBytes(SECRET_BYTES);
  const written = await coordination.put(key, secret, NODES);
  if (written.kind === "committed") return secret;
  throw new ClusterError("not-ready", `the key of ${id} was not stored: ${written.reason}`);
}
