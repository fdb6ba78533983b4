import { systemClock, timeOrderedId } from "@quorate/runtime";
import {
  describeValue,
  is,
  isProgrammingError,
  type OptionRules,
  type Rule,
} from "@quorate/runtime/options";
import { mergeSets, type StoredSet, updateSet } from "./core/stored-set.ts";
import type { LeaderlessClient, Written } from "./leaderless-client.ts";
import { LeaderlessError, UnavailableError, validate } from "./leaderless-error.ts";

/** The elements of a set by their unique IDs, in the order in which they were added. */
export type Elements<T> = ReadonlyMap<string, T>;

/** The elements to add to a set and to remove from it. */
export interface SetChange<T> {
  readonly add?: readonly T[];
  /** IDs of the elements to remove. */
  readonly remove?: readonly string[];
}

/** The result of `LeaderlessSets.update`. */
export interface UpdatedSet<T> {
  /** If `copies` is above 0, the change is on that many disks and will reach all nodes. */
  readonly written: Written;
  /** The elements with the change applied, whatever the outcome of the write. */
  readonly elements: Elements<T>;
}

/** Attempts of an update that no node confirms. The client sends each to a different node. */
const MAX_ATTEMPTS = 3;

const CLIENT = is.object("a LeaderlessClient", ["get", "put"]);
const IDS = is.arrayOf({ ...is.string, expected: "the ID of an element" });
const ITERABLE: Rule = {
  expected: "an array",
  accepts: (value) => typeof value === "object" && value !== null && Symbol.iterator in value,
};
const CHANGE_RULES: OptionRules<SetChange<unknown>> = {
  add: is.arrayOf(is.anything),
  remove: ITERABLE,
};

/**
 * Stores a set of JSON elements under each key. Clients may update a set concurrently, also during
 * a partition: no addition is lost, and a removal affects only the elements that its client read.
 *
 * Source: M. Shapiro et al., "A comprehensive study of convergent and commutative replicated data
 * types", INRIA RR-7506, 2011, section 3.3.5 (observed-remove set).
 */
export class LeaderlessSets<T> {
  readonly #client: Pick<LeaderlessClient, "get" | "put">;

  /** @param client A client without `resolve`. Do not write other values to the keys of sets. */
  constructor(client: Pick<LeaderlessClient, "get" | "put">) {
    validate.argument("client", client, CLIENT);
    this.#client = client;
  }

  /**
   * Reads a set. Falls back to one node if fewer than the client's `copies` respond.
   *
   * @throws {UnavailableError} No node responded.
   * @throws {LeaderlessError} `invalid-data` if the key holds a value that is not a set.
   */
  async get(key: string): Promise<Elements<T>> {
    return new Map((await this.#read(key)).set.elements);
  }

  /**
   * Reads a set, calls `change` with its elements, and writes the result.
   *
   * @param change Called again if no node confirmed the previous attempt. Nothing is written if it
   * adds and removes nothing.
   * @throws Same as `get`. After an `UnavailableError`, nothing was written.
   */
  async update(
    key: string,
    change: (elements: Elements<T>) => SetChange<T>,
  ): Promise<UpdatedSet<T>> {
    validate.argument("change", change, is.function);
    const ids: string[] = [];
    let result = await this.#attempt(key, change, ids);
    for (let attempt = 1; attempt < MAX_ATTEMPTS && isUnconfirmed(result.written); attempt++) {
      // The earlier attempt may have been applied, so a failed retry leaves the outcome unknown.
      try {
        const retried = await this.#attempt(key, change, ids);
        if (retried.written.kind === "rejected") break;
        result = retried;
      } catch (error) {
        if (error instanceof UnavailableError) break;
        throw error;
      }
    }
    return result;
  }

  /** @param ids IDs of the added elements. All attempts share them, so nothing is added twice. */
  async #attempt(
    key: string,
    change: (elements: Elements<T>) => SetChange<T>,
    ids: string[],
  ): Promise<UpdatedSet<T>> {
    const { set, context } = await this.#read(key);
    const ownIds = new Set(ids);
    const before = new Map(set.elements.filter(([id]) => !ownIds.has(id)));
    const requested = change(before);
    validate.argument("the result of change", requested, is.options(CHANGE_RULES));
    const { add = [], remove = [] } = requested;
    // Removing an ID that was looked up and not found has no effect.
    const removed = [...remove, ...ids.slice(add.length)].filter((id) => id !== undefined);
    validate.argument("remove", removed, IDS);
    if (add.length + removed.length === 0) {
      return { written: { kind: "written", copies: 0 }, elements: before };
    }
    const added = add.map((element, at) => [(ids[at] ??= timeOrderedId()), element] as const);
    const next = updateSet(set, added, removed, systemClock.wallTime());
    const written = await this.#client.put(key, JSON.stringify(next), { context });
    return { written, elements: new Map(next.elements) };
  }

  async #read(key: string): Promise<{ readonly set: StoredSet<T>; readonly context: string }> {
    const { values, context } = await this.#client.get(key).catch((error: unknown) => {
      if (error instanceof LeaderlessError || isProgrammingError(error)) throw error;
      return this.#client.get(key, { copies: 1 });
    });
    return { set: mergeSets(values.map((value) => parseSet<T>(key, value))), context };
  }
}

function isUnconfirmed(written: Written): boolean {
  return written.kind === "unknown" && written.copies === 0;
}

function parseSet<T>(key: string, value: Uint8Array): StoredSet<T> {
  try {
    const set = JSON.parse(Buffer.from(value).toString()) as StoredSet<T>;
    const isValid =
      set.elements.every((entry) => Array.isArray(entry) && typeof entry[0] === "string") &&
      Array.isArray(set.removed) &&
      (set.removedAt ?? []).every(Number.isFinite);
    if (isValid) return set;
  } catch {
    // Reported below.
  }
  const message = `the key ${describeValue(key)} holds a value that is not a set`;
  throw new LeaderlessError("invalid-data", message);
}
