import type { ObjectStore, Position } from "@quorate/kv/archive";
import { createHash } from "node:crypto";
import { ClusterError } from "../../cluster-error.ts";

/** One backup of a whole cluster. Its manifest is written last, so its parts are complete. */
export interface RestorePoint {
  /** The time just after the cut, in ms since 1970. */
  readonly timeMs: number;
  /** Same as `Cut.identity`. */
  readonly identity: string;
  /** Same as `ClusterLayout.placement`. */
  readonly placement?: unknown;
  /** The position of each shard and of the coordination store. */
  readonly stores: Readonly<Record<string, Position>>;
  readonly sections: Readonly<Record<string, SavedSection>>;
  readonly notIncluded: readonly string[];
  /** The stored sizes of the newest full parts by name. The next backup compares them. */
  readonly fullPartBytes?: Readonly<Record<string, number>>;
}

/** The state of a section in a restore point. */
export interface SavedSection {
  /** The name of the last part of its chain. */
  readonly part: string;
  /** The position from which the next export continues. Undefined if the parts hold it. */
  readonly position: unknown;
  /** The time of this state. It is before the restore point's if the export lagged. */
  readonly timeMs: number;
}

/** In format 2, a section's parts can hold changes to its position. Other manifests keep format 1. */
const FORMAT = 2;
const MAX_MANIFEST_BYTES = 64 * 1_024 * 1_024;

/** Writes a manifest, which is one line of JSON with a checksum. */
export async function writeManifest(
  objects: ObjectStore,
  name: string,
  point: RestorePoint,
): Promise<void> {
  const hasChanges = Object.values(point.sections).some(({ position }) => position === undefined);
  const manifest = { format: hasChanges ? FORMAT : 1, sha256: checksumOf(point), point };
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
