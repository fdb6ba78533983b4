import type { PickContext } from "../pick.ts";
import type { Candidates, Chooser } from "./policy.ts";
import type { Result } from "./result.ts";
import { SharedFailures } from "./shared-failures.ts";

/** A kind of bad outcome. */
interface Symptom {
  /** The likelihood ratio at which an endpoint is avoided. */
  readonly threshold: number;
  readonly reason: string;
}

/**
 * While the other endpoints show none of it, one failure is enough. Rejections and slow bodies
 * often depend on the request, so it takes three. Each symptom includes those before it: a failure
 * counts toward all three, and a rejection toward the last two.
 */
const SYMPTOMS: readonly Symptom[] = [
  { threshold: 8, reason: "it has failed or throttled more requests than the others" },
  { threshold: 500, reason: "it has rejected more requests than the others" },
  {
    threshold: 500,
    reason: "it has rejected or been slow to complete more requests than the others",
  },
];
/** The symptoms that each kind of bad outcome counts toward. Bit i stands for `SYMPTOMS[i]`. */
const FAILED = 0b111;
const REJECTED = 0b110;
const SLOW_BODY = 0b100;

/** A cancelled wait or a body is slow if it takes this multiple of the mean latency. */
const SLOW_FACTOR = 2;
/** The lowest rate of bad outcomes that is expected of an endpoint. */
const MIN_RATE = 0.01;
/**
 * Above this rate of shared failures, the thresholds grow with its square. Each failure is a chance
 * for a wrong verdict, and the verdicts would otherwise follow each other and grow longer.
 */
const COMMON_RATE = 0.02;
/** An endpoint's counts are halved at this number of outcomes, so that its rates are recent. */
const MAX_OUTCOMES = 256;
/** With this many outcomes, an endpoint's rate has half of its full weight. */
const HALF_WEIGHT_OUTCOMES = 5;
/** A trial starts from this fraction of each threshold, so an unusual bad outcome fails it. */
const PROBATION = 0.2;
/** Intervals between trials are counted in rounds: one pick per endpoint. */
const MIN_ROUNDS = 2;
const MAX_ROUNDS = 1e6;
const ROUNDS_KEPT_PER_OUTCOME = 0.95;
/** Below this rate, bad outcomes are probably the requests' own, so the interval shrinks faster. */
const RARE_RATE = 0.08;
const ROUNDS_KEPT_IF_RARE = 0.7;
/** However often its trials failed, an endpoint gets another after both of these have passed. */
const RETRIAL_ROUNDS = 20;
const RETRIAL_MS = 10_000;
/** Replaces `RETRIAL_MS` for the first trial if it is cheap, because the verdict may be chance. */
const FIRST_TRIAL_MS = 5_000;
/** The endpoints are silent after this many picks and this multiple of the mean without a response. */
const SILENT_PICKS = 4;
const SILENT_FACTOR = 16;

class History {
  outcomes = 0;
  /** By symptom: the number of outcomes that showed it. */
  readonly counts: Float64Array = new Float64Array(SYMPTOMS.length);
  /** By symptom: how much likelier the recent outcomes are if this endpoint is worse. At least 1. */
  readonly ratios: Float64Array = new Float64Array(SYMPTOMS.length).fill(1);
  /** The symptom for which the endpoint is avoided. */
  symptom: Symptom | undefined;
  /** The time of the latest verdict: the decision to avoid the endpoint, or to keep avoiding it. */
  avoidedAtMs = 0;
  /** The interval between trials. Verdicts and trials lengthen it, and use shortens it. */
  rounds: number = MIN_ROUNDS;
  /** The count of all picks at the latest verdict or trial, where the interval starts. */
  waitsSincePick = 0;
  /** From this time on, `RETRIAL_ROUNDS` are enough for a trial, however long the interval is. */
  overdueAtMs = 0;
  /** The start of the oldest trial without an outcome. */
  openTrialAtMs: number = Infinity;
  /** The latest start of a request that had a good outcome. */
  goodStartAtMs: number = -Infinity;
}

/**
 * Keeps requests from endpoints whose outcomes are worse than those of the others. A policy that
 * follows load needs this, because an endpoint that fails quickly looks idle and fast.
 *
 * Each endpoint has a CUSUM test per symptom: is its rate √p rather than p, the lowest rate among the
 * others? A symptom that all share, such as 404 for missing keys, therefore counts against none. An
 * avoided endpoint gets single trial requests at growing intervals.
 *
 * Source: E. S. Page, "Continuous inspection schemes", Biometrika 41, 1954.
 */
export class Avoidance {
  readonly #histories: (History | undefined)[] = [];
  readonly #shared = new SharedFailures();
  #endpoints = 0;
  #picks = 0;
  /** The value of `#picks` at the last success or 4xx status, and the time of the next pick. */
  #picksAtResponse = 0;
  #waitingSinceMs = 0;
  /** Moving average of the latency of successes, in which each new sample weighs 1%. */
  #meanMs = 0;
  /** Increases whenever an endpoint is avoided or restored. */
  version = 0;

  /** Wraps a policy's chooser, so that it picks avoided endpoints only if there are no others. */
  restrict(chooser: Chooser): Chooser {
    return new RestrictedChooser(chooser, this);
  }

  joined(slot: number): void {
    this.#histories[slot] = new History();
    this.#endpoints++;
  }

  left(slot: number): void {
    this.#histories[slot] = undefined;
    this.#shared.left(slot);
    this.#endpoints--;
  }

  picked(nowMs: number): void {
    if (this.#picks++ === this.#picksAtResponse) this.#waitingSinceMs = nowMs;
  }

  /** Why an endpoint is avoided, if it is. */
  reasonFor(slot: number): string | undefined {
    return this.#histories[slot]?.symptom?.reason;
  }

  /** Starts a trial of an avoided endpoint if one is due. Returns whether it did. */
  startTrial(slot: number, nowMs: number): boolean {
    const history = this.#histories[slot] as History;
    // The trial may be a WebSocket or a stream, whose outcome can take hours. One that stays open
    // this long without failing therefore counts as passed.
    if (nowMs - history.openTrialAtMs >= RETRIAL_MS) {
      this.#restore(history);
      return false;
    }
    const rounds = (this.#picks - history.waitsSincePick) / this.#endpoints;
    const isOverdue = rounds >= RETRIAL_ROUNDS && nowMs >= history.overdueAtMs;
    // The endpoints in use may all hang. Each such silence gives one additional trial.
    const isNeeded = history.waitsSincePick <= this.#picksAtResponse && this.#isSilent(nowMs);
    if (rounds < history.rounds && !isOverdue && !isNeeded) return false;
    history.openTrialAtMs = Math.min(history.openTrialAtMs, nowMs);
    this.#backOff(history, nowMs + RETRIAL_MS);
    return true;
  }

  /** @param latencyMs The wait for the response, without its body, or -1 if it is unknown. */
  finished(
    slot: number,
    nowMs: number,
    latencyMs: number,
    result: Result,
    startedAtMs: number,
  ): void {
    const history = this.#histories[slot] as History;
    const bodyMs = latencyMs < 0 ? 0 : nowMs - startedAtMs - latencyMs;
    const slowMs = SLOW_FACTOR * this.#meanMs;
    let symptoms = bodyMs > slowMs ? SLOW_BODY : 0;
    if (result === "success" || result === "rejected") this.#picksAtResponse = this.#picks;
    if (result === "success") {
      if (latencyMs > 0) this.#meanMs += (latencyMs - this.#meanMs) * (slowMs === 0 ? 1 : 0.01);
    } else if (result === "rejected") symptoms |= REJECTED;
    else if (result !== "cancelled") symptoms |= FAILED;
    else if (bodyMs <= 0) {
      // Cancelled before the body. A short wait is no evidence, and a long one is like a timeout.
      if (latencyMs <= slowMs) return;
      symptoms = FAILED;
    }
    record(history, symptoms);
    this.#shared.record(slot, symptoms === FAILED);
    // If the endpoint has served a later request meanwhile, this one was slow by itself.
    const isOvertaken = startedAtMs < history.goodStartAtMs;
    if (symptoms === 0 && !isOvertaken) history.goodStartAtMs = startedAtMs;
    if (history.symptom !== undefined) {
      // A good outcome counts if its request started since the verdict, but a bad one only if it
      // started since the open trial did. A retry, for example, has already failed elsewhere.
      if (startedAtMs < (symptoms === 0 ? history.avoidedAtMs : history.openTrialAtMs)) return;
    } else if (isOvertaken && (symptoms === SLOW_BODY || result === "cancelled")) return;
    const symptom = this.#test(slot, history, symptoms);
    if (symptom !== undefined) {
      this.#avoid(history, symptom, nowMs, isOvertaken ? 0 : nowMs - startedAtMs);
    } else if (history.symptom !== undefined) this.#restore(history);
    else shortenInterval(history);
  }

  #isSilent(nowMs: number): boolean {
    return (
      this.#picks - this.#picksAtResponse >= SILENT_PICKS &&
      nowMs - this.#waitingSinceMs > SILENT_FACTOR * this.#meanMs
    );
  }

  /** Adds an outcome to the likelihood ratios. Returns a symptom that has reached its threshold. */
  #test(slot: number, history: History, symptoms: number): Symptom | undefined {
    const { ratios } = history;
    let reached: Symptom | undefined;
    let sharedRate = -1;
    for (let index = 0; index < SYMPTOMS.length; index++) {
      const isBad = (symptoms >> index) & 1;
      const before = ratios[index] as number;
      if (!isBad && before === 1) continue;
      if (sharedRate < 0) sharedRate = this.#shared.rateWithout(slot);
      const root = Math.sqrt(Math.max(sharedRate, this.#expectedRate(history, index)));
      // With p = root², a bad outcome is √p / p = 1 / √p times as likely at rate √p as at rate p,
      // and a good one (1 − √p) / (1 − p) = 1 / (1 + √p) times.
      const ratio = isBad ? before / root : Math.max(1, before / (1 + root));
      ratios[index] = ratio;
      const symptom = SYMPTOMS[index] as Symptom;
      const factor = Math.max(1, sharedRate / COMMON_RATE) ** 2;
      if (ratio >= factor * symptom.threshold) reached ??= symptom;
    }
    return reached;
  }

  /**
   * The rate of a symptom that the other endpoints in use show to be possible. The more endpoints
   * are avoided, the likelier a common cause, so the harder it becomes to avoid another.
   */
  #expectedRate(own: History, index: number): number {
    const isInUse = own.symptom === undefined;
    // The last symptom covers all bad outcomes. Avoided endpoints count for it too, because one of
    // them may have a lower overall rate than this one, which is still in use.
    if (isInUse && index === SYMPTOMS.length - 1) return this.#lowestRate(own, index, true);
    let avoided = 0;
    for (const other of this.#histories) if (other?.symptom && other !== own) avoided++;
    const floor = isInUse && avoided > 0 ? (avoided / (this.#endpoints - 1)) ** 2 : 0;
    return Math.max(floor, this.#lowestRate(own, index, false));
  }

  /**
   * The lowest rate among the others, or 1 if there are none. A rate from few outcomes is drawn
   * toward their mean, and a mean from few outcomes toward 0.
   */
  #lowestRate(own: History, index: number, includesAvoided: boolean): number {
    let sum = 0;
    let weights = 0.5;
    for (const other of this.#histories) {
      if (!other || other === own || (other.symptom && !includesAvoided)) continue;
      const weightPerOutcome = 1 / (other.outcomes + HALF_WEIGHT_OUTCOMES);
      sum += (other.counts[index] as number) * weightPerOutcome;
      weights += other.outcomes * weightPerOutcome;
    }
    const mean = sum / weights;
    let lowest = 1;
    for (const other of this.#histories) {
      if (!other || other === own || (other.symptom && !includesAvoided)) continue;
      const bad = (other.counts[index] as number) + mean * HALF_WEIGHT_OUTCOMES;
      lowest = Math.min(lowest, bad / (other.outcomes + HALF_WEIGHT_OUTCOMES));
    }
    return Math.max(MIN_RATE, lowest);
  }

  #avoid(history: History, symptom: Symptom, nowMs: number, lostMs: number): void {
    const isNew = history.symptom === undefined;
    if (isNew) this.version++;
    history.symptom = symptom;
    history.avoidedAtMs = nowMs;
    history.openTrialAtMs = Infinity;
    for (const [index, { threshold }] of SYMPTOMS.entries()) {
      history.ratios[index] = Math.min(history.ratios[index] as number, PROBATION * threshold);
    }
    // `lostMs` is the time that the bad request wasted. If a trial would waste the time of many
    // requests, trials must be that much rarer.
    const lostRequests = this.#meanMs > 0 ? lostMs / this.#meanMs : 0;
    history.rounds = Math.max(history.rounds, MIN_ROUNDS * lostRequests);
    const isCheap = lostRequests <= SLOW_FACTOR;
    this.#backOff(history, nowMs + (isNew && isCheap ? FIRST_TRIAL_MS : RETRIAL_MS));
  }

  #backOff(history: History, overdueAtMs: number): void {
    history.rounds = Math.min(MAX_ROUNDS, 2 * history.rounds);
    history.waitsSincePick = this.#picks;
    history.overdueAtMs = overdueAtMs;
  }

  #restore(history: History): void {
    history.symptom = undefined;
    history.openTrialAtMs = Infinity;
    this.version++;
  }
}

function shortenInterval(history: History): void {
  const isRare = (history.counts[SYMPTOMS.length - 1] as number) < RARE_RATE * history.outcomes;
  const kept = isRare ? ROUNDS_KEPT_IF_RARE : ROUNDS_KEPT_PER_OUTCOME;
  history.rounds = Math.max(MIN_ROUNDS, history.rounds * kept);
}

function record(history: History, symptoms: number): void {
  const { counts } = history;
  const kept = history.outcomes < MAX_OUTCOMES ? 1 : 0.5;
  history.outcomes = history.outcomes * kept + 1;
  for (let index = 0; index < counts.length; index++) {
    counts[index] = (counts[index] as number) * kept + ((symptoms >> index) & 1);
  }
}

class RestrictedChooser implements Chooser {
  readonly #chooser: Chooser;
  readonly #avoidance: Avoidance;
  #all: Int32Array = new Int32Array();
  #inUse: Int32Array = new Int32Array();
  #avoided: Int32Array = new Int32Array();
  #avoidedCount = 0;
  #version = -1;

  constructor(chooser: Chooser, avoidance: Avoidance) {
    this.#chooser = chooser;
    this.#avoidance = avoidance;
  }

  update({ slots, count }: Candidates): void {
    this.#all = slots.subarray(0, count);
    this.#inUse = new Int32Array(count);
    this.#avoided = new Int32Array(count);
    this.#partition();
  }

  pick(nowMs: number, context: PickContext | undefined): number {
    if (this.#version !== this.#avoidance.version) this.#partition();
    const avoided = this.#avoided;
    // A retry may be the request's last chance, so it is never a trial.
    for (let index = 0; index < this.#avoidedCount && !context?.exclude?.size; index++) {
      const slot = avoided[index] as number;
      if (this.#avoidance.startTrial(slot, nowMs)) return slot;
    }
    return this.#chooser.pick(nowMs, context);
  }

  #partition(): void {
    const all = this.#all;
    let count = 0;
    this.#avoidedCount = 0;
    for (let index = 0; index < all.length; index++) {
      const slot = all[index] as number;
      if (this.#avoidance.reasonFor(slot) === undefined) this.#inUse[count++] = slot;
      else this.#avoided[this.#avoidedCount++] = slot;
    }
    this.#version = this.#avoidance.version;
    this.#chooser.update(
      count === 0 ? { slots: all, count: all.length } : { slots: this.#inUse, count },
    );
  }
}
