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
import { type Clock, systemClock } from "@quorate/runtime";
import { Directory } from "./directory.ts";
import { type Groups, groupOf, type OwnedRange } from "./groups.ts";
import { after, isWithin, type Key, keyOf, keysBetween } from "./ownership.ts";
import { holdsForAll, type SentWrite, SharedWrites } from "./shared-writes.ts";
import { ShardingError } from "./sharding-error.ts";

export interface ShardedKvOptions {
  /** A client of each group's store, by the group's name; the same groups in all processes. */
  readonly groups: Groups;
  /**
   * Milliseconds that a call may take.
   *
   * @default 10_000
   */
  readonly timeoutMs?: number;
}

/** A key and what it holds. */
export interface Entry {
  readonly key: Uint8Array;
  readonly value: Uint8Array;
}

/** As of a store; its compares are of values, and of versions with 0: whether a key is there. */
export interface ShardedTransaction {
  readonly compares: readonly Compare[];
  readonly success: readonly Operation[];
  readonly failure: readonly Operation[];
}

/** A first key and the one behind the last; empty: there is none. */
interface Span {
  readonly first: Key;
  readonly end: Key;
}

type ResultOf<Done extends Operation> = Extract<OperationResult, Pick<Done, "kind">>;

const PAGE_KEYS = 1_000;

/** @throws {ShardingError} `invalid-option`. */
export function createShardedKv(
  options: ShardedKvOptions,
  dependencies: { readonly clock?: Clock } = {},
): ShardedKv {
  return new ShardedKv(options, dependencies);
}

/** One ordered key space over several groups. */
export class ShardedKv {
  readonly #directory: Directory;
  readonly #shared: SharedWrites;
  readonly #clock: Clock;
  readonly #timeoutMs: number;

  constructor(
    { groups, timeoutMs = 10_000 }: ShardedKvOptions,
    { clock = systemClock }: { readonly clock?: Clock },
  ) {
    if (Object.keys(groups).length === 0) {
      throw new ShardingError("invalid-option", "there must be a group");
    }
    this.#directory = new Directory(groups, clock);
    this.#shared = new SharedWrites(groups, timeoutMs);
    this.#clock = clock;
    this.#timeoutMs = timeoutMs;
  }

  /**
   * What a key holds; undefined when it is not there. Linearizable.
   *
   * @throws {ShardingError} `unavailable`; {KvError} as its store.
   */
  async get(key: BytesLike): Promise<Uint8Array | undefined> {
    const { results } = await this.#read(spanOf(key), [range(key)]);
    return results[0]?.kind === "range" ? results[0].kvs[0]?.value : undefined;
  }

  put(key: BytesLike, value: BytesLike): Promise<WriteOutcome<PutResult>> {
    return this.#write(put(key, value));
  }

  delete(key: BytesLike): Promise<WriteOutcome<DeleteResult>> {
    return this.#write(remove(key));
  }

  /**
   * Does the operations of one branch at once, or none of them. All keys must be in one group.
   *
   * @throws {ShardingError} `cross-shard`; `invalid-option` for a compare of revisions, which a move changes.
   */
  transaction(transaction: ShardedTransaction): Promise<WriteOutcome<TransactionResult>> {
    return this.#write({ kind: "transaction", ...transaction });
  }

  /**
   * All keys of a range in their order, however many, whoever serves them: none is skipped or repeated while ranges
   * split, merge and move. Each page is as it is when it is read.
   *
   * @param options.limit the most keys
   * @throws as `get`.
   */
  async *scan(
    keys: KeyRange,
    { limit = Infinity }: { readonly limit?: number } = {},
  ): AsyncGenerator<Entry> {
    let { first, end } = spanOf(keys.key, keys.rangeEnd);
    for (let left = limit; left > 0;) {
      const page = await this.#page(first, end, Math.min(left, PAGE_KEYS));
      yield* page.kvs;
      left -= page.kvs.length;
      if (page.next === undefined || !isWithin(page.next, first, end)) return;
      first = page.next;
    }
  }

  async #page(
    first: Key,
    end: Key,
    most: number,
  ): Promise<{ kvs: readonly Entry[]; next: Key | undefined }> {
    const atMs = this.#clock.now() + this.#timeoutMs;
    for (let limit = most; ;) {
      const owned = await this.#directory.find(first, atMs);
      const upTo = owned.end === "" || (end !== "" && end < owned.end) ? end : owned.end;
      const pages = [range(keysBetween(first, upTo), { limit })];
      const read = await this.#readOf(owned, pages).catch((error: { readonly code?: string }) => {
        if (error.code !== "result-too-large" || limit === 1) throw error;
        limit = Math.ceil(limit / 4);
      });
      if (!read?.succeeded || read.results[0]?.kind !== "range") continue;
      const { kvs, more } = read.results[0];
      if (more) return { kvs, next: after(kvs.at(-1)!.key) };
      return { kvs, next: upTo === end ? undefined : upTo };
    }
  }

  async #read({ first }: Span, success: readonly Operation[]): Promise<TransactionResult> {
    const atMs = this.#clock.now() + this.#timeoutMs;
    for (;;) {
      const read = await this.#readOf(await this.#directory.find(first, atMs), success);
      if (read.succeeded) return read;
    }
  }

  /** Without success when the range is somebody else's by now. */
  async #readOf(owned: OwnedRange, success: readonly Operation[]): Promise<TransactionResult> {
    const compares = [owned.guard];
    const group = groupOf(this.#directory.groups, owned.group);
    const read = await group.read({ compares, success, failure: [] });
    if (!read.succeeded) await this.#directory.renew(owned);
    return read;
  }

  async #write<Done extends Operation>(operation: Done): Promise<WriteOutcome<ResultOf<Done>>> {
    const spans = spansOf(operation);
    if (spans.length === 0) throw new ShardingError("invalid-option", "it names no key");
    const atMs = this.#clock.now() + this.#timeoutMs;
    const { first } = spans[0]!;
    const known = this.#directory.known(first);
    let shared = known && this.#shared.join(known, first, operation);
    for (; ; shared = undefined) {
      const owned = shared
        ? [known!]
        : (this.#known(spans) ?? (await this.#inOneGroup(spans, atMs)));
      if (!owned) return { kind: "rejected", reason: "unavailable" };
      const sent = shared ?? this.#alone(owned, operation, atMs);
      const outcome = await sent.outcome;
      if (outcome.kind !== "committed") {
        if (!shared || holdsForAll(outcome)) return outcome;
        continue;
      }
      const { kind, index, result } = outcome;
      const own = result.results[sent.at] as ResultOf<Done>;
      if (result.succeeded) return { kind, index, result: own };
      // It was surely not done, since a range is somebody else's by now.
      await this.#renew(owned);
    }
  }

  #alone(owned: readonly OwnedRange[], operation: Operation, atMs: number): SentWrite {
    const group = groupOf(this.#directory.groups, owned[0]!.group);
    const timeoutMs = Math.max(1, atMs - this.#clock.now());
    const compares = owned.map(({ guard }) => guard);
    const transaction = { compares, success: [operation], failure: [] };
    return { outcome: group.transaction(transaction, { timeoutMs }), at: 0 };
  }

  async #renew(owned: readonly OwnedRange[]): Promise<void> {
    await Promise.all(owned.map((each) => this.#directory.renew(each)));
  }

  /** The common case, at once: one key, whose range was found before. */
  #known(spans: readonly Span[]): readonly OwnedRange[] | undefined {
    const span = spans[0];
    const known = spans.length === 1 ? this.#directory.known(span!.first) : undefined;
    return known && (known.end === "" || (span!.end !== "" && span!.end <= known.end))
      ? [known]
      : undefined;
  }

  /** As `#owners`. @throws {ShardingError} `cross-shard`. */
  async #inOneGroup(
    spans: readonly Span[],
    atMs: number,
  ): Promise<readonly OwnedRange[] | undefined> {
    for (let isAskedAgain = false; ; isAskedAgain = true) {
      const owned = await this.#owners(spans, atMs);
      const names = [...new Set(owned?.map(({ group }) => group))];
      if (!owned || names.length === 1) return owned;
      const message = `its keys are in ${names.join(" and ")}: @quorate/transactions writes to several`;
      if (isAskedAgain) throw new ShardingError("cross-shard", message);
      // One may have moved to the other since.
      await this.#renew(owned);
    }
  }

  /** The ranges that have these keys; undefined when nobody serves one in time. */
  async #owners(spans: readonly Span[], atMs: number): Promise<readonly OwnedRange[] | undefined> {
    const owned = new Map<Key, OwnedRange>();
    try {
      for (const { first, end } of spans) {
        for (let next = first; ;) {
          const found = await this.#directory.find(next, atMs);
          owned.set(found.start, found);
          if (found.end === "" || (end !== "" && end <= found.end)) break;
          next = found.end;
        }
      }
    } catch (error) {
      if (error instanceof ShardingError && error.code === "unavailable") return undefined;
      throw error;
    }
    return [...owned.values()];
  }
}

function spanOf(key: BytesLike, rangeEnd: BytesLike = ""): Span {
  const first = keyOf(key);
  const end = keyOf(rangeEnd);
  if (first === "" || (first.startsWith("\0") && end === "")) {
    throw new ShardingError("invalid-option", "a key has a first byte, and that is not zero");
  }
  // As stores have it: without an end it is one key, and with a zero byte all from the first on.
  if (end === "") return { first, end: `${first}\0` };
  return { first: first === "\0" ? "\u0001" : first, end: end === "\0" ? "" : end };
}

function spansOf(part: Compare | Operation): readonly Span[] {
  if ("kind" in part && part.kind === "transaction") {
    for (const compare of part.compares) requireStable(compare);
    return [...part.compares, ...part.success, ...part.failure].flatMap(spansOf);
  }
  return [spanOf(part.key, "rangeEnd" in part ? part.rangeEnd : "")];
}

/** A move gives keys other revisions and versions, but that something is there stays so. */
function requireStable({ target, operand }: Compare): void {
  if (target === "value" || (target !== "lease" && operand === 0)) return;
  const message = `compare values, or whether a key is there: a move changes each ${target}`;
  throw new ShardingError("invalid-option", message);
}
