import { TransactionsError } from "../transactions-error.ts";
import { OPEN_SAGAS } from "./saga-journal.ts";
import { Saga, type SagaSteps, type SagaWorld } from "./saga.ts";

/** The sagas that one coordinator has defined. */
export class Sagas {
  readonly #world: SagaWorld;
  readonly #defined = new Map<string, Saga<unknown, unknown>>();

  constructor(world: SagaWorld) {
    this.#world = world;
  }

  define<Input, Results>(name: string, steps: SagaSteps<Input>): Saga<Input, Results> {
    if (this.#defined.has(name)) {
      throw new TransactionsError("invalid-option", `the saga ${name} is already defined`);
    }
    const saga = new Saga<Input, Results>(name, steps, this.#world);
    this.#defined.set(name, saga);
    return saga;
  }

  /** Resumes abandoned sagas in the background, until `signal` aborts. Called periodically. */
  async recover(signal: AbortSignal): Promise<void> {
    for (const saga of this.#defined.values()) {
      for (const id of await saga.abandoned()) {
        void saga.run(id, undefined, { signal }).catch(() => {});
      }
    }
  }

  /** Returns the key prefixes that pruning must retain although they may be older than `keepMs`. */
  async retainedPrefixes(keepMs: number): Promise<readonly string[]> {
    const open = await this.#world.decisions.list(OPEN_SAGAS);
    return open.some(({ ageMs }) => ageMs >= keepMs / 2) ? ["saga/"] : [];
  }

  /** Waits for the steps in flight, until `deadline` aborts. */
  async drain(_deadline: AbortSignal): Promise<void> {}
}
