import type { Random } from "@quorate/runtime";
import { SimulationError } from "../simulation-error.ts";
import type { Swarm } from "../swarm/generate-swarm.ts";
import type { Nemesis } from "../swarm/nemesis.ts";
import type { SimulatedNode } from "../world/simulated-node.ts";
import type { Simulation } from "../world/simulation.ts";
import type { SimulationMode } from "./simulation-target.ts";

/** Delays of the simulated supervisor: to detect a failed process, and to restart it. */
const DETECTION_MS = 100;
const RESTART_MS = 1_000;

/** The state of one run, passed to `SwarmDefinition.begin`. */
export class SwarmContext<T> {
  readonly world: Simulation;
  readonly swarm: Swarm;
  readonly mode: SimulationMode;
  /** Seeded randomness for the target's own choices. */
  readonly random: Random;
  readonly #coverage: Record<string, number>;
  /** The cluster's nodes. Set, like `nemesis`, after `begin` returns and before any node starts. */
  nodes: readonly SimulatedNode<T>[] = [];
  nemesis!: Nemesis;
  /** The number of completed client operations. The target increments it. */
  operations = 0;
  /** The healed nodes, which must make progress. `undefined` until the fault period ends. */
  core: readonly SimulatedNode<T>[] | undefined;

  /** @internal */
  constructor(world: Simulation, swarm: Swarm, mode: SimulationMode, coverage: readonly string[]) {
    this.world = world;
    this.swarm = swarm;
    this.mode = mode;
    this.random = world.random.fork("target");
    this.#coverage = Object.fromEntries(coverage.map((name) => [name, 0]));
  }

  /** The counts recorded by `cover`. */
  get coverage(): Readonly<Record<string, number>> {
    return this.#coverage;
  }

  /** Counts an occurrence of a situation that the test should exercise. */
  cover(name: string, by: number = 1): void {
    this.#coverage[name] = (this.#coverage[name] ?? 0) + by;
  }

  /**
   * Kills and restarts a node whose program has failed, as a supervisor would. Does nothing unless
   * `hasFailed` returns true for the instance that is running 100 ms later.
   */
  replace(name: string, hasFailed: (instance: T) => boolean): void {
    const node = this.nodes.find((each) => each.name === name);
    if (!node)
      throw new SimulationError("invalid-option", `cannot replace the unknown node "${name}"`);
    this.world.clock.setTimer(DETECTION_MS, () => {
      if (!node.instance || !hasFailed(node.instance)) return; // already restarted
      node.kill();
      this.world.clock.setTimer(RESTART_MS, () => this.nemesis.boot(node));
    });
  }

  /**
   * Whether `leader` is outside the core and has a faulty link to or from `node`.
   *
   * @internal
   */
  isBeyondReach(node: SimulatedNode, leader: string | undefined): boolean {
    if (leader === undefined || this.core?.some(({ name }) => name === leader)) return false;
    const { network } = this.world;
    return !network.isClear(leader, node.name) || !network.isClear(node.name, leader);
  }

  /** The nodes whose state is `running`. */
  running(): readonly SimulatedNode<T>[] {
    return this.nodes.filter(({ state }) => state === "running");
  }
}
