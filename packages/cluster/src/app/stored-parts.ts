/**
 * The record of the parts (stores and queue) that a cluster was created with, in its several stored
 * forms. The initial voters of these parts are the founders, the cluster's first nodes. Later parts
 * are in `addedStores`, because the nodes may have changed by the time they were added.
 */
import { existsSync } from "node:fs";
import { join } from "node:path";
import type { ClusterDirectory } from "../nodes/cluster-directory.ts";
import { ADDED_QUEUE, type PartList, QUEUE } from "../nodes/part-list.ts";

/** The settings that hold the parts whose initial voters are the cluster's founders. */
export interface StoredNames {
  /** The stores, if they were declared as a list. */
  readonly storeNames?: readonly string[];
  /** The stores, if a function returned them. */
  readonly $stores?: readonly string[];
  readonly $queue?: true;
}

/** The parts that the program declares now. */
export interface DeclaredParts extends PartList {
  /** Whether `stores` is a list, and not a function. */
  readonly isList: boolean;
  /** The `queue` in the result of a `stores` function. */
  readonly queueOfFunction: boolean | undefined;
}

/** Returns the settings that record the parts of a new cluster. */
export function recordOf({ shards, queue, isList }: DeclaredParts): StoredNames {
  return {
    ...(isList ? { storeNames: shards } : { $stores: shards }),
    ...(queue && { $queue: true }),
  };
}

/**
 * Returns the parts that the cluster was created with. `laterShards` lists the other declared
 * parts, with `ADDED_QUEUE` for the queue.
 */
export function initialParts(
  settings: StoredNames,
  declared: DeclaredParts,
): Pick<PartList, "shards" | "queue"> & { readonly laterShards: readonly string[] } {
  const { storeNames, $stores, $queue } = settings;
  // Without a record, the cluster was created with whatever `stores` returns.
  const shards = $stores ?? (declared.isList ? storeNames : undefined) ?? declared.shards;
  const queue = $queue ?? ($stores ? undefined : declared.queueOfFunction);
  const laterShards = declared.shards.filter((name) => !shards.includes(name));
  if (declared.queue && !queue) laterShards.push(ADDED_QUEUE);
  return { shards, queue, laterShards };
}

/**
 * Returns the settings to add for declared parts that a local cluster already has, but that neither
 * its settings nor `addedStores` record.
 */
export function missingRecord(
  directory: ClusterDirectory,
  { shards, queue, isList }: DeclaredParts,
  warn: (message: string) => void,
): StoredNames {
  const { path, nodeIds, settings, addedStores = {} } = directory;
  const { $stores, $queue } = settings as StoredNames;
  const isInitial = (name: string): boolean => !Object.hasOwn(addedStores, name);
  const unknown = shards.filter((name) => isInitial(name) && !$stores?.includes(name));
  const more = isList ? [] : storesOfFounders(directory, unknown, warn);
  const lacksQueue = !$queue && queue && isInitial(ADDED_QUEUE);
  return {
    ...(more.length > 0 && { $stores: [...($stores ?? []), ...more] }),
    ...(lacksQueue && nodeIds.some((id) => hasQueue(join(path, id))) && { $queue: true }),
  };
}

/** Returns the settings as the application sees them. */
export function withoutParts(stored: object): object {
  const { $stores: _, $queue: __, ...settings } = stored as StoredNames;
  return settings;
}

/**
 * Returns those of the unrecorded stores in `names` whose initial voters are the founders. The
 * others will be added with the current nodes as their voters.
 *
 * If the nodes are still the founders, both choices give the same voters. Otherwise this guesses,
 * and warns: a store counts if some node has a directory for it, and all count if there is neither
 * such a directory nor a record. A store that is missed because its empty snapshot directory is
 * gone still keeps the voters of its log.
 */
function storesOfFounders(
  { path, nodeIds, founders, settings }: ClusterDirectory,
  names: readonly string[],
  warn: (message: string) => void,
): readonly string[] {
  const hasRecord = (settings as StoredNames).$stores !== undefined;
  if (nodeIds.join() === founders.join()) return hasRecord ? [] : names;
  const parents = nodeIds.flatMap((id) => [join(path, id), join(path, id, "raft/snapshots")]);
  const found = names.filter((name) => parents.some((parent) => existsSync(join(parent, name))));
  const assumed = found.length > 0 || hasRecord ? found : names;
  if (assumed.length === 0) return [];
  warn(
    `assuming that these stores existed before the nodes changed: ${assumed.join(", ")}; if one ` +
      "did not, it may never get a leader: start once without it, and add it under another name",
  );
  return assumed;
}

export function hasQueue(nodeDirectory: string): boolean {
  return existsSync(join(nodeDirectory, QUEUE));
}
