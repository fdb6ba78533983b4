import { type Clock, integerBetween, type Random } from "@quorate/runtime";

/** Fault rates and latency of a link in one run. */
export interface LinkWeather {
  readonly lossProbability: number;
  /** Probability that a call times out but still executes, up to `maxLateMs` later. */
  readonly lateProbability: number;
  readonly maxLateMs: number;
  readonly maxLatencyMs: number;
}

const GOOD: LinkWeather = { lossProbability: 0, lateProbability: 0, maxLateMs: 0, maxLatencyMs: 5 };

/**
 * A faulty connection from a process to a database. Calls sent before the process dies still
 * execute, but their responses never arrive.
 */
export class SimulatedLink {
  weather: LinkWeather;
  isDead = false;
  /** The process is paused until this time, then continues without noticing the pause. */
  pausedUntilMs = 0;
  readonly #random: Random;
  readonly #clock: Clock;
  readonly #isUp: () => boolean;
  readonly #count: (what: string) => void;

  constructor(
    parts: { readonly random: Random; readonly clock: Clock; readonly weather: LinkWeather },
    isUp: () => boolean,
    count: (what: string) => void,
  ) {
    this.#random = parts.random;
    this.#clock = parts.clock;
    this.weather = parts.weather;
    this.#isUp = isUp;
    this.#count = count;
  }

  heal(): void {
    this.weather = GOOD;
  }

  /** @param broken Called on the server side when it notices that the connection is lost. */
  async call<T>(work: () => T, broken: () => void = () => {}): Promise<T> {
    const { lossProbability, lateProbability, maxLateMs } = this.weather;
    await this.pass();
    if (this.#random.next() < lossProbability) {
      this.#count("lost call");
      broken();
      throw new Error("the connection is gone");
    }
    if (this.#random.next() < lateProbability) {
      this.#count("late call");
      this.#later(integerBetween(this.#random, 1, maxLateMs), work, broken);
      throw new Error("no answer in time");
    }
    if (!this.#isUp()) throw new Error("connection refused");
    const result = work();
    await this.pass();
    if (this.#random.next() >= lossProbability) return result;
    this.#count("lost answer");
    broken();
    throw new Error("the connection is gone");
  }

  #later(ms: number, work: () => unknown, broken: () => void): void {
    this.#clock.setTimer(ms, () => {
      try {
        if (this.#isUp()) work();
      } catch {
        // The caller has timed out, so the error has no recipient.
      }
      broken();
    });
  }

  /** Waits for one random latency and for any pause. Never resolves once the process is dead. */
  async pass(): Promise<void> {
    const ms = integerBetween(this.#random, 0, this.weather.maxLatencyMs);
    await new Promise<void>((resolve) => void this.#clock.setTimer(ms, resolve));
    const leftMs = this.pausedUntilMs - this.#clock.now();
    if (leftMs > 0)
      await new Promise<void>((resolve) => void this.#clock.setTimer(leftMs, resolve));
    if (this.isDead) await new Promise(() => {});
  }
}
