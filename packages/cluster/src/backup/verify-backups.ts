import type { ObjectStore, Position } from "@quorate/kv/archive";
import { FileSystemError } from "@quorate/runtime";
import { BackupRecordsError, readRecords } from "@quorate/runtime/backup-records";
import { ClusterError } from "../cluster-error.ts";
import { Catalog } from "./catalog.ts";
import type { Place } from "./place.ts";
import { readManifest } from "./restore-point.ts";

export interface Verified {
  readonly restorePoints: number;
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
  const collect = (error: unknown): void => {
    if (!(error instanceof ClusterError)) throw error;
    faults.add(error.message);
  };
  const sectionParts = new Set<string>();
  const stores = new Map((await catalog.stores()).map((store) => [store, [] as Position[]]));
  for (const { name } of catalog.manifests) {
    const point = await readManifest(place.plain, name).catch(collect);
    for (const [store, position] of Object.entries(point?.stores ?? {})) {
      if (!stores.get(store)?.push(position)) faults.add(`all parts of ${store} are missing`);
    }
    for (const { part: last } of Object.values(point?.sections ?? {})) {
      try {
        for (const part of catalog.chainTo(last, sectionParts)) sectionParts.add(part.name);
      } catch (error) {
        collect(error);
      }
    }
  }
  for (const name of sectionParts) await checkSectionPart(place.reading, name).catch(collect);
  for (const [store, positions] of stores) {
    const found = await catalog.archive(store).verify({
      positions,
      onProgress: (bytes, all) => onProgress?.(store, bytes, all),
    });
    for (const fault of found) {
      const subject = "part" in fault ? fault.part.name : store;
      faults.add(`${subject}: ${fault.error.message}`);
    }
  }
  return { restorePoints: catalog.manifests.length, shardBackups, faults: [...faults] };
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
