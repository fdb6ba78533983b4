import type { Clock } from "@quorate/runtime";
import type { NodeId } from "@quorate/transport";
import { nodeOf } from "./protocol.ts";

interface Entry {
  lastContactMs: number;
  readonly hasJoined: boolean;
}

/** The workers that a master considers alive, and the time of its last contact with each. */
export class WorkerRoster {
  readonly #clock: Clock;
  readonly #entries = new Map<string, Entry>();
  /** Only meaningful while the roster is empty. */
  #lastLeftAtMs: number;

  constructor(clock: Clock) {
    this.#clock = clock;
    this.#lastLeftAtMs = clock.now();
  }

  /** Adds a worker of an earlier master, which has the usual timeout to make contact. */
  expect(worker: string): void {
    this.#entries.set(worker, { lastContactMs: this.#clock.now(), hasJoined: false });
  }

  join(worker: string): void {
    this.#entries.set(worker, { lastContactMs: this.#clock.now(), hasJoined: true });
  }

  recordContact(worker: string): void {
    this.#entries.get(worker)!.lastContactMs = this.#clock.now();
  }

  remove(worker: string): void {
    this.#entries.delete(worker);
    this.#lastLeftAtMs = this.#clock.now();
  }

  has(worker: string): boolean {
    return this.#entries.has(worker);
  }

  /** Whether the worker has joined this master, as opposed to an earlier one. */
  hasJoined(worker: string): boolean {
    return this.#entries.get(worker)?.hasJoined ?? false;
  }

  incarnationsOf(node: NodeId): readonly string[] {
    return [...this.#entries.keys()].filter((worker) => nodeOf(worker) === node);
  }

  silentFor(ms: number): readonly string[] {
    const nowMs = this.#clock.now();
    return [...this.#entries].flatMap(([worker, { lastContactMs }]) =>
      nowMs - lastContactMs >= ms ? [worker] : [],
    );
  }

  /** Returns the time since the last worker left or the roster was created, or 0 if it has any. */
  emptyForMs(): number {
    return this.#entries.size > 0 ? 0 : this.#clock.now() - this.#lastLeftAtMs;
  }
}
