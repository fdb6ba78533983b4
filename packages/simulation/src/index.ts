/**
 * Deterministic simulation for testing distributed systems: virtual clocks, a faulty network and
 * faulty disks, node crashes and randomized fault plans, all derived from one seed.
 * `@quorate/simulation/checker` records histories and checks them for linearizability.
 *
 * @example
 * ```ts
 * import { createSimulation } from "@quorate/simulation";
 *
 * const world = createSimulation({ seed: 1, network: { lossProbability: 0.2 } });
 * const node = world.node("alice", async ({ clock }) => {
 *   clock.setTimer(3_600_000, () => console.log("an hour later"));
 * });
 * await node.start();
 * await world.run(3_600_000); // takes no real time
 * console.log(world.trace.hash); // the same in every run
 * ```
 *
 * @packageDocumentation
 */
export { createSimulation } from "./create-simulation.ts";
export type { Simulation, WaitOptions } from "./world/simulation.ts";
export type { ClockOptions, SimulationOptions } from "./world/simulation-options.ts";
export type {
  NodeEnvironment,
  NodeProgram,
  NodeState,
  SimulatedNode,
} from "./world/simulated-node.ts";
export type { LatencyOptions, NetworkOptions } from "./network/network-options.ts";
export {
  SimulatedNetwork,
  type SimulatedNetworkDependencies,
} from "./network/simulated-network.ts";
export type { DiskOptions } from "./disk/disk-options.ts";
export type { SimulatedDisk } from "./disk/simulated-disk.ts";
export { isDiskError } from "./disk/is-disk-error.ts";
export { FaultAtlas } from "./disk/fault-atlas.ts";
export { Trace, type TraceEvent } from "./trace/trace.ts";
export { SimulationError, type SimulationErrorCode } from "./simulation-error.ts";
export { type DirectedLink, generatePartition, type PartitionShape } from "./network/partition.ts";
export { FAULT_KINDS, type Fault, type FaultKind, type PlannedFault } from "./swarm/fault.ts";
export type { Swarm, SwarmBounds } from "./swarm/generate-swarm.ts";
export { Nemesis } from "./swarm/nemesis.ts";
export type {
  SimulationMode,
  SimulationTarget,
  TargetFailure,
  TargetOptions,
  TargetResult,
} from "./target/simulation-target.ts";
export { swarmTarget, type SwarmDefinition, type SwarmRun } from "./target/swarm-target.ts";
export type { SwarmContext } from "./target/swarm-context.ts";
export { type FailureReport, reportFailure } from "./target/failure-report.ts";
