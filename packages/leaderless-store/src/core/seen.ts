import { type Context, covers, type Dot } from "./versions.ts";

/** The stored and transmitted form of `Seen`. */
export interface SeenState {
  readonly upTo: Context;
  /** For each actor, the counters that were seen after a gap. */
  readonly beyond: Readonly<Record<string, readonly number[]>>;
}

/** The set of writes that a replica has seen, across all keys. */
export class Seen {
  readonly #upTo: Record<string, number> = {};
  readonly #beyond = new Map<string, Set<number>>();
  #snapshot: Context | undefined;

  constructor(state?: SeenState) {
    if (state) this.addAll(state);
  }

  /** The writes seen without a gap. Returns the same immutable object until that changes. */
  get upTo(): Context {
    return (this.#snapshot ??= { ...this.#upTo });
  }

  get state(): SeenState {
    const beyond = [...this.#beyond].map(([actor, counters]) => [actor, [...counters]] as const);
    return { upTo: this.upTo, beyond: Object.fromEntries(beyond) };
  }

  has(dot: Dot): boolean {
    return covers(this.#upTo, dot) || this.#beyond.get(dot[0])?.has(dot[1]) === true;
  }

  add([actor, counter]: Dot): void {
    if (counter <= (this.#upTo[actor] ?? 0)) return;
    this.#beyond.getOrInsertComputed(actor, () => new Set()).add(counter);
    this.#advance(actor, this.#upTo[actor] ?? 0);
  }

  addAll({ upTo, beyond }: SeenState): void {
    for (const [actor, counter] of Object.entries(upTo)) {
      if (covers(this.#upTo, [actor, counter])) continue;
      const counters = this.#beyond.get(actor);
      for (const each of counters ?? []) if (each <= counter) counters?.delete(each);
      this.#advance(actor, counter);
    }
    for (const [actor, counters] of Object.entries(beyond)) {
      for (const counter of counters) this.add([actor, counter]);
    }
  }

  /** Moves an actor's counter to `upTo`, and past the counters that directly follow it. */
  #advance(actor: string, upTo: number): void {
    const beyond = this.#beyond.get(actor);
    while (beyond?.delete(upTo + 1)) upTo++;
    if (beyond?.size === 0) this.#beyond.delete(actor);
    if (upTo === (this.#upTo[actor] ?? 0)) return;
    this.#upTo[actor] = upTo;
    this.#snapshot = undefined;
  }
}

export function isEmpty({ upTo, beyond }: SeenState): boolean {
  return Object.keys(upTo).length === 0 && Object.keys(beyond).length === 0;
}
