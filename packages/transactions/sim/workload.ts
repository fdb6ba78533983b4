import { integerBetween, pause, pick, shuffled } from "@quorate/runtime";
import type { Outcome, Work } from "../src/transactions.ts";
import type { RunOptions } from "../src/transactions-options.ts";
import { TransactionsError } from "../src/transactions-error.ts";
import { type Environment, type ParticipantName, PARTICIPANTS } from "./environment.ts";
import type { SimulatedParticipants, SimulatedProcess } from "./simulated-process.ts";

/** One participant's part of a planned transaction. */
export interface Part {
  readonly name: ParticipantName;
  readonly rows: readonly string[];
  readonly isAction: boolean;
}

/** A transaction that adds one entry to the table of each of its participants. */
export interface Plan {
  readonly parts: readonly Part[];
  /** Whether the parts run concurrently, or in order. */
  readonly isConcurrent: boolean;
  readonly options: RunOptions & { readonly timeoutMs: number };
  /** The callback throws this error in its first attempt. */
  readonly error?: Error | undefined;
}

interface Report {
  readonly entry: string;
  readonly names: readonly ParticipantName[];
  readonly kind: Outcome<void>["kind"];
  /** Another run with the same ID may have committed the entry. */
  readonly isShared: boolean;
}

/** IDs are reused only within this period, so that their decisions have not been pruned. */
const ID_PERIOD_MS = 8_000;
const HOT_ROWS = ["x", "y"];
/** Consecutive deadlines of one attempt: find, prepare, decide, settle twice, finish. */
const CALLS_PER_ATTEMPT = 6;
/** Covers the backoff after a conflict. */
const MAX_BACKOFF_MS = 2_000;

/** Runs transactions, and checks that the outcomes that they report are true. */
export class Workload {
  readonly #environment: Environment;
  readonly #reports: Report[] = [];
  #entries = 0;

  constructor(environment: Environment) {
    this.#environment = environment;
  }

  get operations(): number {
    return this.#reports.length;
  }

  /** Runs random transactions and plain queries while the process is serving. */
  async runClient(process: SimulatedProcess, hotProbability: number): Promise<void> {
    const { clock, random } = process.node;
    while (process.isServing) {
      if (random.next() < hotProbability / 2) {
        void process.query(pick(random, PARTICIPANTS), pick(random, HOT_ROWS));
      }
      const plan = this.#randomPlan(process, hotProbability);
      // A duplicate request runs the same ID concurrently.
      const isDuplicated = plan.options.id !== undefined && random.next() < 0.3;
      await Promise.all([this.run(process, plan), isDuplicated && this.run(process, plan)]);
      await pause(clock, integerBetween(random, 1, 4_000));
    }
  }

  async run(process: SimulatedProcess, plan: Plan): Promise<Outcome<void>> {
    const environment = this.#environment;
    const { id, timeoutMs, retries = 0 } = plan.options;
    const entry = id ?? `entry-${++this.#entries}`;
    const names = plan.parts.map(({ name }) => name);
    let attempts = 0;
    const work = async (handles: Work<SimulatedParticipants>): Promise<void> => {
      if (++attempts > 1) environment.cover("retried after a conflict");
      if (attempts > retries + 1) environment.fail(`${entry} ran ${attempts} times`);
      const write = ({ name, rows, isAction }: Part): Promise<void> =>
        handles[name][isAction ? "try" : "write"]({ entry, rows });
      if (plan.isConcurrent) await Promise.all(plan.parts.map(write));
      else for (const part of plan.parts) await write(part);
      if (plan.error && attempts === 1) throw plan.error;
    };
    const attemptMs = timeoutMs + MAX_BACKOFF_MS + CALLS_PER_ATTEMPT * process.callTimeoutMs;
    const limitMs = (retries + 1) * attemptMs;
    process.runsInFlight++;
    const outcome = await process.within(limitMs, "run()", process.tx.run(work, plan.options));
    process.runsInFlight--;
    const report = { entry, names, kind: outcome.kind, isShared: id !== undefined };
    this.#record(process, report);
    if (outcome.kind === "unknown" && process.isServing) {
      await this.#queryOutcome(process, outcome.id, report);
    }
    return outcome;
  }

  /** Checks the reported outcomes against the tables. Call it once nothing is in doubt. */
  check(): void {
    const { databases } = this.#environment;
    for (const { name, entries } of Object.values(databases)) {
      for (const [entry, count] of entries) {
        if (count > 1) throw new Error(`${entry} was committed ${count} times in ${name}`);
      }
    }
    for (const { entry, names, kind, isShared } of this.#reports) {
      const found = PARTICIPANTS.filter((name) => databases[name].entries.has(entry));
      const isTrue = {
        committed: found.join("") === names.toSorted().join(""),
        repeated: found.length > 0,
        rejected: isShared || found.length === 0,
        unknown: true,
      }[kind];
      if (isTrue) continue;
      throw new Error(`${entry} was ${kind} in [${names.join()}], but is in [${found.join()}]`);
    }
  }

  #record(process: SimulatedProcess, report: Report): void {
    const environment = this.#environment;
    const { entry, names, kind } = report;
    const { decisionStore, trace } = environment;
    this.#reports.push(report);
    trace.record(process.node.name, kind, `${entry} in ${names.join("")}`);
    environment.cover(kind);
    if (names.length === 1) environment.cover("one database");
    if (kind !== "committed") return;
    const isParticipant = names.some((name) => name === decisionStore?.name);
    if (!decisionStore) environment.cover("decision in a local log");
    else environment.cover(isParticipant ? "decision with a participant" : "decision on its own");
  }

  async #queryOutcome(process: SimulatedProcess, id: string, report: Report): Promise<void> {
    const query = process.tx.outcome(id).catch(() => undefined);
    const kind = await process.within(process.callTimeoutMs + 1, "outcome()", query);
    if (kind === undefined) return;
    this.#environment.cover("outcome queried");
    if (!report.isShared) this.#reports.push({ ...report, kind });
  }

  #randomPlan(process: SimulatedProcess, hotProbability: number): Plan {
    const { random } = process.node;
    const period = Math.floor(this.#environment.world.clock.now() / ID_PERIOD_MS);
    const id = random.next() < 0.4 ? `order-${period}-${integerBetween(random, 1, 2)}` : undefined;
    const names = shuffled(random, PARTICIPANTS).slice(0, integerBetween(random, 1, 3));
    const parts = names.map((name) => ({
      name,
      rows: shuffled(random, HOT_ROWS).filter(() => random.next() < hotProbability),
      isAction: random.next() < 0.2,
    }));
    const errors = [new Error("out of stock"), new TransactionsError("conflict", "stale read")];
    return {
      parts,
      isConcurrent: random.next() < 0.5,
      options: {
        id,
        timeoutMs: 5_000,
        retries: pick(random, [undefined, 2]),
      },
      error: random.next() < 0.15 ? pick(random, errors) : undefined,
    };
  }
}
