import { setImmediate } from "node:timers/promises";
import { integerBetween, pick, type Random, seededRandom, shuffled } from "@quorate/runtime";
import { MemoryFileSystem, VirtualClock } from "@quorate/runtime/testing";
import type { SimulationTarget, TargetOptions, TargetResult } from "@quorate/simulation";
import { sequenceDiagram, Trace } from "@quorate/simulation";
import { type LinkWeather, SimulatedLink } from "@quorate/test-kit/simulated-link";
import { type LogDecisions, logDecisions } from "../src/log-decisions.ts";
import { createTransactions, type Outcome, type Transactions } from "../src/transactions.ts";
import { CommitSpec } from "./commit-spec.ts";
import {
  decisionsOf,
  participantOf,
  SimulatedDatabase,
  type SimulatedHandle,
} from "./simulated-database.ts";

const DATABASES = ["a", "b", "c"] as const;
const FAULTY_MS = 120_000;
/** In which all that is left must end, once nothing goes wrong: some overdue times. */
const HEALED_MS = 120_000;
const COVERAGE = [
  "committed",
  "rejected",
  "repeated",
  "unknown",
  "settled from outside",
  "decision with a participant",
  "decision by itself",
  "decision in a local log",
  "one database",
  "left to another process",
] as const;

type Name = (typeof DATABASES)[number];
type Handles = Readonly<Record<Name, SimulatedHandle>>;

interface Told {
  readonly id: string;
  readonly names: readonly Name[];
  readonly entry: string;
  readonly kind: Outcome<void>["kind"];
}

/**
 * Processes that run transactions over databases, and die, lose calls and answers, and have calls arrive after they
 * were given up; databases that crash. Each step of each branch must be one of transaction commit; what a process was
 * told must be so; and in the end nothing is left in doubt.
 */
export class TransactionsRun {
  readonly #clock = new VirtualClock();
  readonly #random: Random;
  readonly #coverage = Object.fromEntries(COVERAGE.map((name) => [name, 0]));
  readonly #trace = new Trace(() => this.#clock.now());
  readonly spec: CommitSpec = new CommitSpec();
  readonly #databases: Readonly<Record<Name, SimulatedDatabase>>;
  readonly #down = new Set<Name>();
  readonly #weather: LinkWeather;
  /** Where decisions are: a participant of most transactions, or a database that is none. */
  readonly #decisions: SimulatedDatabase;
  /** Or where its log of decisions is, if there is a single process. */
  readonly #disk: MemoryFileSystem | undefined;
  readonly #slowMs: number;
  readonly #links = new Set<SimulatedLink>();
  readonly #told: Told[] = [];
  readonly #ids: readonly string[];
  #failure: Error | undefined;
  #operations = 0;
  #isHealed = false;

  constructor(seed: string | number) {
    this.#random = seededRandom(seed).fork("transactions");
    const database = (name: string): SimulatedDatabase => {
      const made = new SimulatedDatabase(name, this.spec, () => this.#clock.now());
      made.onAdopted = () => this.#cover("left to another process");
      return made;
    };
    this.#databases = { a: database("a"), b: database("b"), c: database("c") };
    this.#decisions = pick(this.#random, [this.#databases.a, this.#databases.a, database("d")]);
    if (this.#random.next() < 0.25) this.#disk = new MemoryFileSystem();
    this.#slowMs = pick(this.#random, [1, 100, 1_000]);
    this.#weather = {
      lossProbability: pick(this.#random, [0, 0.02, 0.15]),
      lateProbability: pick(this.#random, [0, 0.02, 0.15]),
      maxLateMs: pick(this.#random, [50, 5_000, 60_000]),
      maxLatencyMs: pick(this.#random, [5, 50, 500]),
    };
    this.#ids = Array.from({ length: 6 }, (_, at) => `order-${at}`);
  }

  async run(): Promise<TargetResult> {
    try {
      for (const name of this.#disk ? ["p1"] : ["p1", "p2", "p3"]) void this.#live(name);
      void this.#crashDatabases();
      await this.#advance(FAULTY_MS);
      this.#isHealed = true;
      this.#down.clear();
      for (const link of this.#links) link.heal();
      await this.#advance(HEALED_MS);
      if (this.spec.violation) throw this.spec.violation;
      this.#check();
    } catch (error) {
      this.#failure = error as Error;
    }
    const result = {
      operations: this.#operations,
      faults: this.#trace.counts(),
      coverage: this.#coverage,
      events: this.#told.length,
      simulatedMs: FAULTY_MS + HEALED_MS,
      traceHash: this.#trace.hash,
      plan: [],
    };
    if (!this.#failure) return result;
    const { message: reason, stack: details = "" } = this.#failure;
    const diagram = sequenceDiagram(this.#trace.recent(), ["p1", "p2", "p3", ...DATABASES]);
    return { ...result, failure: { reason, details, diagram } };
  }

  /** Lives one life after the other, each with a memory of its own. */
  async #live(name: string): Promise<void> {
    while (!this.#isHealed) {
      const lifeMs = pick(this.#random, [500, 5_000, 30_000, FAULTY_MS]);
      const link = this.#link(name);
      const log = await this.#openLog(link);
      void this.#work(name, link, log);
      await this.#pause(integerBetween(this.#random, 1, lifeMs));
      if (this.#isHealed) return; // this life goes on
      if (this.#random.next() < 0.3) {
        this.#count(name, "paused process");
        const pauseMs = integerBetween(this.#random, 1, 40_000);
        link.pausedUntilMs = this.#clock.now() + pauseMs;
        await this.#pause(pauseMs + integerBetween(this.#random, 1, lifeMs));
        if (this.#isHealed) return;
      }
      this.#count(name, "dead process");
      link.isDead = true;
      this.#links.delete(link);
      // Its machine lives on, or loses power.
      if (this.#random.next() < 0.5) this.#disk?.kill();
      else this.#disk?.crash(this.#random);
      void log?.close();
      await this.#pause(integerBetween(this.#random, 1, 3_000));
    }
    const link = this.#link(name);
    void this.#work(name, link, await this.#openLog(link));
  }

  async #openLog(link: SimulatedLink): Promise<LogDecisions | undefined> {
    if (!this.#disk) return undefined;
    await setImmediate(); // by then the process before has ended all that it was at
    this.#disk.onOperation = async () => {
      await this.#pause(integerBetween(this.#random, 0, this.#slowMs));
      await link.pass();
    };
    const random = this.#random.fork(`log at ${this.#clock.now()}`);
    return logDecisions("/decisions", { clock: this.#clock, fileSystem: this.#disk, random });
  }

  async #work(name: string, link: SimulatedLink, log: LogDecisions | undefined): Promise<void> {
    const participants = {
      a: participantOf(this.#databases.a, link),
      b: participantOf(this.#databases.b, link),
      c: participantOf(this.#databases.c, link),
    };
    const decisions = log ?? decisionsOf(this.#decisions, link);
    const options = { name: "shop", decisions, participants, overdueMs: 10_000 };
    const world = {
      clock: this.#clock,
      random: this.#random.fork(`${name} at ${this.#clock.now()}`),
    };
    const tx = createTransactions(options, world);
    await tx.start();
    const client = async (): Promise<void> => {
      while (!this.#isHealed && !link.isDead) {
        await this.#transact(name, tx);
        await this.#pause(integerBetween(this.#random, 1, 2_000));
      }
    };
    // A single process does the work of three.
    await Promise.all(log ? [client(), client(), client()] : [client()]);
  }

  async #transact(name: string, tx: Transactions): Promise<void> {
    const id = pick(this.#random, [undefined, undefined, ...this.#ids]);
    const names = shuffled(this.#random, DATABASES).slice(0, integerBetween(this.#random, 1, 3));
    const entry = id ?? `${name}-${++this.#operations}`;
    const doesThrow = this.#random.next() < 0.1;
    const work = async (handles: Handles): Promise<void> => {
      await Promise.all(names.map((each) => handles[each].write(entry)));
      if (doesThrow) throw new Error("the work has thought better of it");
    };
    const outcome = await tx.run(work as never, { ...(id && { id }), timeoutMs: 5_000 });
    this.#operations++;
    this.#trace.record(name, outcome.kind, `${entry} in ${names.join("")}`);
    this.#cover(outcome.kind);
    if (names.length === 1) this.#cover("one database");
    if (outcome.kind === "committed") {
      const isWith = names.some((each) => this.#databases[each] === this.#decisions);
      const where = isWith ? "decision with a participant" : "decision by itself";
      this.#cover(this.#disk ? "decision in a local log" : where);
    }
    this.#told.push({ id: outcome.id, names, entry, kind: outcome.kind });
    if (outcome.kind === "unknown") {
      const ended = await tx.outcome(outcome.id).catch(() => undefined);
      if (ended === undefined) return;
      this.#cover("settled from outside");
      if (id === undefined) {
        this.#told.push({
          ...{ id: outcome.id, names, entry },
          kind: ended === "committed" ? "committed" : "rejected",
        });
      }
    }
  }

  async #crashDatabases(): Promise<void> {
    while (!this.#isHealed) {
      await this.#pause(integerBetween(this.#random, 1, 30_000));
      const name = pick(this.#random, DATABASES);
      if (this.#isHealed) return;
      this.#count(name, "crashed database");
      this.#down.add(name);
      this.#databases[name].crash();
      await this.#pause(integerBetween(this.#random, 1, 5_000));
      this.#down.delete(name);
    }
  }

  /** What was told is so, each entry is there once at most, and nothing waits any more. */
  #check(): void {
    const countOf = (name: Name, entry: string): number =>
      this.#databases[name].entries.get(entry) ?? 0;
    for (const name of DATABASES) {
      const { entries, prepared } = this.#databases[name];
      for (const [entry, count] of entries) {
        if (count > 1) throw new Error(`${entry} was committed ${count} times in ${name}`);
      }
      const [left] = prepared.keys();
      if (left !== undefined) throw new Error(`no progress: ${left} is still in doubt`);
    }
    for (const { names, entry, kind } of this.#told) {
      if (this.#ids.includes(entry)) continue; // several runs, of which one may have committed
      const there = names.filter((name) => countOf(name, entry) > 0);
      if (kind === "committed" && there.length < names.length) {
        throw new Error(`${entry} was committed in ${names.join("")}, and is in ${there.join("")}`);
      }
      if (kind === "rejected" && there.length > 0) {
        throw new Error(`${entry} was rejected, and is in ${there.join("")}`);
      }
    }
    for (const { entry, names } of this.#told.filter(({ kind }) => kind === "committed")) {
      if (names.some((name) => countOf(name, entry) !== 1)) throw new Error(`${entry} is lost`);
    }
  }

  #link(name: string): SimulatedLink {
    const random = this.#random.fork(`${name}-${this.#links.size}-${this.#clock.now()}`);
    const parts = { random, clock: this.#clock, weather: this.#weather };
    const isUp = (): boolean => this.#down.size === 0 || this.#random.next() < 0.5;
    const link = new SimulatedLink(parts, isUp, (what) => this.#count(name, what));
    this.#links.add(link);
    if (this.#isHealed) link.heal();
    return link;
  }

  /** In steps: opening a log takes more promises than the clock waits for. */
  async #advance(ms: number): Promise<void> {
    for (let at = 0; at < ms; at += 1_000) {
      await this.#clock.advance(1_000);
      await setImmediate();
    }
  }

  #pause(ms: number): Promise<void> {
    return new Promise((resolve) => void this.#clock.setTimer(ms, resolve));
  }

  #count(node: string, fault: string): void {
    this.#trace.record(node, fault, "");
    this.#trace.count(fault);
  }

  #cover(name: string): void {
    this.#coverage[name] = (this.#coverage[name] ?? 0) + 1;
  }
}

const target: SimulationTarget = {
  name: "transactions",
  coverage: COVERAGE,
  run: async (seed: string | number, _options: TargetOptions) => new TransactionsRun(seed).run(),
};

export default target;
