import { markMaybeApplied } from "@quorate/runtime/errors/internal";
import { describeValue, is, isProgrammingError } from "@quorate/runtime/options/internal";
import { outsideTraces } from "@quorate/runtime/tracing/internal";
import { mergeSets, type StoredSet } from "./core/stored-set.ts";
import type { LeaderlessClient, WriteOutcome } from "./leaderless-client.ts";
import { LeaderlessError, UnavailableError, validate } from "./leaderless-error.ts";
import { applyEdits, type Edit, editOf, type Elements, type SetChange } from "./set-edits.ts";

export type { Elements, SetChange };

/** The result of `LeaderlessSets.update`. */
export interface UpdatedSet<T> {
  /** If `copies` is above 0, the change is on that many disks and will reach all nodes. */
  readonly written: WriteOutcome;
  /** The elements with the change applied, whatever the outcome of the write. */
  readonly elements: Elements<T>;
}

/** A call of `update`. */
interface Update<T> {
  readonly change: (elements: Elements<T>) => SetChange<T>;
  /** IDs of the added elements. */
  readonly ids: string[];
  readonly resolve: (result: UpdatedSet<T>) => void;
  readonly reject: (error: unknown) => void;
}

/** One write of a set, and the result for each update in it. */
interface Attempt<T> {
  readonly written: WriteOutcome;
  readonly results: ReadonlyMap<Update<T>, UpdatedSet<T>>;
}

/** Maximum number of updates that share one write. Each takes time in proportion to the set. */
const MAX_BATCH_UPDATES = 100;
/** Maximum number of a client's updates that wait for one key. */
const MAX_QUEUED_UPDATES = 10_000;
/** Attempts of an update that no node confirms. The client sends each to a different node. */
const MAX_ATTEMPTS = 3;

const CLIENT = is.object("a LeaderlessClient", ["get", "put"]);

/** The waiting updates of each client by key. A key is present while a batch is in flight. */
const QUEUES = new WeakMap<object, Map<string, unknown>>();

/**
 * Stores a set of JSON elements under each key. Clients may update a set concurrently, also during
 * a partition: no addition is lost, and a removal affects only the elements that its client read.
 *
 * Source: M. Shapiro et al., "A comprehensive study of convergent and commutative replicated data
 * types", INRIA RR-7506, 2011, section 3.3.5 (observed-remove set).
 */
export class LeaderlessSets<T> {
  readonly #client: Pick<LeaderlessClient, "get" | "put">;
  readonly #queues: Map<string, Update<T>[]>;

  /** @param client A client without `resolve`. Do not write other values to the keys of sets. */
  constructor(client: Pick<LeaderlessClient, "get" | "put">) {
    validate.argument("client", client, CLIENT);
    this.#client = client;
    if (!QUEUES.has(client)) QUEUES.set(client, new Map());
    this.#queues = QUEUES.get(client) as Map<string, Update<T>[]>;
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
   * Reads a set, calls `change` with its elements, and writes the result. A client's concurrent
   * updates of one key are applied in order, and share reads and writes.
   *
   * An attempt that no node confirms is retried at other nodes, up to three attempts in all, and
   * still adds each element once.
   *
   * @param change Called again if no node confirmed the previous attempt, or if a shared write was
   * too large. Nothing is written if it adds and removes nothing.
   * @throws Same as `get`, and `UnavailableError` if 10,000 updates are waiting for the key. After
   * an `UnavailableError`, nothing was written.
   */
  async update(
    key: string,
    change: (elements: Elements<T>) => SetChange<T>,
  ): Promise<UpdatedSet<T>> {
    validate.argument("change", change, is.function);
    return new Promise((resolve, reject) => {
      const update: Update<T> = { change, ids: [], resolve, reject };
      const queue = this.#queues.get(key);
      if (!queue) void this.#drain(key, [update]);
      else if (queue.length < MAX_QUEUED_UPDATES) queue.push(update);
      else {
        const message = `${MAX_QUEUED_UPDATES} updates of the set ${describeValue(key)} are already waiting; await some of them first`;
        reject(new UnavailableError(message));
      }
    });
  }

  /** Writes one batch at a time. Concurrent writes would each add the whole set as a sibling. */
  async #drain(key: string, queue: Update<T>[]): Promise<void> {
    this.#queues.set(key, queue);
    const settleNext = (): Promise<void> => this.#settle(key, queue.splice(0, MAX_BATCH_UPDATES));
    await settleNext();
    // Only the first batch belongs to the caller that started this loop.
    while (queue.length > 0) await outsideTraces(settleNext);
    this.#queues.delete(key);
  }

  /** Writes a batch, and resolves or rejects each of its updates. */
  async #settle(key: string, batch: readonly Update<T>[]): Promise<void> {
    try {
      const { written, results } = await this.#write(key, batch);
      // A single large update must not fail the others.
      const isTooLarge = written.kind === "rejected" && written.reason !== "unavailable";
      for (const [update, result] of results) {
        if (isTooLarge && results.size > 1) await this.#settle(key, [update]);
        else update.resolve(result);
      }
    } catch (error) {
      for (const { reject } of batch) reject(error);
    }
  }

  async #write(key: string, batch: readonly Update<T>[]): Promise<Attempt<T>> {
    let last = await this.#attempt(key, batch);
    for (let attempt = 1; attempt < MAX_ATTEMPTS && isUnconfirmed(last.written); attempt++) {
      // The earlier attempt may have been applied, so a failed retry leaves the outcome unknown.
      try {
        const retried = await this.#attempt(key, [...last.results.keys()]);
        if (retried.written.kind === "rejected") break;
        last = retried;
      } catch (error) {
        if (error instanceof UnavailableError) break;
        throw markMaybeApplied(error);
      }
    }
    return last;
  }

  /** Rejects the updates whose `change` fails, and writes the others. */
  async #attempt(key: string, batch: readonly Update<T>[]): Promise<Attempt<T>> {
    const { set, context } = await this.#read(key);
    const elements = new Map(set.elements);
    // An earlier attempt may have added these.
    for (const id of batch.flatMap(({ ids }) => ids)) elements.delete(id);
    const updates: Update<T>[] = [];
    const edits: Edit<T>[] = [];
    for (const update of batch) {
      try {
        const { change, ids } = update;
        const edit = editOf(change(new Map(elements)), elements, ids);
        for (const [id, element] of edit.added) elements.set(id, element);
        for (const id of edit.removed) elements.delete(id);
        updates.push(update);
        edits.push(edit);
      } catch (error) {
        update.reject(error);
      }
    }
    const next = applyEdits(set, edits);
    const written: WriteOutcome = edits.some(
      ({ added, removed }) => added.length + removed.length > 0,
    )
      ? await this.#client.put(key, JSON.stringify(next), { context })
      : { kind: "written", copies: 0 };
    const resultAt = (at: number): UpdatedSet<T> => {
      if (at === edits.length - 1) return { written, elements: new Map(next.elements) };
      // Computed on demand, or a burst would hold one copy of the set per update.
      let after: Elements<T> | undefined;
      return {
        written,
        get elements() {
          return (after ??= new Map(applyEdits(set, edits.slice(0, at + 1)).elements));
        },
      };
    };
    return { written, results: new Map(updates.map((update, at) => [update, resultAt(at)])) };
  }

  async #read(key: string): Promise<{ readonly set: StoredSet<T>; readonly context: string }> {
    const { values, context } = await this.#client.get(key).catch((error: unknown) => {
      if (error instanceof LeaderlessError || isProgrammingError(error)) throw error;
      return this.#client.get(key, { copies: 1 });
    });
    return { set: mergeSets(values.map((value) => parseSet<T>(key, value))), context };
  }
}

function isUnconfirmed(written: WriteOutcome): boolean {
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
