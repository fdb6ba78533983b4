import { isDeepStrictEqual } from "node:util";
import { ReplicationError } from "@quorate/replication";
import { pick, type Random } from "@quorate/runtime";

/** New calls are repeated often, so that copies of them are in flight together. */
const RECENT = 3;

/** Chooses the IDs of calls that have an idempotency key, and checks their results. */
export class KeyedCalls {
  readonly #cover: (what: string) => void;
  readonly #ids: number[] = [];
  readonly #results = new Map<number, unknown>();

  constructor(cover: (what: string) => void) {
    this.#cover = cover;
  }

  /** The acknowledged calls so far, with their results. */
  get acknowledged(): [id: number, result: unknown][] {
    return [...this.#results];
  }

  has(id: number): boolean {
    return this.#ids.includes(id);
  }

  /**
   * Makes a new call, repeats one, or reuses a key with other arguments.
   *
   * @param send Calls an action that takes `id`, with the key of the call `keyId`.
   */
  async call(
    random: Random,
    newId: number,
    send: (keyId: number, id: number) => Promise<unknown>,
  ): Promise<void> {
    const choice = random.next();
    const isNew = choice < 0.3 || this.#ids.length === 0;
    if (isNew) this.#ids.push(newId);
    const id = isNew ? newId : pick(random, choice < 0.7 ? this.#ids.slice(-RECENT) : this.#ids);
    if (choice > 0.9 && this.#results.has(id)) return this.#reuse(id, send(id, newId));
    const result = await send(id, id);
    if (this.#results.has(id)) this.#cover("repeated keys");
    if (!isDeepStrictEqual(this.#results.getOrInsert(id, result), result))
      throw new Error(`a repeat of call ${id} has another result`);
  }

  async #reuse(id: number, call: Promise<unknown>): Promise<void> {
    try {
      await call;
    } catch (error) {
      if (!(error instanceof ReplicationError) || error.code !== "key-reused") throw error;
      return this.#cover("reused keys");
    }
    throw new Error(`the key of call ${id} was accepted with other arguments`);
  }
}
