import type { ObjectStore, Position } from "@quorate/kv/archive";
import { FileSystemError } from "@quorate/runtime";
import { BackupRecordsError, readRecords } from "@quorate/runtime/backup-records/internal";
import { ClusterError } from "../../cluster-error.ts";
import { Catalog, type StoredManifest } from "./catalog.ts";
import type { Place } from "./place.ts";
import { readManifest } from "./restore-point.ts";

export interface Verified {
  /** Oldest first. */
  readonly restorePoints: readonly { readonly timeMs: number; readonly isBroken: boolean }[];
  /** The number of parts that were made before the first restore point. */
  readonly shardBackups: number;
  /** One line for each object that is corrupt or missing. */
  readonly faults: readonly string[];
}

/**
 * Reads every manifest and part, and checks that each restore point has all of its parts.
 *
 * @throws {ClusterError} `bad-input` if there is nothing to restore.
 */
export async function verifyBackups(
  place: Place,
  onProgress?: (name: string, bytes: number, all: number) => void,
): Promise<Verified> {
  const catalog = await Catalog.of(place.reading);
  const shardBackups = (await catalog.shardBackups()).length;
  if (catalog.manifests.length + shardBackups === 0) throw noBackups(place);
  const faults = new Set<string>();
  const collect = (error: unknown): undefined => {
    if (!(error instanceof ClusterError)) throw error;
    faults.add(error.message);
  };
  /** For each section part that was read, whether it and its predecessors are intact. */
  const checked = new Map<string, boolean>();
  const intactIds = new Set<string>();
  const checkChain = async (last: string): Promise<boolean> => {
    for (const { name, id, after } of catalog.chainTo(last, checked)) {
      const isRead = await checkSectionPart(place.reading, name).then(() => true, collect);
      if (isRead && (after === undefined || intactIds.has(after))) intactIds.add(id);
      checked.set(name, intactIds.has(id));
    }
    return checked.get(last) === true;
  };
  const broken = new Set<StoredManifest>();
  const stores = new Map(
    (await catalog.stores()).map((store) => [store, new Map<Position, StoredManifest>()]),
  );
  for (const manifest of catalog.manifests) {
    const point = await readManifest(place.plain, manifest.name).catch(collect);
    if (!point) broken.add(manifest);
    for (const [store, position] of Object.entries(point?.stores ?? {})) {
      if (stores.get(store)?.set(position, manifest)) continue;
      faults.add(`all parts of ${store} are missing`);
      broken.add(manifest);
    }
    for (const { part } of Object.values(point?.sections ?? {})) {
      if (!(await checkChain(part).catch(collect))) broken.add(manifest);
    }
  }
  for (const [store, manifests] of stores) {
    const found = await catalog.archive(store).verify({
      positions: [...manifests.keys()],
      onProgress: (bytes, all) => onProgress?.(store, bytes, all),
    });
    for (const fault of found) {
      const subject = "part" in fault ? fault.part.name : store;
      faults.add(`${subject}: ${fault.error.message}`);
      const manifest = "position" in fault && manifests.get(fault.position);
      if (manifest) broken.add(manifest);
    }
  }
  const restorePoints = catalog.manifests.map((manifest) => {
    return { timeMs: manifest.madeAtMs, isBroken: broken.has(manifest) };
  });
  return { restorePoints, shardBackups, faults: [...faults] };
}

/** Reads a part to its end. @throws {ClusterError} `bad-input` if it is corrupt. */
export async function checkSectionPart(objects: ObjectStore, name: string): Promise<void> {
  try {
    for await (const _ of readRecords(undefined, objects.get(name)));
  } catch (cause) {
    const isCorrupt =
      cause instanceof BackupRecordsError ||
      (cause instanceof FileSystemError && cause.code === "damaged");
    if (!isCorrupt) throw cause;
    throw new ClusterError("bad-input", `${name}: ${cause.message}`, { cause });
  }
}

export function noBackups({ name }: Place): ClusterError {
  return new ClusterError("bad-input", `${name} holds no complete backup`);
}
