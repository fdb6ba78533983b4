import { readdir } from "node:fs/promises";
import { join } from "node:path";
import {
  EncryptedFileSystem,
  isEncrypted,
  KeyDirectory,
  type KeyService,
} from "@quorate/encryption";
import { type FileSystem, FileSystemError, systemFileSystem } from "@quorate/runtime";
import { isLockName } from "@quorate/runtime/directory-lock/internal";
import { serialQueue } from "@quorate/runtime/internal";
import { messageOf } from "@quorate/runtime/options/internal";
import type { Transport } from "@quorate/transport";
import { ClusterError } from "../cluster-error.ts";

/** A node's keys after a rotation. */
export interface NodeKeys {
  /** The ID of the key that now protects all of the node's files. */
  readonly current: string;
  /** The IDs of all keys in the node's key directory. */
  readonly ids: readonly string[];
  /** The number of files that were rotated. The others already had the current key. */
  readonly files: number;
}

/** The result of rotating the keys of a cluster. */
export interface RotatedKeys {
  /** The nodes that completed the rotation. */
  readonly nodes: readonly (Omit<NodeKeys, "ids"> & { readonly id: string })[];
  /** The nodes that did not complete it. Their files may still need any key. */
  readonly missing: readonly { readonly id: string; readonly reason: string }[];
  /** The keys that no node needs any longer. Empty unless every node completed the rotation. */
  readonly unneeded: readonly string[];
}

type RotationResponse = NodeKeys | { readonly reason: string };

const PROTOCOL = "quorate/cluster/keys";
/** Timeout for one node, which syncs each file three times. A repeated call resumes the work. */
const ROTATE_TIMEOUT_MS = 300_000;

/** @throws {ClusterError} `invalid-option` if the directory has no key, or an unreadable one. */
export async function openKeys(directory: string): Promise<KeyDirectory> {
  try {
    return await KeyDirectory.open(directory);
  } catch (cause) {
    if (!(cause instanceof FileSystemError)) throw cause;
    const message = `cannot read the encryption keys: ${cause.message}`;
    throw new ClusterError("invalid-option", message, { cause });
  }
}

/**
 * Returns the file system for a node's data, and handles rotation requests on `transport`. With a
 * key directory, unencrypted files are encrypted first, so no file may be open.
 *
 * @throws {ClusterError} `invalid-option` if the data is encrypted and `keys` is not set.
 */
export async function openNodeFiles(
  directory: string,
  keys: string | undefined,
  transport: Transport,
): Promise<FileSystem> {
  if (keys === undefined) {
    await requireUnencrypted(directory);
    serveRotations(transport, () => Promise.reject(new Error("the node was started without keys")));
    return systemFileSystem;
  }
  const keyDirectory = await openKeys(keys);
  const files = await openEncrypted(directory, keyDirectory);
  serveRotations(transport, async () => {
    await keyDirectory.reload();
    const rotated = await files.rotateAll(() => listDataFiles(directory));
    return { current: keyDirectory.current, ids: keyDirectory.ids, files: rotated };
  });
  return files;
}

/** Encrypts the unencrypted files in all subdirectories, and returns their file system. */
export async function openEncrypted(
  directory: string,
  keys: KeyService,
): Promise<EncryptedFileSystem> {
  const files = new EncryptedFileSystem({ keys });
  for (const path of await listDataFiles(directory)) await files.encrypt(path);
  return files;
}

/** Asks each running node to rotate its files to the newest key in its key directory. */
export async function rotateKeys(
  nodes: readonly { readonly id: string; readonly isUp: boolean }[],
  transport: Transport,
): Promise<RotatedKeys> {
  const responses = await Promise.all(
    nodes.map(async ({ id, isUp }) => {
      const response = isUp ? await requestRotation(transport, id) : { reason: "the node is down" };
      return { id, ...response };
    }),
  );
  const rotated = responses.filter((response) => "current" in response);
  const missing = responses.filter((response) => "reason" in response);
  // Evidence that a key can be deleted: every node has durably rotated all files to another one.
  const needed = new Set(rotated.map(({ current }) => current));
  const known = new Set(rotated.flatMap(({ ids }) => ids));
  return {
    nodes: rotated.map(({ id, current, files }) => ({ id, current, files })),
    missing,
    unneeded: missing.length > 0 ? [] : [...known].filter((id) => !needed.has(id)).toSorted(),
  };
}

async function requestRotation(transport: Transport, id: string): Promise<RotationResponse> {
  try {
    const options = { timeoutMs: ROTATE_TIMEOUT_MS };
    return parseResponse(await transport.request(id, PROTOCOL, new Uint8Array(0), options));
  } catch (error) {
    return { reason: messageOf(error) };
  }
}

/** Operators delete keys because of these responses, so an incomplete one counts as a failure. */
function parseResponse(bytes: Uint8Array): RotationResponse {
  const fields: Record<string, unknown> = { ...JSON.parse(new TextDecoder().decode(bytes)) };
  const { reason, current, ids, files } = fields;
  if (typeof reason === "string") return { reason };
  const hasIds = Array.isArray(ids) && ids.every((id) => typeof id === "string");
  if (typeof current === "string" && hasIds && typeof files === "number") {
    return { current, ids, files };
  }
  return { reason: "the node's response is malformed" };
}

/** Runs rotations one at a time. They are not merged, because a later one may see a newer key. */
function serveRotations(transport: Transport, rotate: () => Promise<NodeKeys>): void {
  const enqueue = serialQueue();
  transport.onRequest(PROTOCOL, async () => {
    const response = enqueue(rotate).catch((error: unknown) => ({ reason: messageOf(error) }));
    return new TextEncoder().encode(JSON.stringify(await response));
  });
}

/** Without this check, the node would report its encrypted files as corrupt and repair them. */
async function requireUnencrypted(directory: string): Promise<void> {
  for (const path of await listDataFiles(directory)) {
    if (!(await isEncrypted(path))) continue;
    const message = `${path} is encrypted, and the node was started without keys; set keys, or --keys, to its key directory`;
    throw new ClusterError("invalid-option", message);
  }
}

/** Lists the files in all subdirectories. Top-level files identify the node and stay readable. */
async function listDataFiles(directory: string): Promise<readonly string[]> {
  const top = await readdir(directory, { withFileTypes: true });
  // On a volume of its own, the node's directory has a lost+found that only root can read.
  const listings = top
    .filter((entry) => entry.isDirectory() && entry.name !== "lost+found")
    .map(({ name }) => readdir(join(directory, name), { recursive: true, withFileTypes: true }));
  return (await Promise.all(listings))
    .flat()
    .filter((entry) => entry.isFile() && !isLockName(entry.name))
    .map(({ parentPath, name }) => join(parentPath, name));
}
