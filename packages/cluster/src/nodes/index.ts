/**
 * The types of a cluster's nodes: their options, their logs, their status and their membership.
 *
 * @packageDocumentation
 */
export type { BackupOptions } from "./backup/connected-cluster.ts";
export type { ClusterDirectory, MemberChange } from "./cluster-directory.ts";
export type { ClusterNodes } from "./cluster-nodes.ts";
export type { ClusterStatus } from "./cluster-status.ts";
export type { ConnectedNodes, StoreOptions } from "./connected-nodes.ts";
export type { LogContext, Replication } from "./create-shard.ts";
export type { ChangedMembers, MemberChanges, PendingChange } from "./member-changes.ts";
export type { RotatedKeys } from "./node-keys.ts";
export type { NodeDamage } from "./node-parts.ts";
export type { NodeStart } from "./node-processes.ts";
export type { NodeReport, ShardReport } from "./node-report.ts";
export type { NodeStatus, ShardStatus } from "./node-status.ts";
export type { ShardNode } from "./node-votes.ts";
export type { NodeRepair } from "./repair-node.ts";
export type { ConfigClient, ConfigRules, WatchedConfig } from "./shared-config.ts";
export type { NodeOptions } from "./start-node.ts";
