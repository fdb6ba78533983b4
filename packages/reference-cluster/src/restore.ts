import { ClusterError } from "@quorate/cluster";
import type { Restore, RestoreOptions } from "@quorate/cluster/backup";
import { type ClusterNodes, QUEUE } from "@quorate/cluster/nodes";
import type { LocatorState } from "@quorate/consistent-hashing";
import { foundRing, type OrderSettings } from "./settings.ts";

/** A backup, and the settings of a cluster into which it fits. */
interface OpenedBackup {
  readonly restore: Restore;
  readonly settings: Pick<OrderSettings, "ring" | "queue">;
}

/** The options of `startCluster` that must agree with a backup. */
interface Wanted extends RestoreOptions {
  readonly shards: number | undefined;
  readonly queue: boolean | undefined;
}

/**
 * Selects a backup before the cluster is created, so that a mistake leaves no cluster behind.
 *
 * @throws {ClusterError} `bad-input`.
 */
export async function openBackup(
  place: string,
  { shards, queue, ...options }: Wanted,
): Promise<OpenedBackup> {
  const { Restore } = await import("@quorate/cluster/backup");
  const restore = await Restore.open(place, options);
  const { point, shards: names } = restore;
  if (shards !== undefined && shards !== names.length) {
    throw new ClusterError("bad-input", `the backup has ${names.length} shards, not ${shards}`);
  }
  const hasQueue = point !== undefined && QUEUE in point.sections;
  if (hasQueue && queue === false) {
    throw new ClusterError("bad-input", "the backup has a queue, so the cluster needs one");
  }
  const ring = (point?.placement as LocatorState | undefined) ?? foundRing(names.length).toJSON();
  return { restore, settings: { ring, ...(hasQueue && { queue: true }) } };
}

/** Starts the nodes and restores the backup. Only then can the directory be started normally. */
export async function startRestored(
  nodes: ClusterNodes<OrderSettings>,
  restore: Restore,
): Promise<void> {
  await nodes.start();
  await restore.into(nodes.backup);
  const { isRestoring: _, ...settings } = nodes.processes.folder.settings;
  await nodes.processes.keep({ settings });
}
