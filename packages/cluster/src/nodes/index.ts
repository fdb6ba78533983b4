/**
 * The node runtime: nodes that replicate several stores, membership changes and repairs while the
 * cluster runs, and a configuration that all nodes share.
 *
 * @packageDocumentation
 */
export {
  type ClusterDirectory,
  keepFolder,
  makeFolder,
  type MemberChange,
  openClusterDirectory,
  /** @deprecated Use `openClusterDirectory`. */
  openClusterDirectory as openClusterFolder,
  requireOptions,
} from "./cluster-directory.ts";
export type { BackupOptions } from "./backup/connected-cluster.ts";
export {
  ClusterNodes,
  /** @internal */
  type ClusterNodesOptions,
} from "./cluster-nodes.ts";
export {
  type ClusterStatus,
  countLeaders,
  isAgreed,
  isCaughtUp,
  isHealthy,
  /** @deprecated Use `isHealthy`. */
  isHealthy as isWhole,
  /** @deprecated Use `countLeaders`. */
  countLeaders as leads,
} from "./cluster-status.ts";
export { ConnectedNodes, type ConnectedProcesses, type StoreOptions } from "./connected-nodes.ts";
export type { LogContext, Replication } from "./create-shard.ts";
export {
  type PendingChange,
  type ChangedMembers,
  type MemberDependencies,
  MemberChanges,
} from "./member-changes.ts";
export { toleratedLosses, type WantedChange } from "./plan-change.ts";
export {
  /** @deprecated Use `describeDamages`. */
  describeDamages as damagesInWords,
  describeDamages,
  damagesOf,
  type NodeDamage,
  type NodePart,
  NodeParts,
} from "./node-parts.ts";
export type { NodeKeys, RotatedKeys } from "./node-keys.ts";
export { NodeProcesses, type NodeProgram, type NodeStart } from "./node-processes.ts";
export {
  /** @deprecated Use `fetchNodeReport`. */
  fetchNodeReport as askNodeReport,
  fetchNodeReport,
  type NodeReport,
  type Numbers,
  type ShardReport,
  type StateReport,
} from "./node-report.ts";
export {
  askNodes,
  type NodeProcess,
  type NodeStatus,
  type ShardStatus,
  shardsOf,
} from "./node-status.ts";
export {
  type FeatureConfig,
  /** @internal */
  featureRules,
} from "./features.ts";
export { folderOf, type NodeOptions, runNode, type StartedNode, startNode } from "./start-node.ts";
export type { Admission } from "./admission.ts";
export { askMembers, serveVotes, type ShardNode } from "./node-votes.ts";
export { putAside } from "./put-aside.ts";
export type { NodeRepair } from "./repair-node.ts";
export { type JoinedNodes, joinNodes } from "./machines/joined-nodes.ts";
export { MachineNode, type MachineNodeOptions } from "./machines/machine-node.ts";
export { MemberList, type Members } from "./machines/member-list.ts";
export { type HelperProcess, RemoteCluster } from "./machines/remote-cluster.ts";
export {
  type ProcessReport,
  RemoteNodes,
  RemoteProcess,
  repairLost,
} from "./machines/remote-nodes.ts";
export { CONFIG, ConfigNode, type ConfigRules } from "./shared-config.ts";
export * from "./client.ts";
export type { OptionalParts } from "./optional-parts.ts";
export { QUEUE } from "./part-list.ts";
export type { BegunChange, ClusterFolder } from "../deprecated.ts";
