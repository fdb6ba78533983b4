export { type Exploration, exploration } from "./exploration.ts";
export {
  type ExploredAlgorithm,
  coreOptions,
  type InForce,
  type Membership,
  nodeNames,
  type Proof,
  type Setup,
  TIMING,
  type Witness,
} from "./explored-algorithm.ts";
export { JointMembership } from "./conditions/joint-membership.ts";
export { isSame } from "./is-same.ts";
export { ExploredDisk, type StoragePlace } from "./storage/explored-disk.ts";
export { GaplessDisk } from "./storage/gapless-disk.ts";
export { lateMessagesTarget } from "./sample.ts";
export { replay } from "./schedule.ts";
export type { Envelope, Input, Output } from "./explored-node.ts";
export { bytes, ScriptedCluster, textOf } from "./scripted-cluster.ts";
