import { integerBetween, pick, type Random, seededRandom } from "@quorate/runtime";
import { sequenceDiagram } from "@quorate/simulation/internal";
import {
  type SimulationTarget,
  type TargetFailure,
  type TargetOptions,
  type TargetResult,
  Trace,
} from "@quorate/simulation";
import type { ClusterHistory } from "../explorer/conditions/cluster-history.ts";
import { checkLeaderExit, type SuspectingCluster } from "./leader-exit.ts";
import {
  type ExtraStep,
  RandomSchedule,
  type ScheduledCluster,
  type ScheduledEnvelope,
} from "./random-schedule.ts";

const STEPS = 2_000;

/** Coverage counters that all algorithms report. */
export const CORE_COVERAGE = [
  "elections",
  "entries chosen",
  "reads confirmed",
  "single-node clusters",
] as const;

/** The cluster of one run, with the hooks that observe and finish it. */
export interface CoreRunParts<E extends ScheduledEnvelope> {
  readonly cluster: HealableCluster<E>;
  readonly extra?: readonly ExtraStep[];
  /** Called after each step with the affected node, to update coverage counters. */
  readonly look?: (id: string) => void;
  /** Called after the network heals, to remove anything else that would block progress. */
  readonly settle?: () => void;
  readonly commitIndexOf: (id: string) => number;
  /** Whether followers delay elections for the leader's read leases. */
  readonly hasLeases?: boolean;
}

type HealableCluster<E extends ScheduledEnvelope> = ScheduledCluster<E> &
  SuspectingCluster & { disksAreFast: boolean; readonly history: ClusterHistory };

export interface CoreRunDefinition<E extends ScheduledEnvelope> {
  readonly name: string;
  readonly coverage: readonly string[];
  /** Cluster sizes to pick from. @default 1 to 5 nodes */
  readonly sizes?: readonly number[];
  /** Whether liveness mode may permanently partition a minority. @default true */
  readonly maySeparate?: boolean;
  begin(run: {
    readonly size: number;
    readonly seed: string;
    readonly random: Random;
    readonly cover: (name: string, by?: number) => void;
  }): CoreRunParts<E>;
}

/**
 * Creates a simulation target for an algorithm's pure core, without driver, disk format or network.
 * It runs several hundred clusters per second under an adversarial scheduler, and finds bugs that
 * depend only on the order of messages and writes.
 */
export function coreTarget<E extends ScheduledEnvelope>(
  definition: CoreRunDefinition<E>,
): SimulationTarget {
  return {
    name: definition.name,
    coverage: definition.coverage,
    run: async (seed, options) => new CoreRun(definition, seed, options).run(),
  };
}

class CoreRun<E extends ScheduledEnvelope> {
  readonly #mode: TargetOptions["mode"];
  readonly #coverage: Record<string, number>;
  readonly #parts: CoreRunParts<E>;
  readonly #schedule: RandomSchedule<E>;
  readonly #trace: Trace;
  readonly #core: readonly string[];
  readonly #receivesFromLost: boolean;
  readonly #suspicions: Random;
  /** The probability that a step ends with a node that suspects the leaders, usually wrongly. */
  readonly #suspicionRate: number;
  readonly #checksLeaderExit: boolean;
  #steps = 0;

  constructor(definition: CoreRunDefinition<E>, seed: string | number, { mode }: TargetOptions) {
    const { name, coverage, sizes = [1, 2, 3, 3, 4, 5, 5, 5], maySeparate = true } = definition;
    this.#mode = mode;
    this.#coverage = Object.fromEntries(coverage.map((each) => [each, 0]));
    const random = seededRandom(seed).fork(name);
    const size = pick(random, sizes);
    const cover = (what: string, by?: number): void => this.#cover(what, by);
    this.#parts = definition.begin({ size, seed: String(seed), random, cover });
    const { cluster, extra } = this.#parts;
    cluster.disksAreFast = false;
    this.#trace = new Trace(() => this.#steps);
    const schedule = random.fork("schedule");
    this.#schedule = new RandomSchedule(cluster, schedule, this.#trace, extra);
    if (size === 1) this.#cover("single-node clusters");
    const mayLose = maySeparate && mode === "liveness";
    const lost = mayLose ? integerBetween(random, 0, Math.ceil(size / 2) - 1) : 0;
    this.#core = cluster.voters.slice(lost);
    this.#receivesFromLost = random.next() < 0.5;
    this.#suspicions = random.fork("suspicions");
    this.#suspicionRate = pick(this.#suspicions, [0, 0, 0.01, 0.1]);
    this.#checksLeaderExit = maySeparate && lost === 0 && size >= 3;
  }

  run(): TargetResult {
    let failure: TargetFailure | undefined;
    try {
      for (; this.#steps < STEPS; this.#steps++) this.#step();
      this.#heal();
      if (this.#checksLeaderExit) this.#exitLeader();
    } catch (error) {
      failure = this.#explain(error);
    }
    const {
      elections = 0,
      "entries applied": chosen = 0,
      "reads confirmed": reads = 0,
    } = this.#parts.cluster.history.coverage;
    this.#cover("elections", elections);
    this.#cover("entries chosen", chosen);
    this.#cover("reads confirmed", reads);
    const result = {
      operations: chosen + reads,
      faults: this.#trace.counts(),
      coverage: this.#coverage,
      events: this.#steps,
      simulatedMs: this.#steps,
      traceHash: this.#trace.hash,
      plan: [],
    };
    return failure ? { ...result, failure } : result;
  }

  #step(): void {
    const id = this.#schedule.step();
    this.#parts.look?.(id);
    if (this.#suspicions.next() < this.#suspicionRate) this.#suspect(id);
  }

  #suspect(id: string): void {
    const cluster: SuspectingCluster = this.#parts.cluster;
    this.#trace.record(id, "suspects", cluster.leaders.join());
    this.#trace.count("leader suspected");
    for (const leader of cluster.leaders) cluster.act(id, (core) => core.suspect(leader));
  }

  #exitLeader(): void {
    const { cluster, hasLeases = false } = this.#parts;
    checkLeaderExit(cluster, hasLeases, this.#suspicions);
  }

  /**
   * Heals the connected majority (all nodes in safety mode). It must then elect exactly one leader
   * and commit a new entry on each of its nodes.
   */
  #heal(): void {
    const { cluster, settle, commitIndexOf } = this.#parts;
    const lost = cluster.voters.filter((id) => !this.#core.includes(id));
    // The minority's messages may still arrive, but it receives none. A leader with such a one-way
    // link must not block the majority.
    const hears = this.#receivesFromLost;
    cluster.connect(
      ({ from, to }) => lost.includes(from) === lost.includes(to) || (hears && lost.includes(from)),
    );
    cluster.disksAreFast = true;
    for (const id of cluster.voters) cluster.completeWrites(id);
    for (let round = 0; round < 40; round++) {
      cluster.run(50);
      cluster.transferSnapshots(true);
    }
    settle?.();
    const leaders = cluster.leaders.filter((id) => this.#core.includes(id));
    if (leaders.length !== 1) throw new Error(`no progress: ${leaders.length} lead the core`);
    const last = cluster.propose(leaders[0]!, "last");
    cluster.run(100);
    for (const id of this.#core) {
      const commitIndex = commitIndexOf(id);
      if (!(commitIndex >= Number(last)))
        throw new Error(`no progress: ${id} is at ${commitIndex} of ${String(last)}`);
    }
  }

  #cover(name: string, by: number = 1): void {
    this.#coverage[name]! += by;
  }

  #explain(error: unknown): TargetFailure {
    return {
      reason: error instanceof Error ? `${error.name}: ${error.message}` : String(error),
      details: `${this.#mode}, step ${this.#steps}\n${error instanceof Error ? error.stack : ""}`,
      diagram: sequenceDiagram(this.#trace.recent(), this.#parts.cluster.voters),
    };
  }
}
