import { inspect } from "node:util";
import { seededRandom, shuffled } from "@quorate/runtime";
import { is, type OptionRules, required } from "@quorate/runtime/options/internal";
import { createSimulation } from "../create-simulation.ts";
import { sequenceDiagram } from "../report/sequence-diagram.ts";
import { SimulationError, toFailure } from "../simulation-error.ts";
import { BOUNDS_RULES, generateSwarm } from "../swarm/generate-swarm.ts";
import { describeFault, type FaultKind, type PlannedFault } from "../swarm/fault.ts";
import { Nemesis } from "../swarm/nemesis.ts";
import { DURATION, isThenable, requireSynchronous, SEED, validate } from "../validation.ts";
import type { NodeEnvironment, SimulatedNode } from "../world/simulated-node.ts";
import type { Simulation } from "../world/simulation.ts";
import type {
  SimulationMode,
  SimulationTarget,
  TargetFailure,
  TargetOptions,
  TargetResult,
} from "./simulation-target.ts";
import { SwarmContext } from "./swarm-context.ts";

/** Describes a replicated program, its clients and its invariants. */
export interface SwarmDefinition<T> {
  readonly name: string;
  /** Names of the situations that the runs should exercise. See `SwarmContext.cover`. */
  readonly coverage: readonly string[];
  /** Cluster sizes, of which each seed picks one. @default [3, 5] */
  readonly clusterSizes?: readonly number[];
  /** Length of the fault period, in simulated ms. @default 30_000 */
  readonly durationMs?: number;
  /** The kinds of fault to inject. `bit-rot` and `wipe` also require `damagedNodes`. */
  readonly faults: readonly FaultKind[];
  /** Whether messages may be lost, duplicated or reordered. @default false */
  readonly unreliableMessages?: boolean;
  /** Returns how many nodes may have durable data corrupted or wiped. @default () => 0 */
  readonly damagedNodes?: (clusterSize: number) => number;
  /**
   * A run fails if `context.operations` is below this at the end, so that a run whose clients did
   * nothing cannot pass.
   *
   * @default 0
   */
  readonly minOperations?: number;
  /** Called at the start of each run, before any node exists. */
  begin(context: SwarmContext<T>): SwarmRun<T>;
}

/** The callbacks of one run. The run fails if one throws, or if a check returns `false`. */
export interface SwarmRun<T> {
  /** Starts the program on one node. */
  boot(environment: NodeEnvironment): Promise<T>;
  /**
   * Starts the clients, which run until the simulation ends. A returned promise is not awaited, but
   * its rejection fails the run.
   */
  startUsers(): unknown;
  /** Checks invariants, every 250 simulated ms. A returned promise is awaited. */
  check(): unknown;
  /**
   * Whether the healed nodes have finished recovering. Must be synchronous. The run fails unless it
   * returns true within 60 simulated seconds.
   */
  isSettled(core: readonly SimulatedNode<T>[]): boolean;
  /** Checks the final state, after `isSettled` returns true. A returned promise is awaited. */
  checkEnd(core: readonly SimulatedNode<T>[]): unknown;
  /** Describes a running node's state, for the failure report. */
  describe?(instance: T): string;
  /** Returns the current leader, for `leader-cut-off`. @default no leader */
  leader?(): string | undefined;
  /** Whether `bit-rot` may corrupt the given file. @default all files */
  mayRot?(node: string, path: string): boolean;
  /** Called when a node fails to restart. See `NemesisOptions`. @default the run fails */
  onStartFailed?(node: SimulatedNode, error: unknown): "retry" | "leave";
}

const DEFAULT_DURATION_MS = 30_000;
const CHECK_EVERY_MS = 250;
/** Simulated time that the healed nodes have to settle. */
const SETTLE_WITHIN_MS = 60_000;

const DEFINITION_RULES: OptionRules<SwarmDefinition<unknown>> = {
  name: required(is.nonEmptyString),
  coverage: required(is.arrayOf(is.string)),
  clusterSizes: { ...BOUNDS_RULES.clusterSizes, required: false },
  durationMs: DURATION,
  faults: BOUNDS_RULES.faults,
  unreliableMessages: is.boolean,
  damagedNodes: is.function,
  minOperations: is.integer({ min: 0 }),
  begin: required(is.function),
};
const RUN_RULES: OptionRules<Partial<TargetOptions>> = {
  mode: is.oneOf("safety", "liveness"),
  only: is.arrayOf(is.integer({ min: 0 })),
};
const SWARM_RUN = is.object(
  "an object with the methods boot, startUsers, check, isSettled and checkEnd",
  ["boot", "startUsers", "check", "isSettled", "checkEnd"],
);

/**
 * Creates a target that generates its cluster, environment and fault plan from each seed.
 *
 * @throws {SimulationError} `invalid-option`.
 */
export function swarmTarget<T>(definition: SwarmDefinition<T>): SimulationTarget {
  validate.options<SwarmDefinition<unknown>>("swarmTarget", definition, DEFINITION_RULES);
  return {
    name: definition.name,
    coverage: definition.coverage,
    async run(seed, options) {
      validate.argument("seed", seed, SEED);
      const checked = validate.options<Partial<TargetOptions>>("run", options, RUN_RULES);
      return new SwarmRunner(definition, seed, { mode: "safety", ...checked }).run();
    },
  };
}

class SwarmRunner<T> {
  readonly #definition: SwarmDefinition<T>;
  readonly #mode: SimulationMode;
  readonly #world: Simulation;
  readonly #context: SwarmContext<T>;
  readonly #plan: readonly PlannedFault[];
  readonly #target: SwarmRun<T>;

  constructor(definition: SwarmDefinition<T>, seed: string | number, options: TargetOptions) {
    this.#definition = definition;
    this.#mode = options.mode;
    const {
      clusterSizes = [3, 5],
      durationMs = DEFAULT_DURATION_MS,
      faults,
      unreliableMessages = false,
    } = definition;
    const swarm = generateSwarm(seededRandom(seed).fork("swarm"), {
      clusterSizes,
      durationMs,
      faults,
      unreliableMessages,
    });
    this.#plan = swarm.plan.filter(({ number }) => options.only?.includes(number) ?? true);
    this.#world = createSimulation({
      seed,
      network: swarm.network,
      disk: swarm.disk,
      clocks: swarm.clocks,
      damagedNodes: definition.damagedNodes?.(swarm.names.length) ?? 0,
    });
    this.#context = new SwarmContext<T>(this.#world, swarm, this.#mode, definition.coverage);
    this.#target = definition.begin(this.#context);
    validate.argument("the result of begin()", this.#target, SWARM_RUN);
    this.#context.nodes = swarm.names.map((name) =>
      this.#world.node(name, (environment) => this.#target.boot(environment)),
    );
    this.#context.nemesis = new Nemesis(this.#world, {
      disk: swarm.disk,
      mayRot: (node, path) => this.#target.mayRot?.(node, path) ?? true,
      onStartFailed: (node, error) => {
        if (this.#target.onStartFailed) return this.#target.onStartFailed(node, error);
        throw new Error(`${node.name} could not start`, { cause: error });
      },
      leader: () => this.#target.leader?.(),
    });
  }

  async run(): Promise<TargetResult> {
    let failure: TargetFailure | undefined;
    try {
      await this.#runAll();
    } catch (error) {
      failure = this.#describeFailure(toFailure(error));
    }
    const { world } = this.#context;
    const result = {
      operations: this.#context.operations,
      faults: world.trace.counts(),
      coverage: this.#context.coverage,
      events: world.events,
      simulatedMs: world.clock.now(),
      traceHash: world.trace.hash,
      plan: this.#plan.map((fault) => ({ number: fault.number, text: describeFault(fault) })),
    };
    await world.stop();
    return failure ? { ...result, failure } : result;
  }

  async #runAll(): Promise<void> {
    const { nodes, nemesis } = this.#context;
    const { durationMs = DEFAULT_DURATION_MS } = this.#definition;
    await Promise.all(nodes.map((node) => node.start()));
    const users = this.#target.startUsers();
    if (isThenable(users)) users.then(undefined, (error: unknown) => this.#world.fail(error));
    nemesis.start(this.#plan);
    const endMs = this.#world.clock.now() + durationMs;
    await this.#runChecked(() => this.#world.clock.now() >= endMs, 2 * durationMs);
    const core = this.#healCore();
    this.#context.core = core;
    const isSettled = (): boolean =>
      requireSynchronous("isSettled()", this.#target.isSettled(core));
    await this.#runChecked(isSettled, SETTLE_WITHIN_MS);
    const checking = this.#target.checkEnd(core);
    failIfFalse(
      "checkEnd",
      isThenable(checking) ? await this.#world.settled(Promise.resolve(checking)) : checking,
    );
    this.#world.throwIfFailed();
    this.#checkOperationCount();
  }

  #checkOperationCount(): void {
    const { minOperations = 0 } = this.#definition;
    const { operations } = this.#context;
    if (operations >= minOperations) return;
    throw new SimulationError(
      "not-reached",
      `only ${operations} operations completed, but minOperations is ${minOperations}`,
    );
  }

  async #runChecked(isDone: () => boolean, withinMs: number): Promise<void> {
    const lastMs = this.#world.clock.now() + withinMs;
    while (!isDone()) {
      if (this.#world.clock.now() >= lastMs) {
        const states = this.#context.nodes.map(({ name, state }) => `${name} ${state}`).join(", ");
        const reason = `no progress within ${withinMs} ms: ${states}`;
        throw new SimulationError("not-reached", reason);
      }
      await this.#world.run(CHECK_EVERY_MS);
      const checking = this.#target.check();
      failIfFalse(
        "check",
        isThenable(checking) ? await this.#world.settled(Promise.resolve(checking)) : checking,
      );
    }
  }

  /**
   * Heals the core: every intact node in safety mode, and a random majority in liveness mode. A
   * node with a corrupt disk is never in the core, because it can detect the corruption and stop at
   * any time.
   */
  #healCore(): readonly SimulatedNode<T>[] {
    const { nodes, nemesis, random } = this.#context;
    nemesis.stop();
    const { damaged } = this.#world.faultAtlas;
    const intact = nodes.filter((node) => !nemesis.lost.has(node) && !damaged.has(node.name));
    const majority = Math.floor(nodes.length / 2) + 1;
    const isLiveness = this.#mode === "liveness";
    const core = isLiveness ? shuffled(random, intact).slice(0, majority) : intact;
    if (core.length < majority) {
      throw new SimulationError(
        "not-reached",
        `only ${core.length} of ${nodes.length} nodes are intact, which is not a majority`,
      );
    }
    if (!isLiveness) this.#world.network.heal();
    nemesis.heal(core);
    return core;
  }

  #describeFailure(error: unknown): TargetFailure {
    const lanes = this.#context.swarm.names;
    return {
      reason: error instanceof Error ? `${error.name}: ${error.message}` : formatValue(error),
      details: [...this.#describeNodes(), formatWithCauses(error)].join("\n"),
      diagram: sequenceDiagram(this.#world.trace.recent(), lanes),
    };
  }

  #describeNodes(): readonly string[] {
    const core = this.#context.core?.map(({ name }) => name);
    return [
      ...(core ? [`core: ${core.join(", ")}`] : []),
      ...this.#context.nodes.map(({ name, state, instance }) => {
        const described = instance && this.#describeInstance(instance);
        return `${name} ${state}${described ? `: ${described}` : ""}`;
      }),
    ];
  }

  /** An error in `describe` must not hide the failure that is being reported. */
  #describeInstance(instance: T): string | undefined {
    try {
      return this.#target.describe?.(instance);
    } catch (error) {
      return `describe() threw ${formatValue(error)}`;
    }
  }
}

function failIfFalse(callback: string, result: unknown): void {
  if (result === false) throw new SimulationError("not-reached", `${callback}() returned false`);
}

function formatWithCauses(error: unknown): string {
  const chain = new Set([error]);
  // A Set visits values added during iteration, once each, so a cycle of causes ends.
  for (const each of chain) {
    if (each instanceof Error && each.cause !== undefined) chain.add(each.cause);
  }
  return [...chain].map(formatValue).join("\ncaused by ");
}

function formatValue(value: unknown): string {
  if (value instanceof Error) return value.stack ?? value.message;
  return typeof value === "string" ? value : inspect(value, { breakLength: Infinity });
}
