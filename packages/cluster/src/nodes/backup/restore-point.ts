import type { ObjectStore, Position } from "@quorate/kv/archive";
import { createHash } from "node:crypto";
import { ClusterError } from "../../cluster-error.ts";

/**
 * One backup of a whole cluster. Its data is in parts: a full export, and a chain of incremental
 * ones. This record is stored in a manifest after the parts, so it never names an unfinished one.
 */
export interface RestorePoint {
  /** The time just after the instant that the backup represents, in ms since 1970. */
  readonly timeMs: number;
  /** Changes when the cluster is wiped or restored, which makes earlier positions meaningless. */
  readonly identity: string;
  /** Same as `ClusterLayout.placement`. */
  readonly placement?: unknown;
  /** The position of each shard and of the coordination store. */
  readonly stores: Readonly<Record<string, Position>>;
  readonly sections: Readonly<Record<string, SavedSection>>;
  readonly notIncluded: readonly string[];
  /** The sizes of the newest full parts by name. If one has changed, the next backup is full. */
  readonly fullPartBytes?: Readonly<Record<string, number>>;
}

/** The state of a section: data other than key-value stores, such as the queue or the files. */
export interface SavedSection {
  /** The name of the last part of its chain. */
  readonly part: string;
  /**
   * Identifies this state, in the section's own format, so that the next export can continue from
   * it. Undefined for the queue, whose position is large and is stored in its parts.
   */
  readonly position: unknown;
  /** The time of this state. Earlier than the restore point's if an older export was reused. */
  readonly timeMs: number;
}

/** The current format, in which a section may have no `position`. In format 1, each has one. */
const FORMAT = 2;
const MAX_MANIFEST_BYTES = 64 * 1_024 * 1_024;

/** Writes a manifest, which is one line of JSON with a checksum. */
export async function writeManifest(
  objects: ObjectStore,
  name: string,
  point: RestorePoint,
): Promise<void> {
  const manifest = { format: FORMAT, sha256: checksumOf(point), point };
  async function* chunks(): AsyncGenerator<Uint8Array> {
    yield Buffer.from(`${JSON.stringify(manifest)}\n`);
  }
  await objects.put(name, chunks());
}

/** @throws {ClusterError} `bad-input` if the manifest is corrupt or has a newer format. */
export async function readManifest(objects: ObjectStore, name: string): Promise<RestorePoint> {
  const chunks: Uint8Array[] = [];
  let bytes = 0;
  for await (const chunk of objects.get(name)) {
    bytes += chunk.length;
    if (bytes > MAX_MANIFEST_BYTES) throw corrupt(name);
    chunks.push(chunk);
  }
  let manifest: { format?: unknown; sha256?: unknown; point?: unknown } | null;
  try {
    manifest = JSON.parse(Buffer.concat(chunks).toString()) as typeof manifest;
  } catch {
    throw corrupt(name);
  }
  const { format, sha256, point } = manifest ?? {};
  if (typeof format === "number" && format > FORMAT) {
    const message = `${name} has format ${format}, but this release reads format ${FORMAT}`;
    throw new ClusterError("bad-input", message);
  }
  const isKnown = format === 1 || format === FORMAT;
  if (!isKnown || !point || sha256 !== checksumOf(point)) throw corrupt(name);
  return point as RestorePoint;
}

/** Returns undefined if `read` finds a corrupt manifest or an incomplete chain. */
export async function unlessBroken<T>(read: () => Promise<T>): Promise<T | undefined> {
  try {
    return await read();
  } catch (error) {
    if (error instanceof ClusterError && error.code === "bad-input") return undefined;
    throw error;
  }
}

function checksumOf(point: unknown): string {
  return createHash("sha256").update(JSON.stringify(point)).digest("hex");
}

function corrupt(name: string): ClusterError {
  return new ClusterError("bad-input", `the manifest ${name} is corrupt`);
}
