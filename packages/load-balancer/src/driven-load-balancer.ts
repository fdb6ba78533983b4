import { type Clock, Listeners, type Random, type Timer } from "@quorate/runtime";
import type { AttemptControl } from "./attempt-control.ts";
import { BudgetedAttempts } from "./budgeted-attempts.ts";
import type { BalancerMetrics } from "./balancer-metrics.ts";
import { ConcurrencyGate } from "./concurrency-gate.ts";
import { BalancerCore } from "./core/balancer-core.ts";
import type { PolicyName } from "./core/policy-options.ts";
import { RetryBudget } from "./core/retry-budget.ts";
import { Durations } from "./durations.ts";
import type { Endpoint, EndpointStatus } from "./endpoint.ts";
import { EndpointMeter } from "./endpoint-meter.ts";
import { Execution } from "./execution.ts";
import type { HealthEvent, HealthEventType } from "./health-event.ts";
import { ActiveChecks } from "./health/active-checks.ts";
import type { AcquireOptions, Attempt, ExecuteOptions, LoadBalancer } from "./load-balancer.ts";
import { LoadBalancerError } from "./load-balancer-error.ts";
import { type CheckedOptions, type SnapshotIterator, validatedEndpoints } from "./options.ts";
import type { Outcome } from "./outcome.ts";
import { OpenPick } from "./open-pick.ts";
import type { Pick, PickContext } from "./pick.ts";
import { type Probe, Probes } from "./probes.ts";

/** What the driver is given. */
export interface Dependencies {
  readonly clock: Clock;
  readonly random: Random;
  readonly probe: Probe | undefined;
}

/** Hedging needs so many latencies to go by, and forgets them after so many. */
const HEDGE_SAMPLES = 20;
const HEDGE_WINDOW = 10_000;
const LONGEST_SLEEP_MS = 60_000;

/** These take the fastest endpoint as long as it is idle. */
const FASTEST_FIRST: ReadonlySet<PolicyName> = new Set(["adaptive", "least-response-time"]);
/** So many picks of one endpoint in a row are no chance, and a reason to explain. */
const LONG_ROW = 20;

/** A core with a clock, listeners and a life. */
export class DrivenLoadBalancer implements LoadBalancer {
  readonly clock: Clock;
  readonly random: Random;
  readonly budget: RetryBudget;
  readonly retry: NonNullable<CheckedOptions["retry"]>;
  readonly attempts: AttemptControl = new BudgetedAttempts(this);
  readonly #options: CheckedOptions;
  readonly #core: BalancerCore;
  readonly #gate: ConcurrencyGate;
  readonly #checks: ActiveChecks | undefined;
  readonly #probes: Probes | undefined;
  readonly #meters: (EndpointMeter | undefined)[] = [];
  readonly #latencies = new Durations();
  readonly #listeners = new Listeners<[event: HealthEvent]>();
  readonly #counts = { picks: 0, retries: 0, hedges: 0, hedgeWins: 0, budgetExhausted: 0 };
  readonly #source: SnapshotIterator | undefined;
  /** The latest picks that all were of one endpoint, those of sessions apart. */
  readonly #row = { slot: -1, picks: 0 };
  /** New requests that the retry budget does not know yet: the next pick reads the clock anyway. */
  #begun = 0;
  /** Why the endpoints are not those of the source's latest snapshot. */
  #badSnapshots: string | undefined;
  #timer: Timer | undefined;
  #started = false;
  #stopped = false;

  constructor(options: CheckedOptions, { clock, random, probe }: Dependencies) {
    this.#options = options;
    this.clock = clock;
    this.random = random.fork("retries");
    this.retry = options.retry ?? {};
    this.budget = new RetryBudget(this.retry.budget);
    this.#gate = new ConcurrencyGate(options, clock);
    this.#core = new BalancerCore(options, random.fork("core"), this.#emit, clock.now());
    if (options.healthCheck) {
      this.#checks = new ActiveChecks(
        options.healthCheck,
        clock,
        random.fork("checks"),
        ({ id }, healthy, reason) => {
          const slot = this.#core.fleet.slotOf(id);
          if (slot >= 0) this.#core.checked(slot, healthy, this.clock.now(), reason);
        },
      );
    }
    if (probe) this.#probes = new Probes(this.#core, probe, clock);
    const { endpoints } = options;
    if (Symbol.asyncIterator in endpoints) {
      this.#source = endpoints[Symbol.asyncIterator]();
      this.#badSnapshots = "snapshots are read once start() is called";
    } else this.update(endpoints);
  }

  pick(context?: PickContext): OpenPick {
    this.#checkRunning();
    this.#gate.enter(context?.priority);
    return this.#open(context, 0);
  }

  async acquire(context?: PickContext, options: AcquireOptions = {}): Promise<OpenPick> {
    options.signal?.throwIfAborted();
    return this.enter(context, options);
  }

  /** As `acquire`; looks at the signal only if it has to wait. */
  async enter(context: PickContext | undefined, options: AcquireOptions): Promise<OpenPick> {
    this.#checkRunning();
    const waiting = this.#gate.wait(context?.priority, options);
    if (waiting === undefined) return this.#open(context, 0);
    const since = this.clock.now();
    await waiting;
    return this.#open(context, this.clock.now() - since);
  }

  execute<T>(
    call: (pick: Pick, attempt: Attempt) => Promise<T>,
    options: ExecuteOptions<T> = {},
  ): Promise<T> {
    return new Execution(this, call, options).run();
  }

  update(endpoints: readonly Endpoint[]): void {
    this.#core.update(validatedEndpoints(endpoints), this.clock.now());
    if (this.#started) this.#checks?.watch(endpoints);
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

  onChange(listener: (event: HealthEvent) => void): () => void {
    return this.#listeners.add(listener);
  }

  metrics(): BalancerMetrics {
    const { fleet } = this.#core;
    const nowMs = this.clock.now();
    return {
      ...this.#counts,
      shed: this.#gate.shed,
      overloaded: this.#gate.overloaded,
      deadlines: this.#gate.deadlines,
      pending: this.#gate.pending,
      inFlight: this.#gate.inFlight,
      concurrencyLimit: this.#gate.limit,
      panic: this.#core.panic,
      endpoints: this.#slots().map((slot) =>
        (this.#meters[slot] as EndpointMeter).metrics(
          (fleet.endpoints[slot] as Endpoint).id,
          fleet.inFlight[slot] as number,
          nowMs,
        ),
      ),
    };
  }

  explain(): readonly string[] {
    const nowMs = this.clock.now();
    const lines: string[] = this.endpoints.flatMap(
      ({ endpoint, state, inFlight, circuit, ...status }) => {
        const { ejectedUntilMs = nowMs } = status;
        if (state === "ejected") {
          return [`${endpoint.id} is ejected for ${Math.ceil(ejectedUntilMs - nowMs)} ms more`];
        }
        if (state === "draining") {
          const why = endpoint.weight === 0 ? ", for its weight is 0" : "";
          return [`${endpoint.id} drains${why}: ${inFlight} requests are left`];
        }
        if (state === "unhealthy") return [`${endpoint.id} fails its health checks`];
        return circuit && circuit !== "closed" ? [`${endpoint.id}: its circuit is ${circuit}`] : [];
      },
    );
    if (this.#slots().length === 0) lines.push("there is no endpoint");
    lines.push(
      ...[this.#badSnapshots, this.#source?.explain?.()].filter((line) => line !== undefined),
    );
    if (this.#core.usesDraining)
      lines.push("only endpoints of weight 0 are healthy, so they are used");
    if (this.#core.panic) lines.push("too few endpoints are healthy, so health is ignored");
    if (this.#gate.pending > 0) lines.push(`${this.#gate.pending} requests wait for a place`);
    lines.push(...this.#explainRow());
    return lines;
  }

  #explainRow(): readonly string[] {
    const { slot, picks } = this.#row;
    const { kind } = this.#options.policy;
    const healthy = this.endpoints.filter(({ state }) => state === "healthy").length;
    if (!FASTEST_FIRST.has(kind) || picks < LONG_ROW || healthy < 2) return [];
    const id = this.#core.fleet.endpoints[slot]?.id;
    return [
      `the latest ${picks} requests went to ${id}: the policy ${kind} takes the fastest endpoint, ` +
        "and others only for requests at the same time",
    ];
  }

  async start(): Promise<void> {
    if (this.#started) return;
    this.#started = true;
    if (this.#source !== undefined) {
      this.#badSnapshots = "start() waits for the first snapshot";
      const first = await this.#source.next();
      if (first.done === true) this.#badSnapshots = "the source of snapshots ended without any";
      else {
        this.#badSnapshots = undefined;
        this.update(first.value);
        void this.#follow(this.#source);
      }
    } else {
      this.#checks?.watch(this.endpoints.map(({ endpoint }) => endpoint));
    }
    if (!this.#stopped) this.#sleep();
  }

  async stop(): Promise<void> {
    this.#stopped = true;
    this.#timer?.cancel();
    this.#checks?.stop();
    this.#probes?.stop();
    this.#gate.stop();
    // A generator that waits for its next snapshot ends only then: it is told, and not waited for.
    void this.#source?.return?.().catch(() => {});
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.stop();
  }

  /** For `BudgetedAttempts`. */
  count(what: "retries" | "hedges" | "hedgeWins" | "budgetExhausted"): void {
    this.#counts[what]++;
  }

  /** For `BudgetedAttempts`. */
  begin(): void {
    this.#begun++;
  }

  /** For `BudgetedAttempts`. */
  hedgeDelayMs(): number | undefined {
    const { hedge } = this.#options;
    if (hedge === undefined || this.#latencies.count < HEDGE_SAMPLES) return undefined;
    const { percentile = 95, minDelayMs = 1 } = hedge;
    return Math.max(minDelayMs, this.#latencies.percentileMs(percentile));
  }

  /** For picks: one is done. `sinceMs` is when it was made. */
  finished(pick: OpenPick, outcome: Outcome): void {
    const nowMs = this.clock.now();
    const { slot, sinceMs, queueMs, firstByteAtMs, serverQueueMs, trial } = pick;
    const latencyMs = nowMs - sinceMs;
    const meter = this.#meters[slot] as EndpointMeter;
    const firstByteMs = firstByteAtMs < 0 ? latencyMs : firstByteAtMs - sinceMs;
    const upgraded = outcome.kind === "success" && outcome.upgraded === true;
    if (outcome.kind === "cancelled") meter.cancelled++;
    else {
      if (outcome.kind === "failure") meter.failures++;
      else meter.successes++;
      const processingMs = Math.max(0, firstByteMs - serverQueueMs);
      const transmissionMs = upgraded ? 0 : latencyMs - firstByteMs;
      meter.record(queueMs + firstByteMs - processingMs, processingMs, transmissionMs);
    }
    // An upgrade's answer is too old by now to say how quick the endpoint is.
    const answeredMs = outcome.kind === "success" && !upgraded ? firstByteMs : -1;
    if (answeredMs >= 0 && this.#options.hedge) {
      if (this.#latencies.count >= HEDGE_WINDOW) this.#latencies.clear();
      this.#latencies.record(answeredMs);
    }
    const learntMs = outcome.kind === "failure" ? latencyMs : answeredMs;
    this.#core.finish(slot, nowMs, learntMs, outcome.kind, trial);
    this.#gate.leave(answeredMs);
  }

  #open(context: PickContext | undefined, queueMs: number): OpenPick {
    const nowMs = this.clock.now();
    for (; this.#begun > 0; this.#begun--) this.budget.request(nowMs);
    let slot: number;
    try {
      slot = this.#core.pick(nowMs, context);
    } catch (error) {
      this.#gate.leave(-1);
      throw error;
    }
    this.#counts.picks++;
    const meter = this.#meters[slot] as EndpointMeter;
    meter.picks++;
    if (context?.exclude !== undefined && context.exclude.size > 0) meter.retries++;
    if (context?.affinity === undefined) {
      this.#row.picks = slot === this.#row.slot ? this.#row.picks + 1 : 1;
      this.#row.slot = slot;
    }
    this.#probes?.send(nowMs);
    const endpoint = this.#core.fleet.endpoints[slot] as Endpoint;
    return new OpenPick(this, endpoint, slot, nowMs, queueMs, this.#core.lastWasTrial);
  }

  #checkRunning(): void {
    if (this.#stopped) throw new LoadBalancerError("stopped", "the balancer was stopped");
  }

  #slots(): readonly number[] {
    const { endpoints } = this.#core.fleet;
    return endpoints.flatMap((endpoint, slot) => (endpoint === undefined ? [] : [slot]));
  }

  readonly #emit = (
    type: HealthEventType,
    endpoint: Endpoint,
    atMs: number,
    reason: string,
  ): void => {
    const slot = this.#core?.fleet.slotOf(endpoint.id) ?? -1;
    if (type === "added") this.#meters[slot] = new EndpointMeter(atMs);
    if (type === "ejected") (this.#meters[slot] as EndpointMeter).ejections++;
    this.#listeners.emit({ type, endpoint, atMs, reason });
    if (this.#timer !== undefined) this.#sleep();
  };

  /** So that readmissions are told of in time, without a pick to notice them. */
  #sleep(): void {
    this.#timer?.cancel();
    const delayMs = Math.min(LONGEST_SLEEP_MS, this.#core.wakeAtMs - this.clock.now());
    this.#timer = this.clock.setTimer(Math.max(1, delayMs), () => {
      if (this.clock.now() >= this.#core.wakeAtMs) this.#core.wake(this.clock.now());
      if (!this.#stopped) this.#sleep();
    });
  }

  /** What goes wrong changes nothing: the endpoints stay as they were, and `explain` says why. */
  async #follow(source: SnapshotIterator): Promise<void> {
    for (;;) {
      let next: IteratorResult<readonly Endpoint[], void>;
      try {
        next = await source.next();
      } catch (error) {
        this.#badSnapshots = `no more snapshots come: ${String(error)}`;
        return;
      }
      if (next.done === true || this.#stopped) return;
      try {
        this.update(next.value);
        this.#badSnapshots = undefined;
      } catch (error) {
        this.#badSnapshots = `the latest snapshot is not used: ${String(error)}`;
      }
    }
  }
}
