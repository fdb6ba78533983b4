import { isDeepStrictEqual } from "node:util";
import { integerBetween, pause, pick, type Random, seededRandom } from "@quorate/runtime";
import { VirtualClock } from "@quorate/runtime/testing";
import { sequenceDiagram } from "@quorate/simulation/internal";
import { type SimulationTarget, type TargetResult, Trace } from "@quorate/simulation";
import { type LinkWeather, SimulatedLink } from "@quorate/test-kit/simulated-link";
import type { SagaContext, SagaSteps } from "../src/saga/saga-steps.ts";
import { MAX_CRASHED_TAKEOVERS } from "../src/saga/saga-takeovers.ts";
import type { Saga } from "../src/saga/saga.ts";
import { TransactionsError } from "../src/transactions-error.ts";
import { createTransactions, type Transactions } from "../src/transactions.ts";
import { isTimedPivot, RELEASES, SagaChecker, type StepCall } from "./saga-checker.ts";
import { SagaRecords } from "./saga-records.ts";

const PROCESSES = ["p1", "p2", "p3"];
const FAULTY_MS = 300_000;
const HEALED_MS = 150_000;
const KEEP_MS = 200_000;
const MAX_PAUSE_MS = 30_000;
/** A caller repeats an ID only this soon, so that the saga's end cannot have been pruned. */
const REPEAT_WITHIN_MS = 10_000;
/** In some runs, each step of this saga crashes its process until the faults end. */
const FATAL_ID = "o2";
const THROWN = [new Error("declined"), "declined", undefined, null, { status: 402 }, 0];
/** `#lostResponse` combines these shapes and fields. None of them states a refusal. */
const ERROR_SHAPES: readonly (() => unknown)[] = [
  () => new Error("Command timed out"),
  () => new SyntaxError("Unexpected token '<'"),
  () => new TypeError("fetch failed"),
  () => new AggregateError([{ status: 402 }, new Error("socket hang up")]),
  () => ({}),
  () => Object.create(null),
  () => "declined",
  () => 402,
  () => undefined,
];
const ERROR_FIELDS: readonly object[] = [
  {},
  { code: "ECONNRESET" },
  { code: "refused" },
  { code: 402 },
  { status: 1 },
  { status: 200 },
  { status: 429 },
  { statusCode: 408 },
  { response: { status: 504 } },
];
const COVERAGE = [
  "finished",
  "undone",
  "abandoned",
  "stuck",
  "late effect",
  "rejected on abort",
  "lost response",
  "resumed by another release",
  "resolved by an operator",
  "pruned",
  "stuck after crashes",
] as const;

interface Order {
  readonly id: string;
}

interface Process {
  readonly name: string;
  readonly release: number;
  readonly link: SimulatedLink;
  readonly tx: Transactions;
  /** Aborted when the process ends. */
  readonly exit: AbortController;
}

/**
 * Processes run sagas while they crash, pause, lose calls to the store and are replaced by releases
 * with other steps. Steps are slow and throw odd values, an operator interferes, and records are
 * pruned. One saga may crash every process that runs it. In the end every release runs again, and
 * every saga must end as `SagaChecker` requires. Only that one may need an operator.
 */
class SagasRun {
  readonly #clock = new VirtualClock();
  readonly #trace = new Trace(() => this.#clock.now());
  readonly #records = new SagaRecords(this.#clock);
  readonly #checker = new SagaChecker();
  readonly #coverage = Object.fromEntries(COVERAGE.map((name) => [name, 0]));
  readonly #links: SimulatedLink[] = [];
  /** By saga ID, the release that wrote the first open record. */
  readonly #startedBy = new Map<string, number>();
  readonly #stopped = new Set<Transactions>();
  readonly #random: Random;
  readonly #weather: LinkWeather;
  /** A short expiry causes takeovers. With a long one, a process notices a takeover late. */
  readonly #overdueMs: number;
  readonly #hasFatalSaga: boolean;
  #fatalCalls = 0;
  #latest = { id: "", atMs: -Infinity };
  #operations = 0;
  #isHealed = false;

  constructor(seed: string | number) {
    this.#random = seededRandom(seed).fork("sagas");
    this.#overdueMs = pick(this.#random, [6_000, 6_000, 30_000]);
    this.#weather = {
      lossProbability: pick(this.#random, [0, 0.02, 0.1]),
      lateProbability: pick(this.#random, [0, 0.02, 0.1]),
      maxLateMs: pick(this.#random, [50, 5_000, 20_000]),
      maxLatencyMs: pick(this.#random, [5, 50, 200]),
    };
    this.#hasFatalSaga = seededRandom(seed).fork("fatal saga").next() < 0.5;
    this.#records.onWrite = (key, record, release) => {
      const [, , kind, , id = ""] = key.split("/");
      if (kind === "open" && !this.#startedBy.has(id)) this.#startedBy.set(id, release);
      if (kind === "resumed" && key.endsWith(`/${MAX_CRASHED_TAKEOVERS}`) && id === FATAL_ID) {
        this.#cover("stuck after crashes");
      }
      if (kind !== "over") return;
      const end = JSON.parse(record) as { kind: string; step?: string; reason?: string };
      this.#checker.ended(id, end.kind);
      const hasFailed = isTimedPivot(end.step) && !end.reason?.endsWith("by an operator");
      this.#checker.require(!hasFailed, `${id} is undone because ${end.step} ${end.reason}`);
    };
    this.#records.onPrune = (key) => {
      const id = key.split("/")[4] ?? "";
      if (!key.startsWith("shop/saga/")) return;
      this.#cover("pruned");
      this.#checker.require(this.#checker.hasEnded(id), `${key} was pruned while ${id} was open`);
    };
  }

  async run(): Promise<TargetResult> {
    for (const name of PROCESSES) void this.#restartRepeatedly(name);
    await this.#clock.advance(FAULTY_MS);
    this.#isHealed = true;
    for (const link of this.#links) link.heal();
    for (const release of RELEASES.keys()) this.#start(`r${release}`, release);
    if (this.#hasFatalSaga) void this.#retryFatalSaga();
    await this.#clock.advance(HEALED_MS);
    const [open] = this.#records.keys("shop/saga/open/");
    this.#checker.require(open === undefined, `no progress: ${open} still exists`);
    this.#checker.checkEnds();
    const result = {
      operations: this.#operations,
      faults: this.#trace.counts(),
      coverage: this.#coverage,
      events: this.#operations,
      simulatedMs: FAULTY_MS + HEALED_MS,
      traceHash: this.#trace.hash,
      plan: [],
    };
    if (!this.#checker.violation) return result;
    const { message: reason, stack: details = "" } = this.#checker.violation;
    const diagram = sequenceDiagram(this.#trace.recent(), PROCESSES);
    return { ...result, failure: { reason, details, diagram } };
  }

  async #retryFatalSaga(): Promise<void> {
    const { tx } = this.#start("operator", this.#startedBy.get(FATAL_ID) ?? 0);
    await tx.resolveSaga({ saga: "order", id: FATAL_ID }, "retry").catch(() => {});
  }

  async #restartRepeatedly(name: string): Promise<void> {
    while (!this.#isHealed) {
      const release = this.#chance(0.4) ? 0 : integerBetween(this.#random, 0, RELEASES.length - 1);
      const { link, tx, exit } = this.#start(name, release);
      do {
        await this.#sleepUpTo(pick(this.#random, [5_000, 40_000]), exit.signal);
        if (this.#isHealed) return;
        if (this.#chance(0.5)) {
          this.#count(name, "paused process");
          link.pausedUntilMs = this.#clock.now() + integerBetween(this.#random, 1, MAX_PAUSE_MS);
          await this.#sleepUpTo(2 * MAX_PAUSE_MS, exit.signal);
        }
      } while (!exit.signal.aborted && this.#chance(0.5));
      if (this.#isHealed) return;
      const isGraceful = !exit.signal.aborted && this.#chance(0.3);
      this.#count(name, isGraceful ? "stopped process" : "crashed process");
      this.#stopped.add(tx);
      const stopped = tx.stop();
      if (isGraceful) await stopped;
      link.isDead = true;
      exit.abort();
      await this.#sleepUpTo(3_000);
    }
  }

  #start(name: string, release: number): Process {
    const clock = this.#clock;
    const random = this.#random.fork(`${name} at ${clock.now()}`);
    const parts = { random, clock, weather: this.#weather };
    const link = new SimulatedLink(parts, () => true, this.#count.bind(this, name));
    this.#links.push(link);
    if (this.#isHealed) link.heal();
    const options = {
      name: "shop",
      decisions: this.#records.decisions((call) => link.call(call), release),
      participants: {},
      overdueMs: this.#overdueMs,
      keepMs: KEEP_MS,
      onFailure: () => {},
    };
    const tx = createTransactions(options, { clock, random });
    const exit = new AbortController();
    const process = { name, release, link, tx, exit };
    const saga = tx.saga<Order, object>("order", (steps) => this.#define(process, steps));
    void tx.start().then(() => this.#serve(process, saga, exit.signal));
    return process;
  }

  #define(process: Process, empty: SagaSteps<Order>): SagaSteps<Order> {
    const { steps, pivot } = RELEASES[process.release]!;
    const callOf = (step: string, { input }: SagaContext<Order, object>): StepCall => ({
      id: input.id,
      step,
      startedBy: this.#startedBy.get(input.id)!,
      calledBy: process.release,
      process: process.link,
    });
    let defined = empty;
    for (const name of steps) {
      defined = defined[name === pivot ? "pivot" : "step"](name, {
        run: (context) => this.#callStep(process, callOf(name, context), context),
        ...(!isTimedPivot(name) && {
          compensate: async (context: SagaContext<Order, object>) => {
            await process.link.pass();
            if (!this.#isHealed && this.#chance(0.2)) throw pick(this.#random, THROWN);
            this.#trace.record(process.name, "compensate", context.key);
            this.#checker.compensated(callOf(name, context));
          },
        }),
        ...((name === "hold" || isTimedPivot(name)) && { timeoutMs: 4_000 }),
      });
    }
    return defined;
  }

  /** Some calls reject as soon as their signal aborts, while their request continues. */
  #callStep(
    process: Process,
    call: StepCall,
    context: SagaContext<Order, object>,
  ): Promise<unknown> {
    if (this.#hasFatalSaga && call.id === FATAL_ID && !this.#isHealed) return this.#crash(process);
    const request = this.#runStep(process, call, context.results);
    // An operator rarely picks a saga during a step by chance.
    if (!this.#isHealed && this.#chance(0.04)) {
      process.tx.resolveSaga({ saga: "order", id: call.id }, "compensate").catch(() => {});
    }
    if (!isTimedPivot(call.step) || this.#chance(0.3)) return request;
    return new Promise((resolve, reject) => {
      context.signal.addEventListener("abort", () => {
        this.#cover("rejected on abort");
        reject(context.signal.reason);
      });
      request.then(resolve, reject);
    });
  }

  /** The count restarts if a process loses its claim before the call, hence the margin. */
  #crash({ link, exit }: Process): Promise<never> {
    const isLimited = link.isDead || ++this.#fatalCalls <= 2 * MAX_CRASHED_TAKEOVERS;
    this.#checker.require(isLimited, `${FATAL_ID} has crashed ${this.#fatalCalls} processes`);
    link.isDead = true;
    exit.abort();
    return new Promise(() => {});
  }

  /** A request ignores the step's signal, and can throw before or after its effect. */
  async #runStep({ name, link }: Process, call: StepCall, results: object): Promise<unknown> {
    this.#checker.started(call);
    if (call.startedBy !== call.calledBy) this.#cover("resumed by another release");
    for (const [step, result] of Object.entries(results)) {
      this.#checker.require(isDeepStrictEqual(result, resultOf(step)), `${step}'s result changed`);
    }
    const throwSometimes = (): void => {
      if (this.#isHealed || !this.#chance(0.05)) return;
      if (!isTimedPivot(call.step)) throw pick(this.#random, THROWN);
      this.#cover("lost response");
      throw this.#lostResponse();
    };
    await this.#sleepUpTo(pick(this.#random, [10, 10, 1_000, 8_000]));
    await link.pass();
    throwSometimes();
    this.#trace.record(name, "run", `${call.id}/${call.step}`);
    if (this.#checker.tookEffect(call)) this.#cover("late effect");
    await link.pass();
    throwSometimes();
    this.#checker.succeeded(call);
    return resultOf(call.step);
  }

  /** Returns a thrown value of any shape, with a chain of causes. */
  #lostResponse(): unknown {
    const thrown = pick(this.#random, ERROR_SHAPES)();
    if (typeof thrown !== "object" || !thrown) return thrown;
    const cause = this.#chance(0.3) ? { cause: this.#lostResponse() } : {};
    return Object.assign(thrown, pick(this.#random, ERROR_FIELDS), cause);
  }

  async #serve(process: Process, saga: Saga<Order, object>, exit: AbortSignal): Promise<void> {
    while (!this.#isHealed && !exit.aborted) {
      if (this.#chance(0.2)) void this.#operate(process, exit).catch(() => {});
      else void this.#order(process, saga, exit);
      await this.#sleepUpTo(12_000);
    }
  }

  async #order(process: Process, saga: Saga<Order, object>, exit: AbortSignal): Promise<void> {
    const atMs = this.#clock.now();
    const isRepeat = atMs - this.#latest.atMs < REPEAT_WITHIN_MS && this.#chance(0.2);
    if (!isRepeat) this.#latest = { id: `o${++this.#operations}`, atMs };
    const { id } = this.#latest;
    const caller = new AbortController();
    if (this.#chance(0.1)) void this.#sleepUpTo(5_000).then(() => caller.abort());
    const signal = AbortSignal.any([exit, caller.signal]);
    try {
      const { kind } = await saga.run(id, { id }, { signal });
      this.#trace.record(process.name, kind, id);
      this.#checker.ended(id, kind);
      this.#cover(kind);
    } catch (error) {
      const code = error instanceof TransactionsError ? error.code : undefined;
      if (code === "saga-abandoned") this.#checker.ended(id, "abandoned");
      else if (code === "saga-stuck") this.#cover("stuck");
      else if (code === "unavailable")
        this.#checker.require(this.#stopped.has(process.tx), `run(${id}) gave up`);
      else this.#checker.require(signal.aborted, `run(${id}) threw ${String(error)}`);
    }
  }

  async #operate({ name, tx }: Process, signal: AbortSignal): Promise<void> {
    const open = await tx.openSagas();
    if (open.length === 0) return;
    const saga = pick(this.#random, open);
    if (this.#hasFatalSaga && saga.id === FATAL_ID) return;
    const resolution = pick(this.#random, ["retry", "compensate", "abandon"] as const);
    this.#trace.record(name, resolution, saga.id);
    const { kind } = await tx.resolveSaga(saga, resolution, { signal });
    this.#checker.ended(saga.id, kind);
    this.#cover(kind);
    this.#cover("resolved by an operator");
  }

  #chance(probability: number): boolean {
    return this.#random.next() < probability;
  }

  #sleepUpTo(ms: number, wake?: AbortSignal): Promise<void> {
    return pause(this.#clock, integerBetween(this.#random, 1, ms), [wake]);
  }

  #count(node: string, fault: string): void {
    this.#trace.record(node, fault, "");
    this.#trace.count(fault);
  }

  #cover(name: string): void {
    this.#coverage[name] = (this.#coverage[name] ?? 0) + 1;
  }
}

function resultOf(step: string): unknown {
  return new Map([[step, { at: new Date(1), cents: 250n }]]);
}

const target: SimulationTarget = {
  name: "sagas",
  coverage: COVERAGE,
  run: (seed) => new SagasRun(seed).run(),
};

export default target;
