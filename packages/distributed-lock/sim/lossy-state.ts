import { StoreState } from "../src/core/store-state.ts";

const WRITES = new Set<string | symbol>([
  "expire",
  "failOver",
  "openSession",
  "keepAlive",
  "closeSession",
  "join",
  "joinIfFree",
  "leave",
]);

interface Write {
  readonly atMs: number;
  readonly isOpen: boolean;
  readonly apply: (state: StoreState) => unknown;
}

/**
 * A store's state that can lose its latest writes. As on PostgreSQL, lost tokens and `ref`s are
 * then issued again, but session IDs are not.
 */
export class LossyState {
  readonly #nowMs: () => number;
  #log: Write[] = [];

  constructor(nowMs: () => number) {
    this.#nowMs = nowMs;
  }

  /** Returns the state without the writes of the last `lagMs`. The state logs further writes. */
  rollBack(lagMs: number): StoreState {
    const untilMs = this.#nowMs() - lagMs;
    const skipId = (state: StoreState): void => state.closeSession(state.openSession(0, 0).id);
    this.#log = this.#log.flatMap((write) => {
      if (write.atMs <= untilMs) return [write];
      return write.isOpen ? [{ ...write, apply: skipId }] : [];
    });
    const state = new StoreState();
    for (const { apply } of this.#log) apply(state);
    state.takeChanges();
    return new Proxy(state, {
      get: (_, name) => {
        const member: unknown = Reflect.get(state, name);
        if (typeof member !== "function") return member;
        return (...values: unknown[]): unknown => {
          const apply = (target: StoreState): unknown => Reflect.apply(member, target, values);
          const isOpen = name === "openSession";
          if (WRITES.has(name)) this.#log.push({ atMs: this.#nowMs(), isOpen, apply });
          return apply(state);
        };
      },
    });
  }
}
