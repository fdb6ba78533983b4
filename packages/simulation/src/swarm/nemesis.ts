import type { Timer } from "@quorate/runtime";
import { is, type OptionRules, type Rule } from "@quorate/runtime/options/internal";
import { DISK_RULES, type DiskOptions } from "../disk/disk-options.ts";
import type { DirectedLink } from "../network/partition.ts";
import { SimulationError } from "../simulation-error.ts";
import { DURATION, DURATION_OR_INFINITY, validate } from "../validation.ts";
import type { SimulatedNode } from "../world/simulated-node.ts";
import type { Simulation } from "../world/simulation.ts";
import { type Fault, FAULT_KIND, type FaultKind, type PlannedFault } from "./fault.ts";

/** Information about the program under test that a `Nemesis` needs. */
export interface NemesisOptions {
  /** The normal disk options, which are restored after a `disk-errors` fault. */
  readonly disk: DiskOptions;
  /** Whether `bit-rot` may corrupt the given file. */
  readonly mayRot: (node: string, path: string) => boolean;
  /**
   * Called when a node fails to restart. Return `retry` to retry after one second, or `leave` to
   * leave it down permanently. Throwing fails the simulation.
   */
  readonly onStartFailed: (node: SimulatedNode, error: unknown) => "retry" | "leave";
  /** Returns the current leader. Without a leader, `leader-cut-off` does nothing. */
  readonly leader?: () => string | undefined;
}

const RETRY_START_MS = 1_000;

const RULES: OptionRules<Partial<NemesisOptions>> = {
  disk: is.options(DISK_RULES),
  mayRot: is.function,
  onStartFailed: is.function,
  leader: is.function,
};
const PLAN: Rule = is.arrayOf(is.object("a PlannedFault"));
/** The kinds of fault that have no `forMs`. */
const INSTANT_FAULTS: ReadonlySet<FaultKind> = new Set([
  "disconnect",
  "clock-jump",
  "bit-rot",
  "wipe",
]);

/** Injects the faults of a plan, and reverts each one when its duration has elapsed. */
export class Nemesis implements AsyncDisposable {
  readonly #world: Simulation;
  readonly #options: NemesisOptions;
  readonly #timers = new Set<Timer>();
  /** The number of active partitions that block each link. */
  readonly #blocked = new Map<string, number>();
  readonly #lost = new Set<SimulatedNode>();

  constructor(world: Simulation, options: NemesisOptions) {
    validate.argument("world", world, is.object("a Simulation", ["node", "run"]));
    validate.options<Partial<NemesisOptions>>("Nemesis", options, RULES);
    this.#world = world;
    this.#options = options;
  }

  /** Nodes that were left down permanently. */
  get lost(): ReadonlySet<SimulatedNode> {
    return this.#lost;
  }

  /** Schedules the faults. Their `atMs` is relative to the current time. */
  start(plan: readonly PlannedFault[]): void {
    checkPlan(plan);
    for (const { atMs, fault } of plan) this.#after(atMs, () => this.#inject(fault));
  }

  /** Cancels the rest of the plan. Active faults are not reverted. */
  stop(): void {
    for (const timer of this.#timers) timer.cancel();
    this.#timers.clear();
  }

  /** Same as `stop`. */
  async [Symbol.asyncDispose](): Promise<void> {
    this.stop();
  }

  /** Starts a node if it is down. `onStartFailed` decides whether a failed start is retried. */
  boot(node: SimulatedNode): void {
    if (node.state !== "down" || this.#lost.has(node)) return;
    node.start().catch((error: unknown) => this.#startFailed(node, error));
  }

  /**
   * Removes all faults on and among `nodes`, and starts those that are down. Other nodes are
   * unaffected.
   */
  heal(nodes: readonly SimulatedNode[]): void {
    const { network } = this.#world;
    network.calm(nodes.map(({ name }) => name));
    for (const node of nodes) {
      node.disk.setFaults({});
      node.disk.fill(false);
      node.setClockRate(1);
      node.resume();
      this.boot(node);
    }
  }

  #inject(fault: Fault): void {
    switch (fault.kind) {
      case "partition":
        return this.#partition(fault.ways, fault.forMs);
      case "leader-cut-off":
        return this.#cutOffLeader(fault);
      case "clog":
        return this.#world.network.clog(...fault.way, fault.forMs);
      case "slow":
        this.#world.network.slow(...fault.way, fault.bytesPerSecond);
        return this.#after(fault.forMs, () => this.#world.network.slow(...fault.way, undefined));
      case "disconnect":
        return this.#world.network.disconnect(...fault.way);
      case "crash":
      case "kill":
      case "pause":
      case "clock-rate":
      case "clock-jump":
      case "disk-full":
      case "disk-errors":
      case "bit-rot":
      case "wipe":
        return this.#injectOnNode(this.#node(fault.node), fault);
    }
  }

  #injectOnNode(node: SimulatedNode, fault: Extract<Fault, { readonly node: string }>): void {
    const { disk } = node;
    switch (fault.kind) {
      case "crash":
      case "kill":
        if (node.state === "down") return;
        node[fault.kind]();
        return this.#after(fault.forMs, () => this.boot(node));
      case "pause":
        node.pause();
        return this.#after(fault.forMs, () => node.resume());
      case "clock-rate":
        node.setClockRate(fault.rate);
        return this.#after(fault.forMs, () => node.setClockRate(1));
      case "clock-jump":
        return node.jumpWallClock(fault.byMs);
      case "disk-full":
        disk.fill(true);
        return this.#after(fault.forMs, () => disk.fill(false));
      case "disk-errors":
        disk.setFaults({ ...this.#options.disk, ...fault.disk });
        return this.#after(fault.forMs, () => disk.setFaults(this.#options.disk));
      case "bit-rot":
        disk.rot((path) => this.#options.mayRot(node.name, path));
        if (!fault.thenKill || node.state === "down") return undefined;
        node.kill();
        return this.#after(RETRY_START_MS, () => this.boot(node));
      case "wipe":
        // A disk is replaced only while its machine is off.
        if (!this.#world.faultAtlas.mayDamage(node.name)) return undefined;
        node.crash();
        disk.wipe();
        return this.#after(RETRY_START_MS, () => this.boot(node));
    }
  }

  #cutOffLeader({ among, direction, forMs }: Extract<Fault, { kind: "leader-cut-off" }>): void {
    const leader = this.#options.leader?.();
    if (leader === undefined) return;
    const others = among.filter((name) => name !== leader);
    const from: DirectedLink[] =
      direction === "to-leader" ? [] : others.map((other) => [leader, other]);
    const to: DirectedLink[] =
      direction === "from-leader" ? [] : others.map((other) => [other, leader]);
    this.#world.trace.count("leader cut off");
    this.#partition([...from, ...to], forMs);
  }

  #partition(ways: readonly DirectedLink[], forMs: number): void {
    for (const way of ways) {
      const name = way.join("→");
      this.#blocked.set(name, (this.#blocked.get(name) ?? 0) + 1);
    }
    this.#world.network.partition(ways);
    this.#after(forMs, () => {
      for (const way of ways) {
        const name = way.join("→");
        const remaining = (this.#blocked.get(name) ?? 1) - 1;
        this.#blocked.set(name, remaining);
        if (remaining === 0) this.#world.network.unblock(...way);
      }
    });
  }

  #startFailed(node: SimulatedNode, error: unknown): void {
    // The fault that crashed the node also restarts it.
    if (error instanceof SimulationError && error.code === "crashed") return;
    try {
      if (this.#options.onStartFailed(node, error) === "leave") this.#lost.add(node);
      else this.#after(RETRY_START_MS, () => this.boot(node));
    } catch (failure) {
      this.#world.fail(failure);
    }
  }

  #node(name: string): SimulatedNode {
    const node = this.#world.nodes.find((each) => each.name === name);
    if (node) return node;
    throw new SimulationError("invalid-option", `the fault plan names the unknown node "${name}"`);
  }

  #after(ms: number, callback: () => void): void {
    const timer = this.#world.clock.setTimer(ms, () => {
      this.#timers.delete(timer);
      callback();
    });
    this.#timers.add(timer);
  }
}

function checkPlan(plan: readonly PlannedFault[]): void {
  validate.argument("plan", plan, PLAN);
  for (const [index, { atMs, fault }] of plan.entries()) {
    validate.argument(`plan[${index}].atMs`, atMs, DURATION);
    validate.argument(`plan[${index}].fault`, fault, is.object("a Fault"));
    validate.argument(`plan[${index}].fault.kind`, fault.kind, FAULT_KIND);
    if (INSTANT_FAULTS.has(fault.kind)) continue;
    const { forMs } = fault as { readonly forMs?: number };
    validate.argument(`plan[${index}].fault.forMs`, forMs, DURATION_OR_INFINITY);
  }
}
