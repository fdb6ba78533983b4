import type { Clock, Random, Timer } from "@quorate/runtime";
import { emitFailure, emitWarning, Listeners } from "@quorate/runtime/internal";
import { is, messageOf } from "@quorate/runtime/options/internal";
import { outsideTraces } from "@quorate/runtime/tracing/internal";
import type { BalancerMetrics } from "./balancer-metrics.ts";
import { BudgetedAttempts } from "./budgeted-attempts.ts";
import { ConcurrencyGate } from "./concurrency-gate.ts";
import { BalancerCore } from "./core/balancer-core.ts";
import type { Result } from "./core/result.ts";
import { describeBalancer } from "./describe-metrics.ts";
import type { Endpoint, EndpointStatus } from "./endpoint.ts";
import type { EndpointInput } from "./endpoint-input.ts";
import { EndpointMeter } from "./endpoint-meter.ts";
import { EXCUSED } from "./evidence.ts";
import { Execution } from "./execution.ts";
import { explain } from "./explain.ts";
import type { AvoidanceEvent, HealthEvent } from "./health-event.ts";
import { ActiveChecks } from "./health/active-checks.ts";
import type { AcquireOptions, Attempt, ExecuteOptions, LoadBalancer } from "./load-balancer.ts";
import { LoadBalancerError, validate } from "./load-balancer-error.ts";
import { OpenPick } from "./open-pick.ts";
import type { CheckedOptions, SnapshotIterator } from "./options.ts";
import type { Outcome } from "./outcome.ts";
import type { Pick, PickContext } from "./pick.ts";
import { type Probe, Probes } from "./probes.ts";
import {
  ACQUIRE_RULES,
  checkContext,
  checkEndpoints,
  checkRequestOptions,
  EXECUTE_RULES,
} from "./validation.ts";

/** `LoadBalancerDependencies` with the defaults applied. */
export interface Dependencies {
  readonly clock: Clock;
  readonly random: Random;
  readonly probe: Probe | undefined;
}

const MAX_TIMER_MS = 60_000;

/** Drives a `BalancerCore` with a clock, and adds listeners, metrics and a lifecycle. */
export class DrivenLoadBalancer implements LoadBalancer {
  readonly clock: Clock;
  readonly attempts: BudgetedAttempts;
  readonly #options: CheckedOptions;
  readonly #core: BalancerCore;
  readonly #gate: ConcurrencyGate;
  readonly #checks: ActiveChecks | undefined;
  readonly #probes: Probes | undefined;
  /** By slot, which is an endpoint's index in the core's fleet. */
  readonly #meters: (EndpointMeter | undefined)[] = [];
  readonly #listeners = new Listeners<[event: HealthEvent]>(warnOfListener);
  readonly #avoidanceListeners = new Listeners<[event: AvoidanceEvent]>(warnOfListener);
  readonly #source: SnapshotIterator<EndpointInput> | undefined;
  /** The latest consecutive picks of one endpoint, not counting sticky ones, for `explain`. */
  readonly #streak = { slot: -1, picks: 0 };
  #picks = 0;
  #snapshot: readonly Endpoint[] = [];
  /** The reason why the endpoints are not those of the source's latest snapshot. */
  #sourceProblem: string | undefined;
  #timer: Timer | undefined;
  #starting: Promise<void> | undefined;
  /** Releases a `start()` that is waiting for the first snapshot. */
  #interruptStart: (() => void) | undefined;
  #isChecking = false;
  #isStopped = false;

  constructor(options: CheckedOptions, { clock, random, probe }: Dependencies) {
    const { endpoints, healthCheck } = options;
    const retryRandom = random.fork("retries");
    this.#options = options;
    this.clock = clock;
    this.#gate = new ConcurrencyGate(options, clock);
    this.#core = new BalancerCore(options, random.fork("core"), this.#emit, clock.now());
    this.attempts = new BudgetedAttempts(options, this.#core, clock, retryRandom);
    if (healthCheck) {
      this.#checks = new ActiveChecks(healthCheck, clock, random.fork("checks"), this.#checked);
    }
    if (probe) this.#probes = new Probes(this.#core, probe, clock);
    if (Symbol.asyncIterator in endpoints) {
      this.#source = endpoints[Symbol.asyncIterator]();
      this.#sourceProblem = "call start() to read the first snapshot";
    } else this.update(endpoints);
  }

  pick(context?: PickContext): OpenPick {
    checkContext(context);
    this.#checkRunning();
    this.#gate.enter(context?.priority);
    return this.#open(context, 0);
  }

  async acquire(context?: PickContext, options: AcquireOptions = {}): Promise<OpenPick> {
    checkContext(context);
    checkRequestOptions("acquire", options, ACQUIRE_RULES);
    options.signal?.throwIfAborted();
    return this.enter(context, options);
  }

  /** Same as `acquire`, without validation. Reads the signal only if the request has to wait. */
  async enter(context: PickContext | undefined, options: AcquireOptions): Promise<OpenPick> {
    this.#checkRunning();
    const waiting = this.#gate.wait(context?.priority, options);
    if (waiting === undefined) return this.#open(context, 0);
    const queuedAtMs = this.clock.now();
    await waiting;
    return this.#open(context, this.clock.now() - queuedAtMs);
  }

  execute<T>(
    call: (pick: Pick, attempt: Attempt) => Promise<T>,
    options: ExecuteOptions<T> = {},
  ): Promise<T> {
    try {
      validate.argument("call", call, is.function);
      checkRequestOptions("execute", options, EXECUTE_RULES);
      checkContext(options.context);
      return new Execution(this, call, options).run();
    } catch (error) {
      return Promise.reject(error);
    }
  }

  update(inputs: readonly EndpointInput[]): void {
    const endpoints = checkEndpoints(inputs);
    this.#snapshot = endpoints;
    this.#core.update(endpoints, this.clock.now());
    if (this.#isChecking && !this.#isStopped) this.#checks?.watch(endpoints);
  }

  get endpoints(): readonly EndpointStatus[] {
    const { fleet, policy } = this.#core;
    const nowMs = this.clock.now();
    return this.#slots().map((slot): EndpointStatus => {
      const ejectedUntilMs = this.#core.ejectedUntilMs(slot);
      const circuit = this.#core.circuitOf(slot);
      const endpoint = fleet.endpoints[slot] as Endpoint;
      return {
        endpoint,
        state: this.#core.stateOf(slot),
        inFlight: fleet.inFlight[slot] as number,
        weight: endpoint.weight === 0 ? 0 : (fleet.weight[slot] as number),
        latencyMs: policy.expectedMs?.(slot, nowMs),
        ...(ejectedUntilMs >= 0 && { ejectedUntilMs }),
        ...(circuit && { circuit }),
      };
    });
  }

  onChange(listener: (event: HealthEvent) => void, options?: { avoidance?: boolean }): () => void {
    const { avoidance } = validate.options("onChange", options, { avoidance: is.boolean });
    const unsubscribe = this.#listeners.add(listener);
    if (!avoidance) return unsubscribe;
    // The overload that has options takes a listener for both kinds of event.
    const unsubscribeAvoidance = this.#avoidanceListeners.add(listener as (event: unknown) => void);
    return () => {
      unsubscribe();
      unsubscribeAvoidance();
    };
  }

  metrics(): BalancerMetrics {
    const { fleet, avoidance } = this.#core;
    const nowMs = this.clock.now();
    const extras = this.#slots().map((slot) => ({
      isHealthy: this.#core.stateOf(slot) === "healthy",
      attemptDuration: (this.#meters[slot] as EndpointMeter).histogram(),
    }));
    const metrics: BalancerMetrics = {
      picks: this.#picks,
      ...this.attempts.counts,
      shed: this.#gate.shed,
      overloaded: this.#gate.overloaded,
      deadlines: this.#gate.deadlines,
      pending: this.#gate.pending,
      inFlight: this.#gate.inFlight,
      concurrencyLimit: this.#gate.limit,
      panic: this.#core.panic,
      endpoints: this.#slots().map((slot) => {
        const { id } = fleet.endpoints[slot] as Endpoint;
        const meter = this.#meters[slot] as EndpointMeter;
        const avoidedBecause = avoidance?.reasonFor(slot);
        return {
          ...meter.metrics(id, fleet.inFlight[slot] as number, nowMs),
          ...(avoidedBecause && { avoidedBecause }),
        };
      }),
    };
    return describeBalancer(metrics, extras);
  }

  explain(): readonly string[] {
    const { fleet, avoidance, usesZeroWeight, panic } = this.#core;
    return explain({
      nowMs: this.clock.now(),
      policy: this.#options.policy.kind,
      endpoints: this.endpoints,
      avoidedFor: (id) => avoidance?.reasonFor(fleet.slotOf(id)),
      isFailing: (id) => this.#core.isFailing(fleet.slotOf(id)),
      isStandby: (id) => this.#core.isStandby(fleet.slotOf(id)),
      sourceProblems: [this.#sourceProblem, this.#source?.explain?.()],
      usesZeroWeight,
      panic,
      pending: this.#gate.pending,
      streak: { id: fleet.endpoints[this.#streak.slot]?.id, picks: this.#streak.picks },
    });
  }

  start(): Promise<void> {
    this.#starting ??= outsideTraces(() => this.#start());
    return this.#starting;
  }

  async stop(): Promise<void> {
    if (this.#isStopped) return;
    this.#isStopped = true;
    this.#timer?.cancel();
    this.#timer = undefined;
    this.#checks?.stop();
    this.#probes?.stop();
    this.#gate.stop();
    this.#interruptStart?.();
    // Not awaited: a generator that is waiting for its next snapshot returns only after that.
    void Promise.resolve(this.#source?.return?.()).catch(() => {});
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.stop();
  }

  /** Called by a pick at the first byte of its response. */
  responding({ slot }: OpenPick): void {
    this.#core.fleet.countStream(slot, 1);
  }

  /** Called by a pick when it is done. */
  finished(pick: OpenPick, outcome: Outcome, result: Result): void {
    const nowMs = this.clock.now();
    const { slot, startedAtMs, queueMs, firstByteAtMs, serverQueueMs, trial } = pick;
    const latencyMs = nowMs - startedAtMs;
    const meter = this.#meters[slot] as EndpointMeter;
    const firstByteMs = firstByteAtMs < 0 ? latencyMs : firstByteAtMs - startedAtMs;
    const upgraded = outcome.kind === "success" && outcome.upgraded === true;
    if (outcome.kind === "cancelled") meter.cancelled++;
    else {
      if (outcome.kind === "failure") meter.failures++;
      else meter.successes++;
      const processingMs = Math.max(0, firstByteMs - serverQueueMs);
      const transmissionMs = upgraded ? 0 : latencyMs - firstByteMs;
      meter.record(queueMs + firstByteMs - processingMs, processingMs, transmissionMs);
    }
    // -1 means no latency sample. When an upgraded connection closes, the latency of its handshake
    // is long out of date, and `EXCUSED` marks a wait that the caller caused.
    const waitMs = upgraded || outcome === EXCUSED ? -1 : firstByteMs;
    const responseMs = result === "success" || result === "rejected" ? waitMs : -1;
    if (firstByteAtMs >= 0) this.#core.fleet.countStream(slot, -1);
    this.attempts.finished(result, responseMs);
    this.#core.finish(slot, nowMs, waitMs, result, trial, startedAtMs, pick.isRetry);
    this.#gate.leave(responseMs);
  }

  #open(context: PickContext | undefined, queueMs: number): OpenPick {
    // A program that never calls `start()` may not call `stop()` either, and must still exit.
    if (!this.#isChecking) this.#startChecks(false);
    const nowMs = this.clock.now();
    this.attempts.picked(nowMs);
    let slot: number;
    try {
      slot = this.#core.pick(nowMs, context);
    } catch (error) {
      this.#gate.leave(-1);
      throw error;
    }
    this.#picks++;
    const meter = this.#meters[slot] as EndpointMeter;
    meter.picks++;
    const isRetry = (context?.exclude?.size ?? 0) > 0;
    if (isRetry) meter.retries++;
    if (context?.affinity === undefined) {
      this.#streak.picks = slot === this.#streak.slot ? this.#streak.picks + 1 : 1;
      this.#streak.slot = slot;
    }
    this.#probes?.send(nowMs);
    const endpoint = this.#core.fleet.endpoints[slot] as Endpoint;
    return new OpenPick(this, endpoint, slot, nowMs, queueMs, this.#core.lastWasTrial, isRetry);
  }

  #startChecks(keepsAlive: boolean): void {
    this.#isChecking = true;
    if (!this.#checks || this.#isStopped) return;
    this.#checks.keepsAlive = keepsAlive;
    this.#checks.watch(this.#snapshot);
  }

  #checkRunning(): void {
    if (this.#isStopped) throw new LoadBalancerError("stopped", "the balancer was stopped");
  }

  #slots(): readonly number[] {
    const { endpoints } = this.#core.fleet;
    return endpoints.flatMap((endpoint, slot) => (endpoint === undefined ? [] : [slot]));
  }

  readonly #checked = ({ id }: Endpoint, healthy: boolean, reason: string): void => {
    const slot = this.#core.fleet.slotOf(id);
    if (slot >= 0) this.#core.checked(slot, healthy, this.clock.now(), reason);
  };

  readonly #emit = (
    type: (HealthEvent | AvoidanceEvent)["type"],
    endpoint: Endpoint,
    atMs: number,
    reason: string,
  ): void => {
    const slot = this.#core.fleet.slotOf(endpoint.id);
    if (type === "added") this.#meters[slot] = new EndpointMeter(atMs);
    if (type === "ejected") (this.#meters[slot] as EndpointMeter).ejections++;
    try {
      const change = { endpoint, atMs, reason };
      if (type === "avoided" || type === "restored")
        this.#avoidanceListeners.emit({ type, ...change });
      else this.#listeners.emit({ type, ...change });
    } catch (error) {
      // The core is in the middle of a change, often on behalf of an unrelated request.
      warnOfListener(error, { endpoint });
    }
    if (this.#timer !== undefined) this.#scheduleWake();
  };

  /** Wakes the core on time, so that readmissions are reported even if there are no picks. */
  #scheduleWake(): void {
    this.#timer?.cancel();
    const delayMs = Math.min(MAX_TIMER_MS, this.#core.wakeAtMs - this.clock.now());
    this.#timer = this.clock.setTimer(Math.max(1, delayMs), () => {
      if (this.clock.now() >= this.#core.wakeAtMs) this.#core.wake(this.clock.now());
      if (!this.#isStopped) this.#scheduleWake();
    });
  }

  async #start(): Promise<void> {
    if (this.#isStopped) return;
    this.#startChecks(true);
    if (this.#source) await this.#readFirstSnapshot(this.#source);
    if (!this.#isStopped) this.#scheduleWake();
  }

  async #readFirstSnapshot(source: SnapshotIterator<EndpointInput>): Promise<void> {
    this.#sourceProblem = "start() is waiting for the first snapshot";
    try {
      const stopped = new Promise<void>((resolve) => (this.#interruptStart = resolve));
      const first = await Promise.race([source.next(), stopped]);
      if (first === undefined || first.done === true) {
        this.#sourceProblem = "the source of endpoints closed before its first snapshot";
        return;
      }
      this.#sourceProblem = undefined;
      this.update(first.value);
      void this.#follow(source);
    } catch (error) {
      this.#sourceProblem = `start() failed: ${messageOf(error)}`;
      // A second call reads the source again.
      this.#starting = undefined;
      throw error;
    }
  }

  /** Applies later snapshots. After an error the endpoints stay unchanged, and it is reported. */
  async #follow(source: SnapshotIterator<EndpointInput>): Promise<void> {
    for (;;) {
      let next: IteratorResult<readonly EndpointInput[], void>;
      try {
        next = await source.next();
      } catch (error) {
        this.#sourceProblem = `the source of endpoints failed: ${messageOf(error)}`;
        // A registry's watch throws `stopped` if its client stops before the balancer at shutdown.
        if (this.#isStopped || Object(error).code === "stopped") return;
        const message = `a load balancer's endpoints are no longer updated: ${this.#sourceProblem}`;
        emitFailure("QUORATE_BALANCER_SOURCE", message, { err: error });
        return;
      }
      if (next.done === true || this.#isStopped) return;
      try {
        this.update(next.value);
        this.#sourceProblem = undefined;
      } catch (error) {
        const isFirst = this.#sourceProblem === undefined;
        this.#sourceProblem = `the latest snapshot was ignored: ${messageOf(error)}`;
        const message = `a load balancer keeps its previous endpoints: ${this.#sourceProblem}`;
        if (isFirst) emitWarning("QUORATE_BALANCER_SOURCE", message, { err: error });
      }
    }
  }
}

function warnOfListener(error: unknown, { endpoint }: { readonly endpoint: Endpoint }): void {
  const message = `an onChange listener of a load balancer threw: ${messageOf(error)}`;
  emitWarning("QUORATE_BALANCER_LISTENER", message, { endpoint: endpoint.id, err: error });
}
