import type { StoreReads } from "../engine/store-engine.ts";
import type { KvStateMachine } from "../kv-state-machine.ts";
import type { History, Delivery, WatchGroup } from "./watch-group.ts";

/** Changes read per step. A step takes a few milliseconds, and then other work gets a turn. */
const STEP_CHANGES = 4_096;
/** A step on disk also ends after this many bytes of values. */
const STEP_BYTES = 8_388_608;

/** Maximum cached steps. Caching helps because watches often lag together. */
const MAX_CACHED_STEPS = 64;

/** Reads the events that watches missed from the store's history, in bounded steps. */
export class HistoryReader implements History {
  readonly #machine: KvStateMachine;
  /** Cached steps by start revision, oldest first. History is immutable, so they stay valid. */
  readonly #steps = new Map<number, Map<WatchGroup, Delivery>>();
  #work = 0;

  constructor(machine: KvStateMachine) {
    this.#machine = machine;
  }

  get revision(): number {
    return this.#machine.revision;
  }

  get reads(): StoreReads {
    return this.#machine.reads;
  }

  get compactRevision(): number {
    return this.#machine.compactRevision;
  }

  /** The amount of history that has been read so far, in full steps. */
  get work(): number {
    return this.#work;
  }

  /** Clears the cache. Called when the state is replaced. */
  clear(): void {
    this.#steps.clear();
  }

  /** Returns a group's next events, starting at revision `from`, which must not be compacted. */
  step(group: WatchGroup, from: number): Delivery {
    const cached = this.#steps.get(from)?.get(group);
    if (cached) return cached;
    const changes = this.reads.changes(from, STEP_CHANGES, STEP_BYTES);
    const bytes = changes.reduce((sum, { value }) => sum + value.length, 0);
    this.#work += Math.max(changes.length / STEP_CHANGES, bytes / STEP_BYTES);
    const wanted = changes.filter((entry) => group.wants(entry));
    const next = (changes.at(-1)?.modRevision ?? this.revision) + 1;
    const delivery = { batch: group.eventsOf(wanted, this), next };
    this.#cache(group, from, delivery);
    return delivery;
  }

  #cache(group: WatchGroup, from: number, delivery: Delivery): void {
    const steps = this.#steps.getOrInsertComputed(from, () => new Map());
    if (steps.size >= MAX_CACHED_STEPS) steps.clear();
    steps.set(group, delivery);
    if (this.#steps.size > MAX_CACHED_STEPS) this.#steps.delete(this.#steps.keys().next().value!);
  }
}
