import type { Random } from "@quorate/runtime";
import { type Endpoint, type EndpointState, weightAsCandidate } from "../endpoint.ts";
import type { AvoidanceEvent, HealthEventType } from "../health-event.ts";
import { LoadBalancerError } from "../load-balancer-error.ts";
import type { PickContext } from "../pick.ts";
import { Avoidance } from "./avoidance.ts";
import { BufferedRandom } from "./buffered-random.ts";
import {
  CircuitBreaker,
  type CircuitBreakerOptions,
  type CircuitState,
} from "./circuit-breaker.ts";
import { Fleet } from "./fleet.ts";
import { type LaneMember, type LaneOptions, Lanes } from "./lanes.ts";
import { isUsable, type Member, effectiveWeight } from "./member.ts";
import type { OutlierOptions } from "./outlier-detector.ts";
import { PassiveHealth } from "./passive-health.ts";
import { HashingChooser } from "./policies/hashing.ts";
import type { Chooser, MakePolicy, Policy } from "./policy.ts";
import { createPolicy, type PolicyOptions } from "./policy-options.ts";
import { isResponse, type Result } from "./result.ts";
import { RetryTarget } from "./retry-target.ts";
import type { SlowStartOptions } from "./slow-start.ts";

/** The options that affect picks. */
export interface CoreOptions extends LaneOptions {
  readonly policy: PolicyOptions | MakePolicy;
  readonly outlierDetection?: OutlierOptions | false;
  readonly circuitBreaker?: CircuitBreakerOptions;
  readonly slowStart?: SlowStartOptions;
}

type Emit = (
  type: HealthEventType | AvoidanceEvent["type"],
  endpoint: Endpoint,
  nowMs: number,
  reason: string,
) => void;

const SLOW_START_STEPS = 50;

/**
 * The state of a balancer, without clocks, timers or promises. The caller passes the time, in ms of
 * a monotonic clock. A pick allocates no object. After a change of health, the next pick costs
 * O(n).
 *
 * A slot is an endpoint's index in `fleet` and `#members`. A lane is the set of candidates of one
 * priority and zone, and a standby is a lane that gets no first attempts.
 *
 * An endpoint is healthy unless active checks (`checked`), the outcomes of its requests
 * (`PassiveHealth`) or its circuit breaker say otherwise. Users see two other conditions as the
 * state `draining`, but they differ here:
 *
 * - A removed endpoint is no longer in the list. It gets no requests, and its slot is freed when
 *   the last one in flight ends.
 * - An endpoint with weight 0 is in the list. It gets requests only if no other one is healthy.
 */
export class BalancerCore {
  readonly fleet: Fleet = new Fleet();
  readonly policy: Policy;
  /** `undefined` if the policy does not follow load. */
  readonly avoidance: Avoidance | undefined;
  readonly #options: CoreOptions;
  readonly #emit: Emit;
  readonly #lanes: Lanes;
  readonly #members: (Member | undefined)[] = [];
  readonly #retryTarget: RetryTarget;
  readonly #health: PassiveHealth;
  /** The time passed to the call in progress. */
  #nowMs: number;
  /** Whether the lanes must be rebuilt before the next pick. */
  #dirty = false;
  #wakeAtMs = Infinity;
  /** The version of `avoidance` that listeners know. */
  #reportedVersion = 0;
  /** Whether the last pick is the trial request of a half-open circuit. Pass it to `finish`. */
  lastWasTrial = false;
  /** Whether endpoints with weight 0 receive requests because no other endpoint is healthy. */
  usesZeroWeight = false;

  constructor(options: CoreOptions, random: Random, emit: Emit, nowMs: number) {
    this.#options = options;
    this.#emit = emit;
    const { policy } = options;
    const policyRandom = random.fork("policy");
    this.policy =
      typeof policy === "function"
        ? policy(this.fleet, policyRandom)
        : createPolicy(policy, this.fleet, policyRandom);
    if (this.policy.followsLoad) this.avoidance = new Avoidance();
    const chooser = (): Chooser => {
      const unrestricted = this.policy.chooser();
      return this.avoidance?.restrict(unrestricted) ?? unrestricted;
    };
    this.#lanes = new Lanes(
      chooser,
      () => this.policy.keyedChooser?.() ?? new HashingChooser(this.fleet),
      new BufferedRandom(random.fork("lanes")),
      options,
    );
    this.#retryTarget = new RetryTarget(this.#lanes, this.fleet, this.#members, this.avoidance);
    this.#health = new PassiveHealth(
      options.outlierDetection,
      this.#lanes,
      this.avoidance,
      {
        ejected: (slot, _until, reason) => this.#changed(slot, "ejected", this.#nowMs, reason),
        readmitted: (slot, reason) => this.#recovered(slot, "readmitted", reason),
        streaksChanged: () => {
          this.#dirty ||= this.#lanes.hasPreference;
        },
      },
      nowMs,
    );
    this.#nowMs = nowMs;
  }

  get panic(): boolean {
    return this.#lanes.panic;
  }

  /** Whether an endpoint has lost the preference of its zone or priority. */
  isFailing(slot: number): boolean {
    return this.#health.isFailing(slot);
  }

  /** Whether an endpoint's zone or priority gets no first attempts. */
  isStandby(slot: number): boolean {
    return this.#lanes.candidateGroups.some((slots, at) => at > 0 && slots.includes(slot));
  }

  /** The next time at which `wake` has work to do: a readmission, a trial or a slow-start step. */
  get wakeAtMs(): number {
    return this.#wakeAtMs;
  }

  /** Replaces the endpoint list. The endpoints must be valid and have unique IDs. */
  update(endpoints: readonly Endpoint[], nowMs: number): void {
    this.#nowMs = nowMs;
    const ids = new Set(endpoints.map(({ id }) => id));
    for (const [slot, member] of this.#members.entries()) {
      if (member && !member.isRemoved && !ids.has(member.endpoint.id)) this.#remove(slot, member);
    }
    const first = this.#members.every((member) => member === undefined);
    for (const endpoint of endpoints) {
      const slot = this.fleet.slotOf(endpoint.id);
      if (slot < 0) this.#join(endpoint, first);
      else this.#replace(slot, endpoint);
    }
    this.#dirty = true;
    this.wake(nowMs);
  }

  /**
   * Picks a slot and counts a request as in flight there until `finish` is called.
   *
   * @throws {LoadBalancerError} `no-endpoints`, `circuit-open`
   */
  pick(nowMs: number, context: PickContext | undefined): number {
    this.#refresh(nowMs);
    if (this.#lanes.isEmpty) throw this.#noCandidateError();
    let slot = this.#affinitySlot(context);
    if (slot < 0) {
      const key = context?.hashKey ?? undefined;
      const lanes = this.#lanes;
      slot =
        key === undefined ? lanes.choose().pick(nowMs, context) : lanes.chooseFor(key).pick(key);
    }
    if (context?.exclude?.size) {
      slot = this.#retryTarget.choose(slot, context.exclude, nowMs, context);
    }
    this.#startRequest(slot, nowMs);
    return slot;
  }

  /** Whether a pick that excludes `tried` would find another endpoint. */
  hasUntried(nowMs: number, tried: ReadonlySet<string>): boolean {
    this.#refresh(nowMs);
    return this.#retryTarget.lastResort(tried) >= 0;
  }

  /**
   * Records the end of a request.
   *
   * @param latencyMs The wait for the response, without its body, or -1 if it is unknown.
   * @param trial The value of `lastWasTrial` after the pick.
   * @param isRetry Whether the pick excluded endpoints that the request had tried.
   */
  finish(
    slot: number,
    nowMs: number,
    latencyMs: number,
    result: Result,
    trial: boolean,
    startedAtMs: number,
    isRetry?: boolean,
  ): void {
    this.#nowMs = nowMs;
    this.fleet.end(slot);
    const member = this.#members[slot] as Member;
    this.policy.finished?.(slot, nowMs, latencyMs, result !== "success", startedAtMs);
    if (member.isRemoved) {
      this.#freeIfIdle(slot, member);
      return;
    }
    if (member.breaker !== undefined) {
      this.#recordInCircuit(slot, member, result, trial);
      // A listener of the circuit's event may have removed the endpoint.
      if (member.isRemoved) return;
    }
    if (result !== "cancelled") this.#recordAvailability(slot, member, result);
    this.#health.finished(slot, nowMs, latencyMs, result, startedAtMs, isRetry === true);
    this.#reportAvoidance();
  }

  /** Records the verdict of active health checks. The same verdict may be reported repeatedly. */
  checked(slot: number, healthy: boolean, nowMs: number, reason: string): void {
    this.#nowMs = nowMs;
    const member = this.#members[slot];
    if (member === undefined || member.isRemoved) return;
    if (healthy) this.#health.checkedHealthy(slot);
    if (member.checkedHealthy === healthy) return;
    member.checkedHealthy = healthy;
    if (healthy) this.#recovered(slot, "healthy", reason);
    else this.#changed(slot, "unhealthy", nowMs, reason);
  }

  /** Performs the work that is due. Picks also call this; a timer only makes events punctual. */
  wake(nowMs: number): void {
    this.#nowMs = nowMs;
    let next = this.#health.wake(nowMs);
    for (const [slot, member] of this.#members.entries()) {
      if (member === undefined || member.isRemoved) continue;
      if (member.breaker !== undefined) {
        this.#syncCircuit(slot, member, nowMs);
        if (member.circuit === "open") next = Math.min(next, member.breaker.halfOpenAtMs);
      }
      next = Math.min(next, this.#applySlowStart(slot, member, nowMs));
    }
    this.#wakeAtMs = next;
  }

  stateOf(slot: number): EndpointState {
    const member = this.#members[slot] as Member;
    if (member.isRemoved) return "draining";
    if (!member.checkedHealthy) return "unhealthy";
    if (this.ejectedUntilMs(slot) >= 0) return "ejected";
    return member.endpoint.weight === 0 ? "draining" : "healthy";
  }

  /** Returns -1 if the endpoint is not ejected. */
  ejectedUntilMs(slot: number): number {
    return this.#health.ejectedUntilMs(slot);
  }

  /** Returns `undefined` if circuit breakers are off. */
  circuitOf(slot: number): CircuitState | undefined {
    const member = this.#members[slot];
    return member?.breaker === undefined ? undefined : member.circuit;
  }

  #refresh(nowMs: number): void {
    this.#nowMs = nowMs;
    if (nowMs >= this.#wakeAtMs) this.wake(nowMs);
    this.#reportAvoidance();
    if (this.#dirty) this.#rebuild();
  }

  /** Never called in the middle of a pick or of an outcome, because a listener may call `update`. */
  #reportAvoidance(): void {
    const { avoidance } = this;
    if (avoidance === undefined || avoidance.version === this.#reportedVersion) return;
    this.#reportedVersion = avoidance.version;
    for (let slot = 0; slot < this.#members.length; slot++) {
      const member = this.#members[slot];
      const reason = avoidance.reasonFor(slot);
      if (!member || member.isRemoved || member.isAvoided === (reason !== undefined)) continue;
      member.isAvoided = reason !== undefined;
      const type = member.isAvoided ? "avoided" : "restored";
      this.#emit(
        type,
        member.endpoint,
        this.#nowMs,
        reason ?? "a request succeeded, or a trial is still open after 10 s",
      );
    }
  }

  #recordInCircuit(slot: number, member: Member, result: Result, trial: boolean): void {
    const withoutResponse = result === "cancelled" ? result : "failure";
    member.breaker?.finished(this.#nowMs, isResponse(result) ? "success" : withoutResponse, trial);
    this.#syncCircuit(slot, member, this.#nowMs);
    // A half-open circuit allows one trial at a time, so the endpoint may be usable again.
    if (trial) this.#dirty = true;
  }

  #recordAvailability(slot: number, member: Member, result: Result): void {
    const connectionFailed = result === "refused" || result === "reset";
    if (connectionFailed !== member.connectionFailed) {
      member.connectionFailed = connectionFailed;
      if (this.ejectedUntilMs(slot) >= 0) this.#dirty = true;
    }
    member.unavailableAtMs = connectionFailed || result === "unavailable" ? this.#nowMs : -1;
  }

  #startRequest(slot: number, nowMs: number): void {
    this.fleet.begin(slot);
    this.avoidance?.picked(nowMs);
    this.policy.started?.(slot, nowMs);
    const member = this.#members[slot] as Member;
    this.lastWasTrial = member.circuit === "half-open";
    if (!this.lastWasTrial) return;
    member.breaker?.started(nowMs);
    this.#dirty = true;
  }

  #affinitySlot(context: PickContext | undefined): number {
    if (context?.affinity === undefined) return -1;
    const slot = this.fleet.slotOf(context.affinity);
    this.#health.sessionSeen();
    if (slot < 0 || this.#health.losesSessions(slot)) return -1;
    const member = this.#members[slot] as Member;
    return member.endpoint.weight !== 0 && this.#isHealthy(slot, member) ? slot : -1;
  }

  #join(endpoint: Endpoint, first: boolean): void {
    const slot = this.fleet.add(endpoint);
    const { circuitBreaker, slowStart } = this.#options;
    this.#members[slot] = {
      endpoint,
      isRemoved: false,
      checkedHealthy: true,
      // The initial endpoints skip slow start, because no others could take their load.
      servingSinceMs: first && slowStart ? -Infinity : this.#nowMs,
      breaker: circuitBreaker && new CircuitBreaker(circuitBreaker),
      circuit: "closed",
      isAvoided: false,
      connectionFailed: false,
      unavailableAtMs: -1,
    };
    this.policy.joined?.(slot, this.#nowMs);
    this.#health.joined(slot);
    this.#emit("added", endpoint, this.#nowMs, "added to the endpoint list");
  }

  #replace(slot: number, endpoint: Endpoint): void {
    const member = this.#members[slot] as Member;
    if (member.endpoint.weight === 0 && endpoint.weight !== 0) member.servingSinceMs = this.#nowMs;
    member.endpoint = endpoint;
    this.fleet.endpoints[slot] = endpoint;
    this.fleet.weight[slot] = weightAsCandidate(endpoint);
  }

  #remove(slot: number, member: Member): void {
    member.isRemoved = true;
    this.fleet.unregister(slot);
    this.#health.left(slot);
    this.#emit("draining", member.endpoint, this.#nowMs, "removed from the endpoint list");
    this.#freeIfIdle(slot, member);
  }

  #freeIfIdle(slot: number, member: Member): void {
    if ((this.fleet.inFlight[slot] as number) > 0) return;
    this.#members[slot] = undefined;
    this.fleet.free(slot);
    this.#emit("removed", member.endpoint, this.#nowMs, "no requests left in flight");
  }

  /** Applies slow start to the weight, and returns the time of the next step. */
  #applySlowStart(slot: number, member: Member, nowMs: number): number {
    const { slowStart } = this.#options;
    if (slowStart === undefined) return Infinity;
    const weight = effectiveWeight(member, slowStart, nowMs);
    if (weight !== this.fleet.weight[slot]) {
      this.fleet.weight[slot] = weight;
      this.#dirty = true;
    }
    return nowMs - member.servingSinceMs >= slowStart.windowMs
      ? Infinity
      : nowMs + slowStart.windowMs / SLOW_START_STEPS;
  }

  #syncCircuit(slot: number, member: Member, nowMs: number): void {
    const state = (member.breaker as CircuitBreaker).state(nowMs);
    if (state === member.circuit) return;
    member.circuit = state;
    this.#changed(slot, `circuit-${state}`, nowMs, `the circuit is ${state}`);
    if (state === "open") {
      const trialAtMs = (member.breaker as CircuitBreaker).halfOpenAtMs;
      this.#wakeAtMs = Math.min(this.#wakeAtMs, trialAtMs);
    }
  }

  #recovered(slot: number, type: HealthEventType, reason: string): void {
    const member = this.#members[slot] as Member;
    member.servingSinceMs = this.#nowMs;
    this.#changed(slot, type, this.#nowMs, reason);
    // `wake` must apply slow start before the next pick.
    this.#wakeAtMs = Math.min(this.#wakeAtMs, this.#nowMs);
  }

  #changed(slot: number, type: HealthEventType, nowMs: number, reason: string): void {
    this.#dirty = true;
    if (type === "ejected") {
      this.#wakeAtMs = Math.min(this.#wakeAtMs, this.ejectedUntilMs(slot));
    }
    this.#emit(type, (this.#members[slot] as Member).endpoint, nowMs, reason);
  }

  #isHealthy(slot: number, member: Member): boolean {
    return (
      !member.isRemoved &&
      member.checkedHealthy &&
      this.ejectedUntilMs(slot) < 0 &&
      isUsable(member, this.#nowMs)
    );
  }

  #rebuild(): void {
    this.#dirty = false;
    const weighted: LaneMember[] = [];
    const zeroWeight: LaneMember[] = [];
    for (const [slot, member] of this.#members.entries()) {
      if (member === undefined || member.isRemoved) continue;
      const group = member.endpoint.weight === 0 ? zeroWeight : weighted;
      group.push(this.#laneMemberOf(slot, member));
    }
    this.usesZeroWeight =
      zeroWeight.length > 0 &&
      !weighted.some(({ healthy }) => healthy) &&
      (weighted.length === 0 || zeroWeight.some(({ healthy }) => healthy));
    if (this.usesZeroWeight) this.#lanes.rebuild(zeroWeight, weighted);
    else this.#lanes.rebuild(weighted, []);
  }

  #laneMemberOf(slot: number, member: Member): LaneMember {
    return {
      slot,
      weight: weightAsCandidate(member.endpoint),
      priority: member.endpoint.priority ?? 0,
      zone: member.endpoint.zone,
      healthy: this.#isHealthy(slot, member),
      failing: this.#health.hasFailureStreak(slot),
      usable: isUsable(member, this.#nowMs),
      reachable: !member.connectionFailed || this.ejectedUntilMs(slot) < 0,
    };
  }

  #noCandidateError(): LoadBalancerError {
    const listed = this.#members.filter((member) => member !== undefined && !member.isRemoved);
    if (listed.length === 0)
      return new LoadBalancerError("no-endpoints", "the endpoint list is empty");
    if (listed.every((member) => !isUsable(member as Member, this.#nowMs))) {
      return new LoadBalancerError("circuit-open", "the circuits of all endpoints are open");
    }
    return new LoadBalancerError(
      "no-endpoints",
      "no endpoint is healthy, and panicThresholdPercent is 0",
    );
  }
}
