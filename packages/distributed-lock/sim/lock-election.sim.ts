import { setImmediate } from "node:timers/promises";
import { pause, pick, type Random, seededRandom } from "@quorate/runtime";
import { VirtualClock } from "@quorate/runtime/testing";
import { type SimulationTarget, type TargetResult, Trace } from "@quorate/simulation";
import {
  createLocks,
  type Election,
  type HeldLock,
  type Locks,
  whileLeading,
} from "../src/index.ts";
import { createMemoryStore } from "../src/memory/index.ts";

const DURATION_MS = 120_000;
const MAX_WORK_MS = 400;
/** A leader finishes one piece of work, and its successor may just have lost a term. */
const MAX_HANDOVER_MS = MAX_WORK_MS + 200;
/** Both are much longer than a handover, so that a wait for either is noticed. */
const OPTIONS = { ttlMs: 10_000, drainTimeoutMs: 5_000 };
/** A loop that repeats a call this often at one instant would starve a real event loop. */
const MAX_CALLS_AT_ONCE = 1_000;
const COVERAGE = [
  "leaders stopped",
  "standbys stopped",
  "campaigns aborted",
  "terms after a loss",
  "loops stopped",
] as const;

interface Candidate {
  readonly name: string;
  readonly locks: Locks;
  readonly abort: AbortController;
  terms: number;
  isDone: boolean;
}

/**
 * Candidates are deployed again and again, while an operator revokes leaderships. Terms must not
 * overlap unless one was revoked, no handover may wait for a limit, and every campaign must resolve
 * at its stop and no sooner. Each stopped process also repeats `run` in endless loops.
 */
class ElectionRun {
  readonly #clock = new VirtualClock();
  readonly #trace = new Trace(() => this.#clock.now());
  readonly #store = createMemoryStore({ clock: this.#clock });
  readonly #coverage = Object.fromEntries(COVERAGE.map((name) => [name, 0]));
  readonly #random: Random;
  readonly #candidates: Candidate[] = [];
  /** The term whose body is running or whose signal has not aborted, unless it was revoked. */
  #term: { readonly candidate: Candidate; readonly held: HeldLock } | undefined;
  #terms = 0;
  #violation: string | undefined;

  constructor(seed: string | number) {
    this.#random = seededRandom(seed).fork("election");
  }

  async run(): Promise<TargetResult> {
    const operator = this.#createLocks().mutex("leader");
    const size = pick(this.#random, [1, 2, 3]);
    for (let name = 0; this.#clock.now() < DURATION_MS && !this.#violation; name++) {
      if (this.#candidates.length < size || this.#chance(0.2)) this.#start(`p${name}`);
      await this.#clock.advance(MAX_HANDOVER_MS + 2_000 * this.#random.next());
      this.#require(this.#candidates.length === 0 || this.#term !== undefined, "no leader");
      if (this.#chance(0.3)) {
        this.#term = undefined;
        await operator.forceRelease();
        // A holder notices this at its next renewal.
        await this.#clock.advance(OPTIONS.ttlMs / 2);
      } else if (this.#candidates.length > 0)
        await this.#stop(pick(this.#random, this.#candidates));
    }
    const failure = this.#violation && { reason: this.#violation, details: "", diagram: "" };
    return {
      operations: this.#terms,
      faults: this.#trace.counts(),
      coverage: this.#coverage,
      events: this.#terms,
      simulatedMs: this.#clock.now(),
      traceHash: this.#trace.hash,
      plan: [],
      ...(failure && { failure }),
    };
  }

  #createLocks(): Locks {
    return createLocks(this.#store, OPTIONS, { clock: this.#clock, random: this.#random });
  }

  #start(name: string): void {
    const locks = this.#createLocks();
    const candidate = { name, locks, abort: new AbortController(), terms: 0, isDone: false };
    const body = (held: HeldLock): Promise<void> => this.#lead(candidate, held);
    this.#candidates.push(candidate);
    whileLeading(locks.election("leader"), body, { signal: candidate.abort.signal }).then(
      () => {
        candidate.isDone = true;
        this.#require(!this.#candidates.includes(candidate), `${name} ended before its stop`);
      },
      (error: unknown) => this.#require(false, `${name} failed: ${String(error)}`),
    );
  }

  async #lead(candidate: Candidate, held: HeldLock): Promise<void> {
    const { name } = candidate;
    const { signal } = held;
    this.#require(!this.#term, `${name} leads beside ${this.#term?.candidate.name}`);
    const term = (this.#term = { candidate, held });
    const end = (): void => {
      if (this.#term !== term) return;
      this.#require(held.isValid, `${name} lost the lock before its work had finished`);
      this.#term = undefined;
    };
    this.#terms++;
    this.#trace.record(name, "leads", "");
    if (candidate.terms++ > 0) this.#cover("terms after a loss");
    // Some bodies only start background work, and end it when the signal aborts.
    if (this.#chance(0.2)) return signal.addEventListener("abort", end);
    while (!signal.aborted) await pause(this.#clock, MAX_WORK_MS * this.#random.next());
    end();
    if (this.#chance(0.5)) signal.throwIfAborted();
  }

  async #stop(candidate: Candidate): Promise<void> {
    const { name, locks, abort } = candidate;
    this.#candidates.splice(this.#candidates.indexOf(candidate), 1);
    this.#trace.record(name, "stops", "");
    this.#cover(this.#term?.candidate === candidate ? "leaders stopped" : "standbys stopped");
    if (this.#chance(0.3)) {
      this.#cover("campaigns aborted");
      abort.abort();
      await this.#clock.advance(MAX_HANDOVER_MS);
      this.#require(candidate.isDone, `${name} still campaigns after its signal has aborted`);
    }
    const process = { isStopped: false, hasExited: false };
    void locks.stop().then(() => (process.isStopped = true));
    if (this.#chance(0.1)) {
      this.#cover("loops stopped");
      for (const other of ["a", "b"]) void this.#repeat(locks.election(other), process);
      // Unlike the virtual clock, this waits for every microtask, as a real timer would.
      await setImmediate();
    }
    await this.#clock.advance(MAX_HANDOVER_MS);
    this.#require(process.isStopped && candidate.isDone, `${name} is slow to stop`);
    process.hasExited = true;
  }

  async #repeat(election: Election, process: { readonly hasExited: boolean }): Promise<void> {
    for (let calls = 0; !process.hasExited && !this.#violation;) {
      const atMs = this.#clock.now();
      await election.run(() => {}).catch(() => {});
      calls = this.#clock.now() === atMs ? calls + 1 : 0;
      this.#require(calls < MAX_CALLS_AT_ONCE, "a loop starves the event loop");
    }
  }

  #chance(probability: number): boolean {
    return this.#random.next() < probability;
  }

  #require(condition: boolean, message: string): void {
    if (!condition) this.#violation ??= message;
  }

  #cover(name: (typeof COVERAGE)[number]): void {
    this.#coverage[name] = (this.#coverage[name] ?? 0) + 1;
  }
}

const target: SimulationTarget = {
  name: "lock-election",
  coverage: COVERAGE,
  run: (seed) => new ElectionRun(seed).run(),
};

export default target;
