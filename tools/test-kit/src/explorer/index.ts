export { type Exploration, exploration } from "./exploration.ts";
export {
  type ExploredAlgorithm,
  type ExploredDisk,
  nodeNames,
  type Proof,
  type Setup,
  TIMING,
  type Witness,
} from "./explored-algorithm.ts";
export { lateMessagesTarget } from "./sample.ts";
export { replay } from "./schedule.ts";
