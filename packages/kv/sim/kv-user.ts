import { type Clock, pause, pick, type Random } from "@quorate/runtime";
import type { History, KeyValueInput, KeyValueOutput } from "@quorate/simulation/checker";
import type { KeyRing } from "@quorate/test-kit/key-ring";
import { learn, type OperationResult, perform } from "@quorate/test-kit/kv-operations";
import * as kvPackage from "../src/index.ts";

/** Each key under this prefix is written once, so it must have version 1 at the end. */
export const ONCE_PREFIX = "once/";

/** The share of a writer's steps that are concurrent operations, which its client batches. */
const BURST_SHARE = 0.2;
/** The start of each operation of a burst. The later ones usually find a write in flight. */
const BURST_DELAYS_MS = [0, 0, 1, 1];

/** State shared by all users. */
export interface UserWorld {
  readonly keys: KeyRing;
  readonly history: History<KeyValueInput, KeyValueOutput>;
  /** The write-once keys, by the outcome that their user received. */
  readonly inserted: Inserted;
  /** Called when an operation succeeds. `term` is the latest leader's term when it started. */
  readonly answered: (
    input: KeyValueInput,
    output: KeyValueOutput | undefined,
    term: number,
  ) => void;
  readonly unanswered: (input: KeyValueInput) => void;
  readonly retired: () => void;
  /** The latest term that has had a leader. */
  readonly term: () => number;
}

export type Inserted = Readonly<Record<OperationResult["kind"], Set<string>>>;

/** A user on its own machine that runs operations and records them in the history. */
export class KvUser {
  readonly #name: string;
  readonly #kv: kvPackage.KvClient;
  readonly #clock: Clock;
  readonly #random: Random;
  readonly #world: UserWorld;
  readonly #thinkMs: number;
  readonly #readShare: number;
  /** The last value that this user saw for each key, used in compare-and-set. */
  readonly #seen = new Map<string, string | null>();
  #written = 0;
  #incarnation = 0;
  #stopped = false;

  constructor(
    name: string,
    kv: kvPackage.KvClient,
    {
      clock,
      random,
      world,
      thinkMs,
      readShare,
    }: {
      readonly clock: Clock;
      readonly random: Random;
      readonly world: UserWorld;
      readonly thinkMs: number;
      /** The fraction of operations that are reads, from 0 to 1. */
      readonly readShare: number;
    },
  ) {
    this.#name = name;
    this.#kv = kv;
    this.#clock = clock;
    this.#random = random;
    this.#world = world;
    this.#thinkMs = thinkMs;
    this.#readShare = readShare;
  }

  get kv(): kvPackage.KvClient {
    return this.#kv;
  }

  /** Runs operations until `stop` is called, and finishes the one in flight. */
  async run(): Promise<void> {
    while (!this.#stopped) {
      if (this.#readShare < 1 && this.#random.next() < BURST_SHARE) await this.#burst();
      else await this.#perform(this.#generate());
      const thinkMs = 2 * this.#thinkMs * this.#random.next();
      await new Promise<void>((resolve) => this.#clock.setTimer(thinkMs, resolve));
    }
  }

  stop(): void {
    this.#stopped = true;
  }

  async #burst(): Promise<void> {
    const operations = BURST_DELAYS_MS.map(async (delayMs, at) => {
      if (delayMs > 0) await pause(this.#clock, delayMs, []);
      await this.#perform(at % 2 === 0 ? this.#once() : this.#generate(), `/${at}`);
    });
    await Promise.all(operations);
  }

  /** @param lane Distinguishes the concurrent operations of this user in the history. */
  async #perform(input: KeyValueInput, lane = ""): Promise<void> {
    const { history, inserted, keys } = this.#world;
    const handle = history.invoke(`${this.#name}#${this.#incarnation}${lane}`, input);
    const term = this.#world.term();
    const result = await perform(kvPackage, this.#kv, input);
    if (result.kind === "done") {
      history.complete(handle, result.output);
      this.#world.answered(input, result.output, term);
    } else if (result.kind === "failed" || input.op === "get") {
      history.fail(handle); // A failed read has no effect and no output.
    } else {
      // The write may still take effect, concurrently with this user's next operations.
      this.#incarnation++;
      this.#world.unanswered(input);
      if (keys.noteUnknown(input.key)) this.#world.retired();
    }
    if (input.key.startsWith(ONCE_PREFIX)) inserted[result.kind].add(input.key);
    else learn(this.#seen, input, result);
  }

  #generate(): KeyValueInput {
    const { names } = this.#world.keys;
    const key = pick(this.#random, names);
    if (this.#random.next() < this.#readShare) return { op: "get", key };
    const roll = this.#random.next();
    if (roll < 0.2) return this.#once();
    const update = `${this.#name}.${this.#written++}`;
    if (roll < 0.5) return { op: "put", key, value: update };
    if (roll < 0.65) return { op: "delete", key };
    const expected = this.#seen.get(key) ?? null;
    return { op: "compareAndSet", key, value: { expected, update } };
  }

  #once(): KeyValueInput {
    const unique = `${this.#name}.${this.#written++}`;
    return { op: "put", key: ONCE_PREFIX + unique, value: unique };
  }
}
