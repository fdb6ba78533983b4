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
import { FailureStreaks } from "./failure-streaks.ts";
import { Fleet } from "./fleet.ts";
import { type LaneOptions, Lanes } from "./lanes.ts";
import { isUsable, type Member, effectiveWeight } from "./member.ts";
import { OutlierDetector, type OutlierOptions } from "./outlier-detector.ts";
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
 * A failed retry may be the request's fault, so it is excused: not held against the endpoint. The
 * excuses end after this many without a success, because a standby gets only retries and could
 * otherwise never be found broken.
 */
const MAX_EXCUSES = 5;

/**
 * The state of a balancer, without clocks, timers or promises. The caller passes the time, in ms of
 * a monotonic clock. A pick allocates no object. After a change of health, the next pick costs
 * O(n).
 *
 * A slot is an endpoint's index in `fleet` and `#members`. A lane is the set of candidates of one
 * priority and zone, and a standby is a lane that gets no first attempts. The outcomes of requests
 * can demote an endpoint in three ways:
 *
 * - `avoidance` withholds it from the policy, except for trials, if it fails more than the others.
 * - `#streaks` marks it as failing, so that its lane may pass traffic to the next one.
 * - `#outliers` ejects it, which makes it unhealthy for a time.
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
  readonly #outliers: OutlierDetector | undefined;
  readonly #streaks: FailureStreaks | undefined;
  /** The time passed to the call in progress. */
  #nowMs: number;
  /** Whether the lanes must be rebuilt before the next pick. */
  #dirty = false;
  /**
   * Whether a pick has had an affinity, under a policy that avoids endpoints. `#streaks` then
   * decides when sessions leave an endpoint, so it is needed even without zones or priorities.
   */
  #hasSessions = false;
  #wakeAtMs = Infinity;
  /** The version of `avoidance` that listeners know. */
  #reportedVersion = 0;
  /** Whether the last pick is the trial request of a half-open circuit. Pass it to `finish`. */
  lastWasTrial = false;
  /** Whether endpoints with weight 0 receive requests because no other endpoint is healthy. */
  usesDraining = false;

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
    const { outlierDetection = {} } = options;
    if (outlierDetection !== false) {
      if (outlierDetection.maxEjectionPercent !== 0) {
        this.#streaks = new FailureStreaks(
          outlierDetection,
          this.avoidance,
          () => {
            this.#dirty ||= this.#lanes.hasPreference;
          },
          (slot) => this.#lanes.replaceable.has(slot),
        );
      }
      this.#outliers = new OutlierDetector(
        outlierDetection,
        {
          ejected: (slot, _until, reason) => this.#changed(slot, "ejected", this.#nowMs, reason),
          readmitted: (slot, reason) => this.#recovered(slot, "readmitted", reason),
        },
        nowMs,
        this.avoidance,
      );
    }
    this.#nowMs = nowMs;
  }

  get panic(): boolean {
    return this.#lanes.panic;
  }

  /** Whether an endpoint has lost the preference of its zone or priority. */
  readonly isFailing = (slot: number): boolean =>
    this.#lanes.hasPreference && this.#streaks?.isFailing(slot) === true;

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
      if (member && !member.draining && !ids.has(member.endpoint.id)) this.#drain(slot, member);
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
    if (member.draining) {
      this.#freeIfIdle(slot, member);
      return;
    }
    // A request that has already failed elsewhere may fail everywhere.
    const mayBeOwnFault = isRetry === true && result !== "success" && result !== "refused";
    if (result === "success") member.excuses = 0;
    const isExcused =
      mayBeOwnFault && this.avoidance !== undefined && member.excuses++ < MAX_EXCUSES;
    if (!isExcused) this.avoidance?.finished(slot, nowMs, latencyMs, result, startedAtMs);
    if ((this.#lanes.hasPreference || this.#hasSessions) && !isRetry)
      this.#streaks?.finished(slot, nowMs, result, startedAtMs);
    // An idle standby sees only the retries of a broken route, so by default their failures do not
    // eject the only standby endpoint. If there are several, an ejection must still move the
    // retries to another one.
    const isStandbyRetry =
      mayBeOwnFault &&
      this.#lanes.candidateGroups.slice(1).flat().length === 1 &&
      this.isStandby(slot);
    const responded = isResponse(result);
    if (member.breaker !== undefined) {
      const unanswered = result === "cancelled" ? result : "failure";
      member.breaker.finished(nowMs, responded ? "success" : unanswered, trial);
      this.#syncCircuit(slot, member, nowMs);
      // A half-open circuit allows one trial at a time, so the endpoint may be usable again.
      if (trial) this.#dirty = true;
    }
    if (result !== "cancelled") {
      this.#recordAvailability(slot, member, result);
      if (responded) this.#outliers?.succeeded(slot, startedAtMs);
      else if (result !== "failure") {
        const connectMs = result === "refused" ? latencyMs : 0;
        this.#outliers?.unavailable(slot, nowMs, connectMs, result === "unavailable");
      } else if (this.#options.outlierDetection || !(isExcused || isStandbyRetry)) {
        // With an explicit `outlierDetection`, every failure counts, even an excused one.
        this.#outliers?.failed(slot, nowMs);
        // A failing endpoint that a standby can replace may be ejected beyond the usual limit.
        const { replaceable, isLastFailing } = this.#lanes;
        if (replaceable.has(slot)) this.#outliers?.replace(slot, nowMs, latencyMs, isLastFailing);
        if (this.#lanes.hasPreference) this.#outliers?.reconsider(this.isFailing, isLastFailing);
      }
    }
    this.#reportAvoidance();
  }

  /** Records the verdict of active health checks. The same verdict may be reported repeatedly. */
  checked(slot: number, healthy: boolean, nowMs: number, reason: string): void {
    this.#nowMs = nowMs;
    const member = this.#members[slot];
    if (member === undefined || member.draining) return;
    if (healthy) this.#outliers?.checkedHealthy(slot);
    if (member.checkedHealthy === healthy) return;
    member.checkedHealthy = healthy;
    if (healthy) this.#recovered(slot, "healthy", reason);
    else this.#changed(slot, "unhealthy", nowMs, reason);
  }

  /** Performs the work that is due. Picks also call this; a timer only makes events punctual. */
  wake(nowMs: number): void {
    this.#nowMs = nowMs;
    this.#streaks?.expire(nowMs);
    let next = Infinity;
    if (this.#outliers !== undefined) {
      if (nowMs >= this.#outliers.nextTickMs) this.#outliers.tick(nowMs);
      next = this.#outliers.nextTickMs;
    }
    for (const [slot, member] of this.#members.entries()) {
      if (member === undefined || member.draining) continue;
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
    if (member.draining) return "draining";
    if (!member.checkedHealthy) return "unhealthy";
    if (this.ejectedUntilMs(slot) >= 0) return "ejected";
    return member.endpoint.weight === 0 ? "draining" : "healthy";
  }

  /** Returns -1 if the endpoint is not ejected. */
  ejectedUntilMs(slot: number): number {
    return this.#outliers?.ejectedUntilMs(slot) ?? -1;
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
      if (!member || member.draining || member.isAvoided === (reason !== undefined)) continue;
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
    this.#hasSessions = this.avoidance !== undefined;
    if (slot < 0 || this.#streaks?.losesSessions(slot)) return -1;
    const member = this.#members[slot] as Member;
    return member.endpoint.weight !== 0 && this.#isHealthy(slot, member) ? slot : -1;
  }

  #join(endpoint: Endpoint, first: boolean): void {
    const slot = this.fleet.add(endpoint);
    const { circuitBreaker, slowStart } = this.#options;
    this.#members[slot] = {
      endpoint,
      draining: false,
      checkedHealthy: true,
      // The initial endpoints skip slow start, because no others could take their load.
      servingSinceMs: first && slowStart ? -Infinity : this.#nowMs,
      breaker: circuitBreaker && new CircuitBreaker(circuitBreaker),
      circuit: "closed",
      isAvoided: false,
      excuses: 0,
      connectionFailed: false,
      unavailableAtMs: -1,
    };
    this.policy.joined?.(slot, this.#nowMs);
    this.avoidance?.joined(slot);
    this.#outliers?.joined(slot);
    this.#emit("added", endpoint, this.#nowMs, "added to the endpoint list");
  }

  #replace(slot: number, endpoint: Endpoint): void {
    const member = this.#members[slot] as Member;
    if (member.endpoint.weight === 0 && endpoint.weight !== 0) member.servingSinceMs = this.#nowMs;
    member.endpoint = endpoint;
    this.fleet.endpoints[slot] = endpoint;
    this.fleet.weight[slot] = weightAsCandidate(endpoint);
  }

  #drain(slot: number, member: Member): void {
    member.draining = true;
    this.fleet.unregister(slot);
    this.avoidance?.left(slot);
    this.#outliers?.left(slot);
    this.#streaks?.left(slot);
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
      !member.draining &&
      member.checkedHealthy &&
      this.ejectedUntilMs(slot) < 0 &&
      isUsable(member, this.#nowMs)
    );
  }

  #rebuild(): void {
    this.#dirty = false;
    const members = this.#members.flatMap((member, slot) =>
      member === undefined || member.draining
        ? []
        : [
            {
              slot,
              drains: member.endpoint.weight === 0,
              weight: weightAsCandidate(member.endpoint),
              priority: member.endpoint.priority ?? 0,
              zone: member.endpoint.zone,
              healthy: this.#isHealthy(slot, member),
              failing: this.#streaks?.isFailing(slot) === true,
              usable: isUsable(member, this.#nowMs),
              reachable: !member.connectionFailed || this.ejectedUntilMs(slot) < 0,
            },
          ],
    );
    // Here, draining means weight 0. Endpoints that were removed from the list are left out above.
    const serving = members.filter(({ drains }) => !drains);
    const draining = members.filter(({ drains }) => drains);
    this.usesDraining =
      draining.length > 0 &&
      !serving.some(({ healthy }) => healthy) &&
      (serving.length === 0 || draining.some(({ healthy }) => healthy));
    if (this.usesDraining) this.#lanes.rebuild(draining, serving);
    else this.#lanes.rebuild(serving, []);
  }

  #noCandidateError(): LoadBalancerError {
    const serving = this.#members.filter((member) => member !== undefined && !member.draining);
    if (serving.length === 0)
      return new LoadBalancerError("no-endpoints", "the endpoint list is empty");
    if (serving.every((member) => !isUsable(member as Member, this.#nowMs))) {
      return new LoadBalancerError("circuit-open", "the circuits of all endpoints are open");
    }
    return new LoadBalancerError(
      "no-endpoints",
      "no endpoint is healthy, and panicThresholdPercent is 0",
    );
  }
}
