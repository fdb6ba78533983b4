/** The node runtime, for sibling packages. Any release can change it. */
export type { RestorePoint } from "./backup/restore-point.ts";
export { Restore } from "./backup/restore.ts";
export { openClusterDirectory, writeClusterManifest } from "./cluster-directory.ts";
export { ClusterNodes } from "./cluster-nodes.ts";
export { countLeaders } from "./cluster-status.ts";
export { ConnectedNodes } from "./connected-nodes.ts";
export { connectCoordination, COORDINATION } from "./coordination.ts";
export { KnownNodes } from "./known-nodes.ts";
export { generateToken } from "./machines/access.ts";
export { parseClusterFile } from "./machines/cluster-file.ts";
export { fetchNodeStatuses, shardsOf } from "./node-status.ts";
export { requestMembers } from "./node-votes.ts";
export { QUEUE } from "./part-list.ts";
export { CONFIG } from "./shared-config.ts";
export { runNode, startNode } from "./start-node.ts";
