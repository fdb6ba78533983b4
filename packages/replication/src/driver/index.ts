/**
 * The options, status and methods that Raft, Paxos and Zab nodes share.
 *
 * @packageDocumentation
 */
export type { LogPosition } from "../core/entry.ts";
export type { ConsensusNode, NodeMetrics } from "./consensus-node.ts";
export type { FollowerStatus, MemberStatus } from "./member-status.ts";
export type { NodeOptions } from "./node-options.ts";
export type {
  MembershipChange,
  ReconfigurableNode,
  ReconfigureOptions,
} from "./reconfigurable-log.ts";
export type { RecoverDependencies, RecoverOptions, Recovery } from "./recovery.ts";
