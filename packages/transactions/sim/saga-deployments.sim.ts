import { setImmediate } from "node:timers/promises";
import { pause, pick, type Random, seededRandom } from "@quorate/runtime";
import { VirtualClock } from "@quorate/runtime/testing";
import { type SimulationTarget, type TargetResult, Trace } from "@quorate/simulation";
import type { SagaContext, SagaSteps } from "../src/saga/saga-steps.ts";
import type { Saga } from "../src/saga/saga.ts";
import { createTransactions, type Transactions } from "../src/transactions.ts";
import { SagaRecords } from "./saga-records.ts";

const DEPLOYMENTS = 8;
const STEPS = ["reserve", "charge", "mail"];
const MAX_LATENCY_MS = 10;
const MAX_SHORT_STEP_MS = 300;
const OPTIONS = { overdueMs: 15_000, resolveEveryMs: 1_000, callTimeoutMs: 2_000 };
/** One poll of recovery, and the store calls of a takeover. */
const MAX_HANDOVER_MS = OPTIONS.resolveEveryMs + 500;
const COVERAGE = ["steps aborted", "jobs handed over", "recovered", "retries cut"] as const;

/**
 * - `job`: runs with its process's signal, and the successor calls `run` again.
 * - `request`: runs with that signal, and is left to recovery.
 * - `failing`: has no signal, and its last step fails in the process that started it.
 */
type Kind = "job" | "request" | "failing";

interface Order {
  readonly kind: Kind;
  readonly starter: Process;
  /** The process that started the saga or its latest step. */
  process: Process;
  isInStep: boolean;
  /** Steps that succeeded without an abort. */
  readonly done: Set<string>;
}

interface Process {
  readonly name: string;
  readonly tx: Transactions;
  readonly saga: Saga<string, unknown>;
  readonly abort: AbortController;
  hasExited: boolean;
}

/**
 * Two processes are replaced in turn, without any fault. Each exits as soon as its `stop()` has
 * resolved. Its sagas must continue long before a claim expires, no step may run in two processes
 * at once, and only a step that was aborted may run again.
 */
class DeploymentsRun {
  readonly #clock = new VirtualClock();
  readonly #trace = new Trace(() => this.#clock.now());
  readonly #records = new SagaRecords(this.#clock);
  readonly #coverage = Object.fromEntries(COVERAGE.map((name) => [name, 0]));
  readonly #random: Random;
  /** The sagas that have not ended, by ID. */
  readonly #open = new Map<string, Order>();
  #orders = 0;
  #violation: string | undefined;

  constructor(seed: string | number) {
    this.#random = seededRandom(seed).fork("deployments");
    this.#records.onWrite = (key) => {
      const [, , kind, , id = ""] = key.split("/");
      if (kind === "over") this.#open.delete(id);
    };
  }

  async run(): Promise<TargetResult> {
    const processes = [this.#start("a"), this.#start("b")];
    for (let round = 0; round < DEPLOYMENTS && !this.#violation; round++) {
      const old = processes.shift()!;
      for (let order = 0; order < 3; order++) this.#order(old);
      // Sometimes the claims are renewed first, or are being renewed.
      const renewalMs = pick(this.#random, [0, 0, OPTIONS.overdueMs / 3 - MAX_LATENCY_MS]);
      await this.#advance(renewalMs + pick(this.#random, [50, 1_000]) * this.#random.next());
      const early = this.#random.next() < 0.5 ? this.#start(`p${round}`) : undefined;
      await this.#stop(old);
      const successor = early ?? this.#start(`p${round}`);
      processes.push(successor);
      await this.#takeOver(old, successor);
    }
    await this.#advance(100_000);
    this.#require(this.#records.keys("shop/saga/released/").length === 0, "a release remains");
    const failure = this.#violation && { reason: this.#violation, details: "", diagram: "" };
    return {
      operations: this.#orders,
      faults: this.#trace.counts(),
      coverage: this.#coverage,
      events: this.#orders,
      simulatedMs: this.#clock.now(),
      traceHash: this.#trace.hash,
      plan: [],
      ...(failure && { failure }),
    };
  }

  #start(name: string): Process {
    const decisions = this.#records.decisions(async (call) => {
      await pause(this.#clock, MAX_LATENCY_MS * this.#random.next());
      return process.hasExited ? new Promise<never>(() => {}) : call();
    });
    const options = { ...OPTIONS, name: "shop", decisions, participants: {}, onFailure: () => {} };
    const tx = createTransactions(options, { clock: this.#clock, random: this.#random.fork(name) });
    const saga = tx.saga("order", (empty: SagaSteps<string>) =>
      STEPS.reduce(
        (steps, step) =>
          steps[step === "charge" ? "pivot" : "step"](step, {
            run: (context) => this.#step(process, step, context),
            ...(step === "reserve" && { compensate: async () => {} }),
          }),
        empty,
      ),
    );
    const process: Process = { name, tx, saga, abort: new AbortController(), hasExited: false };
    void tx.start();
    return process;
  }

  #order(process: Process): void {
    const id = `o${++this.#orders}`;
    const kind = pick(this.#random, ["job", "job", "request", "request", "failing"] as const);
    this.#open.set(id, { kind, starter: process, process, isInStep: false, done: new Set() });
    const signal = kind === "failing" ? undefined : process.abort.signal;
    process.saga.run(id, id, { signal }).catch(() => {});
  }

  async #step(process: Process, step: string, context: SagaContext<string, object>): Promise<void> {
    const { input: id, signal } = context;
    const order = this.#open.get(id)!;
    this.#require(!order.isInStep, `${id} runs in ${process.name} and ${order.process.name}`);
    this.#require(!order.done.has(step), `${id} repeats ${step} in ${process.name}`);
    this.#trace.record(process.name, step, id);
    if (order.process !== process && order.kind === "request") this.#cover("recovered");
    order.process = process;
    const isBroken = order.kind === "failing" && process === order.starter;
    if (isBroken && step === "mail") throw new Error("this release cannot send mail");
    const maxMs = isBroken || this.#random.next() < 0.6 ? MAX_SHORT_STEP_MS : 20_000;
    order.isInStep = true;
    await pause(this.#clock, maxMs * this.#random.next(), [signal]);
    order.isInStep = false;
    if (signal.aborted) this.#cover("steps aborted");
    signal.throwIfAborted();
    order.done.add(step);
  }

  async #stop(process: Process): Promise<void> {
    this.#trace.record(process.name, "stops", "");
    process.abort.abort();
    void process.tx.stop().then(() => (process.hasExited = true));
    while (!process.hasExited) await this.#advance(100);
  }

  async #takeOver(old: Process, successor: Process): Promise<void> {
    for (const [id, { kind, process }] of this.#open) {
      if (process === old && kind === "failing") this.#cover("retries cut");
      if (process !== old || kind !== "job") continue;
      this.#cover("jobs handed over");
      successor.saga.run(id, id, { signal: successor.abort.signal }).catch(() => {});
    }
    await this.#advance(MAX_HANDOVER_MS);
    for (const [id, { process }] of this.#open) {
      this.#require(process !== old, `${id} still waits for ${old.name}, which has stopped`);
    }
  }

  /** Advances in steps, because a saga chains more promises than the clock awaits by itself. */
  async #advance(ms: number): Promise<void> {
    const stepMs = Math.max(5, ms / 300);
    for (let at = 0; at < ms; at += stepMs) {
      await this.#clock.advance(Math.min(stepMs, ms - at));
      await setImmediate();
    }
  }

  #require(condition: boolean, message: string): void {
    if (!condition) this.#violation ??= message;
  }

  #cover(name: (typeof COVERAGE)[number]): void {
    this.#coverage[name] = (this.#coverage[name] ?? 0) + 1;
  }
}

const target: SimulationTarget = {
  name: "saga-deployments",
  coverage: COVERAGE,
  run: (seed) => new DeploymentsRun(seed).run(),
};

export default target;
