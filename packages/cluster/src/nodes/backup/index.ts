/**
 * Restores the backups of `backup create` into a cluster in the same process.
 *
 * @example
 * ```ts fragment
 * import { Restore } from "@quorate/cluster/backup";
 *
 * const restore = await Restore.open("backups");
 * await nodes.start(); // a new `ClusterNodes`
 * await restore.into(nodes.backup);
 * ```
 *
 * @packageDocumentation
 * @internal
 */
export type { BackupCluster } from "./backup-cluster.ts";
export { Restore, type RestoreOptions } from "./restore.ts";
export type { RestorePoint } from "./restore-point.ts";
