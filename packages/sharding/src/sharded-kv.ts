import {
  type BytesLike,
  type Compare,
  type DeleteResult,
  type KeyRange,
  type Operation,
  type OperationResult,
  put,
  type PutResult,
  range,
  remove,
  type TransactionResult,
  type WriteOutcome,
} from "@quorate/kv";
import { ENVIRONMENT_RULES } from "@quorate/kv/internal";
import { type Clock, systemClock } from "@quorate/runtime";
import { is, type OptionRules } from "@quorate/runtime/options/internal";
import { contains, describeKey, type Extent, type Key, successor } from "./core/ownership.ts";
import { Directory, type ServedRange } from "./directory.ts";
import { entriesOf, groupOf, GROUPS, type Groups, PAGE, validateGroups } from "./groups.ts";
import { BYTES_LIKE, keyOf, userKeys } from "./keys.ts";
import { ShardingError, validate } from "./sharding-error.ts";
import { describeSharding, type ShardingMetrics } from "./sharding-metrics.ts";
import { confine, extentOf } from "./user-operations.ts";
import { appliesToWholeBatch, type SentWrite, WriteBatcher } from "./write-batcher.ts";

/** Options for `createShardedKv`. */
export interface ShardedKvOptions {
  /** A client for each store, by group name. All processes must use the same names. */
  readonly groups: Groups;
  /**
   * Timeout for one call, or for one page of a scan, in ms.
   *
   * @default 10_000
   */
  readonly timeoutMs?: number;
}

/** A key and its value. */
export interface Entry {
  readonly key: Uint8Array;
  readonly value: Uint8Array;
}

/**
 * Same as a store's transaction, except that a compare can test only a value, or whether a key
 * exists: `version(key, "=", 0)`.
 */
export interface ShardedTransaction {
  readonly compares: readonly Compare[];
  readonly success: readonly Operation[];
  readonly failure: readonly Operation[];
}

type ResultOf<Write extends Operation> = Extract<OperationResult, Pick<Write, "kind">>;

const PAGE_KEYS = 1_000;
const RULES: OptionRules<ShardedKvOptions> = { groups: GROUPS, timeoutMs: is.positiveNumber };
const RANGE = is.object("a range such as withPrefix(prefix)");
const KEY_OR_RANGE = is.either(BYTES_LIKE, RANGE);
const TRANSACTION = is.object("an object with compares, success and failure");
const WHERE_OPTIONS_GO = "pass timeoutMs to createShardedKv";
const UNAVAILABLE = { kind: "rejected", reason: "unavailable" } as const;

/**
 * Creates a client for a key space. It holds no resources and needs no `stop`.
 *
 * @throws {ShardingError} `invalid-option`.
 */
export function createShardedKv(
  options: ShardedKvOptions,
  dependencies: { readonly clock?: Clock } = {},
): ShardedKv {
  return new ShardedKv(options, dependencies);
}

/**
 * Reads and writes one ordered key space that spans several groups. A key must not be empty or
 * start with a zero byte; every method rejects such a key with `invalid-option`. The options of a
 * store's client, such as `lease` and `signal`, are not supported and are rejected too.
 *
 * Concurrent writes may be applied in any order, and may share a revision. Await one write to order
 * it before another.
 */
export class ShardedKv {
  readonly #groups: Groups;
  readonly #directory: Directory;
  readonly #batcher: WriteBatcher;
  readonly #clock: Clock;
  readonly #timeoutMs: number;
  readonly #counts = { reads: 0, writes: 0 };

  constructor(options: ShardedKvOptions, dependencies: { readonly clock?: Clock }) {
    const [{ groups, timeoutMs = 10_000 }, { clock = systemClock }] = validate.withDependencies(
      "createShardedKv",
      options,
      RULES,
      dependencies,
      ENVIRONMENT_RULES,
    );
    validateGroups(groups);
    this.#groups = groups;
    this.#directory = new Directory(groups, clock);
    this.#batcher = new WriteBatcher(groups, (deadlineMs) => this.#timeoutUntil(deadlineMs));
    this.#clock = clock;
    this.#timeoutMs = timeoutMs;
  }

  /**
   * Returns a key's value, or undefined if the key does not exist. The read is linearizable.
   *
   * @throws {ShardingError} `unavailable`.
   * @throws {KvError} Same as `KvClient.read`.
   */
  async get(key: BytesLike, extra?: never): Promise<Uint8Array | undefined> {
    validate.noOptions("a sharded get", extra, WHERE_OPTIONS_GO);
    const { start } = extentOf({ key });
    const read = range(typeof key === "string" ? key : Buffer.from(key)); // The caller may reuse it.
    const { result } = await this.#read(start, () => read);
    return entriesOf(result)[0]?.value;
  }

  /** Sets a key's value. A failure of the stores is reported in the outcome, as by `KvClient`. */
  put(key: BytesLike, value: BytesLike, extra?: never): Promise<WriteOutcome<PutResult>> {
    return this.#write(put(key, value), extra);
  }

  /**
   * Deletes a key, or a range of keys that are all in one group.
   *
   * @throws {ShardingError} `cross-shard`.
   */
  async delete(key: BytesLike | KeyRange, extra?: never): Promise<WriteOutcome<DeleteResult>> {
    validate.argument("key", key, KEY_OR_RANGE);
    return this.#write(remove(key), extra);
  }

  /**
   * Atomically runs the operations of one branch. All keys must be in one group.
   *
   * @throws {ShardingError} `cross-shard`; `invalid-option` for a compare of revisions or leases.
   */
  async transaction(
    transaction: ShardedTransaction,
    extra?: never,
  ): Promise<WriteOutcome<TransactionResult>> {
    validate.argument("transaction", transaction, TRANSACTION);
    return this.#write({ ...transaction, kind: "transaction" }, extra);
  }

  /**
   * Iterates over a range of any size in key order, across all groups. No key is skipped or
   * repeated while ranges split, merge or move. Each group is read at one revision, or at a later
   * one for a range that has changed since then. Different groups have no common revision.
   *
   * @param options.limit Maximum number of keys.
   * @param options.revision With `"latest"`, each page is read at its group's current revision.
   * @throws Same as `get`, including `compacted` if a group compacts the scan's revision.
   */
  async *scan(
    keys: KeyRange,
    options: { readonly limit?: number; readonly revision?: "latest" } = {},
  ): AsyncGenerator<Entry> {
    validate.argument("keys", keys, RANGE);
    const rules = { limit: is.integer({ min: 0, max: Infinity }), revision: is.oneOf("latest") };
    const { limit = Infinity, revision } = validate.options("scan", options, rules);
    const pinned = new Map<string, number>();
    let rest = extentOf(keys);
    for (let remaining = limit; remaining > 0;) {
      if (revision === "latest") pinned.clear();
      const { kvs, next } = await this.#readPage(rest, Math.min(remaining, PAGE_KEYS), pinned);
      yield* kvs;
      remaining -= kvs.length;
      if (next === "" || !contains(rest, next)) return;
      rest = { start: next, end: rest.end };
    }
  }

  /** Returns the metrics of this client's routing. Does not contact the stores. */
  metrics(): ShardingMetrics {
    return describeSharding({ ...this.#counts, ...this.#directory.metrics() });
  }

  /**
   * Reads the first keys of an extent from one range. `next` is empty at the end of all keys.
   *
   * @param pinned The revision of each group's previous page. It is updated.
   */
  async #readPage(
    extent: Extent,
    limit: number,
    pinned: Map<string, number>,
  ): Promise<{ kvs: readonly Entry[]; next: Key }> {
    const endIn = (served: Extent): Key => (reachesEndOf(served, extent) ? extent.end : served.end);
    // Before the revision of its record, a range's keys may have been in another group.
    const revisionOf = ({ group, since }: ServedRange): number =>
      since <= (pinned.get(group) ?? 0) ? pinned.get(group)! : 0;
    const { result, served } = await this.#read(extent.start, (owner) =>
      range(userKeys({ start: extent.start, end: endIn(owner) }), {
        ...PAGE,
        limit,
        revision: revisionOf(owner),
      }),
    );
    if (result) pinned.set(served.group, revisionOf(served) || result.revision);
    const kvs = entriesOf(result);
    const last = result?.kind === "range" && result.more ? kvs.at(-1) : undefined;
    return { kvs, next: last ? successor(keyOf(last.key)) : endIn(served) };
  }

  /** Runs a read in the group that serves `key`, and follows the range if it has changed. */
  async #read(
    key: Key,
    operationFor: (served: ServedRange) => Operation,
  ): Promise<{ result: OperationResult | undefined; served: ServedRange }> {
    this.#counts.reads++;
    const deadlineMs = this.#clock.now() + this.#timeoutMs;
    do {
      const served = await this.#directory.find(key, deadlineMs);
      const read = { compares: [served.guard], success: [operationFor(served)], failure: [] };
      const kv = groupOf(this.#groups, served.group);
      const { succeeded, results } = await kv.read(read, this.#timeoutUntil(deadlineMs));
      if (succeeded) return { result: results[0], served };
      this.#directory.evict(served);
    } while (this.#clock.now() < deadlineMs);
    const message = `no group served the key ${describeKey(key)} within ${this.#timeoutMs} ms`;
    throw new ShardingError("unavailable", message);
  }

  async #write<Write extends Operation>(
    write: Write,
    extra: unknown,
  ): Promise<WriteOutcome<ResultOf<Write>>> {
    validate.noOptions(`a sharded ${write.kind}`, extra, WHERE_OPTIONS_GO);
    const extents: Extent[] = [];
    const operation = confine(write, extents);
    const [first] = extents;
    if (!first)
      throw new ShardingError("invalid-option", "a transaction must name at least one key");
    this.#counts.writes++;
    const deadlineMs = this.#clock.now() + this.#timeoutMs;
    const cached = extents.length === 1 ? this.#directory.cached(first.start) : undefined;
    let ranges: readonly ServedRange[] | undefined =
      cached && reachesEndOf(cached, first) ? [cached] : undefined;
    let mayBatch = true;
    do {
      ranges ??= await this.#rangesInOneGroup(extents, deadlineMs);
      if (!ranges) break;
      const batched = mayBatch
        ? this.#batcher.add(ranges[0]!, first.start, operation, deadlineMs)
        : undefined;
      const sent = batched ?? this.#send(ranges, operation, deadlineMs);
      const outcome = await sent.outcome;
      if (outcome.kind === "committed") {
        const { kind, index, result } = outcome;
        if (result.succeeded) {
          return { kind, index, result: result.results[sent.position] as ResultOf<Write> };
        }
        // A guard failed, so nothing was written, and it is safe to retry.
        for (const stale of ranges) this.#directory.evict(stale);
        ranges = undefined;
      } else if (!batched || appliesToWholeBatch(outcome)) return outcome;
      else mayBatch = false;
    } while (this.#clock.now() < deadlineMs);
    return UNAVAILABLE;
  }

  #send(ranges: readonly ServedRange[], operation: Operation, deadlineMs: number): SentWrite {
    const kv = groupOf(this.#groups, ranges[0]!.group);
    const compares = ranges.map(({ guard }) => guard);
    const transaction = { compares, success: [operation], failure: [] };
    return { outcome: kv.transaction(transaction, this.#timeoutUntil(deadlineMs)), position: 0 };
  }

  /** Rounded, because a store's client combines only calls with equal timeouts in one message. */
  #timeoutUntil(deadlineMs: number): { timeoutMs: number } {
    const remainingMs = Math.max(1, Math.ceil(deadlineMs - this.#clock.now()));
    return { timeoutMs: Math.min(remainingMs, this.#timeoutMs) };
  }

  /** Same as `#rangesOf`. @throws {ShardingError} `cross-shard`. */
  async #rangesInOneGroup(
    extents: readonly Extent[],
    deadlineMs: number,
  ): Promise<readonly ServedRange[] | undefined> {
    for (let isRefreshed = false; ; isRefreshed = true) {
      const ranges = await this.#rangesOf(extents, deadlineMs);
      const names = [...new Set(ranges?.map(({ group }) => group))];
      if (!ranges || names.length === 1) return ranges;
      if (isRefreshed) {
        throw new ShardingError(
          "cross-shard",
          `the keys of one write are in ${names.join(" and ")}; use @quorate/transactions to write to several groups`,
        );
      }
      // The ranges may have moved to one group since they were cached.
      for (const stale of ranges) this.#directory.evict(stale);
    }
  }

  /** Returns the ranges that cover the extents, or undefined if one is not served in time. */
  async #rangesOf(
    extents: readonly Extent[],
    deadlineMs: number,
  ): Promise<readonly ServedRange[] | undefined> {
    // A range found later may start at the same key. Both guards are needed, so both are kept.
    const ranges = new Map<string, ServedRange>();
    try {
      for (const extent of extents) {
        for (let key = extent.start; ;) {
          const served = await this.#directory.find(key, deadlineMs);
          ranges.set(`${served.group} ${served.id}`, served);
          if (reachesEndOf(served, extent)) break;
          key = served.end;
        }
      }
    } catch (error) {
      if (error instanceof ShardingError && error.code === "unavailable") return undefined;
      throw error;
    }
    return [...ranges.values()];
  }
}

function reachesEndOf(served: Extent, extent: Extent): boolean {
  return served.end === "" || (extent.end !== "" && extent.end <= served.end);
}
