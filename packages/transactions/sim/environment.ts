import { pause, pick, type Random } from "@quorate/runtime";
import { createSimulation, type Simulation, Trace } from "@quorate/simulation";
import type { LinkWeather } from "@quorate/test-kit/simulated-link";
import { CommitSpec } from "./commit-spec.ts";
import { SimulatedDatabase } from "./simulated-database.ts";

export const PARTICIPANTS = ["a", "b", "c"] as const;
export type ParticipantName = (typeof PARTICIPANTS)[number];

export const COVERAGE = [
  "committed",
  "rejected",
  "repeated",
  "unknown",
  "outcome queried",
  "decision with a participant",
  "decision on its own",
  "decision in a local log",
  "one database",
  "recovered by another process",
  "retried after a conflict",
  "decision pruned",
  "burst",
  "burst with deadlocks",
  "extra connection for control",
  "extra connection for completion",
  "extra connection for work",
  "stopped with runs in flight",
  "direct write rejected",
] as const;

export const GOOD_WEATHER: LinkWeather = {
  lossProbability: 0,
  lateProbability: 0,
  maxLateMs: 0,
  maxLatencyMs: 5,
};
/** Short enough that decisions are pruned during a run. */
const SHORT_KEEP_MS = 60_000;

export interface LoggedDecision {
  readonly keys: readonly string[];
  readonly decision: string;
  readonly atMs: number;
}

/** The databases and settings that all processes of one seed share. */
export class Environment {
  readonly world: Simulation;
  readonly random: Random;
  /** Outcomes and faults. The world's trace also has checksums of records with random IDs. */
  readonly trace: Trace = new Trace(() => this.world.clock.now());
  readonly spec: CommitSpec = new CommitSpec((reason) => this.fail(reason));
  readonly coverage: Record<string, number> = Object.fromEntries(COVERAGE.map((name) => [name, 0]));
  readonly databases: Readonly<Record<ParticipantName, SimulatedDatabase>>;
  /**
   * The decision store: a participant, or a database that is none. If absent, there is a single
   * process, which stores its decisions in a local log.
   */
  readonly decisionStore: SimulatedDatabase | undefined;
  /** If absent, the default applies, and nothing is pruned during a run. */
  readonly keepMs: number | undefined;
  weather: LinkWeather = GOOD_WEATHER;
  /** For each node, the last decision that the log on its disk acknowledged. */
  readonly lastLogged: Map<string, LoggedDecision> = new Map();
  readonly #awaitingStep: (() => void)[] = [];

  constructor(seed: string | number) {
    // The guard would reject the default IDs, which are random but do not affect the schedule.
    this.world = createSimulation({ seed, guard: false });
    this.random = this.world.random.fork("transactions");
    const a = this.#database("a");
    this.databases = { a, b: this.#database("b"), c: this.#database("c") };
    this.decisionStore = pick(this.random, [a, a, this.#database("d"), undefined]);
    this.keepMs = pick(this.random, [SHORT_KEEP_MS, undefined]);
  }

  get processNames(): readonly string[] {
    return this.decisionStore ? ["p1", "p2", "p3"] : ["p1"];
  }

  cover(name: (typeof COVERAGE)[number]): void {
    this.coverage[name] = (this.coverage[name] ?? 0) + 1;
  }

  recordFault(node: string, fault: string): void {
    this.trace.record(node, fault, "");
    this.world.trace.count(fault);
  }

  fail(reason: string): void {
    this.world.fail(new Error(reason));
  }

  /** Waits until a branch is prepared or committed, when a fault does the most harm. */
  nextStep(maxMs: number): Promise<void> {
    const stepped = new Promise<void>((resolve) => this.#awaitingStep.push(resolve));
    return pause(this.world.clock, maxMs, [], stepped);
  }

  checkNothingLeft(): void {
    for (const { name, prepared, locks } of Object.values(this.databases)) {
      const [branch] = prepared.keys();
      const [row] = locks.lockedRows;
      if (branch !== undefined) throw new Error(`no progress: ${branch} is still in doubt`);
      if (row !== undefined) throw new Error(`no progress: row ${row} of ${name} is still locked`);
    }
  }

  #database(name: string): SimulatedDatabase {
    return new SimulatedDatabase(name, this.spec, this.world.clock, {
      stepped: () => {
        for (const resolve of this.#awaitingStep.splice(0)) resolve();
      },
      recovered: () => this.cover("recovered by another process"),
      pruned: (key, decision) => this.#checkPruned(key, decision),
    });
  }

  #checkPruned(key: string, decision: string): void {
    this.cover("decision pruned");
    if (decision !== `commit ${key.slice(key.indexOf("/") + 1)}`) return;
    for (const database of Object.values(this.databases)) {
      const [branch] = database.inDoubt(`quorate/${key}/`);
      if (branch) this.fail(`the decision that ${branch.name} needs was pruned`);
    }
  }
}
