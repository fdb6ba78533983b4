import type { ExtendedKvClient, KvCache, Range, Transaction, TransactionResult } from "@quorate/kv";
import { type Clock, systemClock } from "@quorate/runtime";
import { createShardedKv, type GroupKv, inNamespace, type ShardedKv } from "@quorate/sharding";
import {
  type Merchant,
  MERCHANT_NAMESPACE,
  MERCHANT_TIMEOUT_MS,
  type Merchants,
  parseMerchant,
} from "./merchants.ts";

/**
 * The consistency of a read.
 *
 * - `linearizable`: sees every write that was acknowledged before the read started.
 * - `bounded`: sees every write that was acknowledged more than `MAX_STALENESS_MS` earlier.
 */
export type MerchantConsistency = "linearizable" | "bounded";

/** The result of a read through the cache. */
export interface CachedMerchant {
  readonly merchant: Merchant | undefined;
  /** Whether the cache supplied the result. */
  readonly isHit: boolean;
}

/** A shard's client. If it has no `cache` method, every read of that shard is a miss. */
export type CacheableKv = GroupKv & Partial<Pick<ExtendedKvClient, "cache">>;

const MAX_STALENESS_MS = 5_000;
/** Maximum cached bytes per shard. A shard with more merchant data is read without the cache. */
const MAX_BYTES_PER_SHARD = 16 * 1_024 * 1_024;
/** Minimum delay before a failed load is retried. */
const RELOAD_DELAY_MS = 10_000;

/**
 * Reads merchants through one `KvCache` per shard. Each cache is loaded in the background after the
 * first read of its shard. Whenever a cache cannot serve a read, the shard serves it.
 *
 * The caches sit below `ShardedKv`, which guards every read with the revision of the range's
 * ownership record. A shard's copy of a range that is moving in or out therefore is never returned.
 */
export class MerchantCache {
  readonly #merchants: Merchants;
  readonly #shards: ReadonlyMap<string, CachedShard>;
  readonly #readers: Readonly<Record<MerchantConsistency, ShardedKv>>;

  /** @param stores The same clients that `merchants` uses. */
  constructor(
    merchants: Merchants,
    stores: ReadonlyMap<string, CacheableKv>,
    { maxBytes = MAX_BYTES_PER_SHARD, clock = systemClock }: CacheSettings = {},
  ) {
    this.#merchants = merchants;
    this.#shards = new Map(
      [...stores].map(([name, store]) => [name, new CachedShard(store, maxBytes, clock)]),
    );
    this.#readers = {
      linearizable: this.#reader("linearizable"),
      bounded: this.#reader("bounded"),
    };
  }

  /** @throws Same as `Merchants.find`. */
  async find(id: string, consistency: MerchantConsistency): Promise<CachedMerchant> {
    await this.#merchants.initialize();
    try {
      const value = await this.#readers[consistency].get(id);
      return { merchant: value && parseMerchant(value), isHit: true };
    } catch (error) {
      if (!(error instanceof CacheMiss)) throw error;
      return { merchant: await this.#merchants.find(id), isHit: false };
    }
  }

  /** Stops the caches. Later reads are misses. */
  async stop(): Promise<void> {
    await Promise.all([...this.#shards.values()].map((shard) => shard.stop()));
  }

  #reader(consistency: MerchantConsistency): ShardedKv {
    const groups = [...this.#shards].map(
      ([name, shard]) => [name, shard.asGroup(consistency)] as const,
    );
    return createShardedKv({
      groups: inNamespace(Object.fromEntries(groups), MERCHANT_NAMESPACE),
      timeoutMs: MERCHANT_TIMEOUT_MS,
    });
  }
}

interface CacheSettings {
  /** Maximum cached bytes per shard. */
  readonly maxBytes?: number;
  readonly clock?: Clock;
}

/** Aborts a `ShardedKv.get` that the cache cannot serve. */
class CacheMiss extends Error {}

type Read = Omit<Transaction, "kind">;
type ReadOptions = Parameters<GroupKv["read"]>[1];

/** A read of one key, on condition that another key was last modified at `guard.revision`. */
interface GuardedGet {
  readonly guard: { readonly key: Range["key"]; readonly revision: number };
  readonly get: Range;
}

/** A shard's client and its cache. */
class CachedShard {
  readonly #store: CacheableKv;
  readonly #maxBytes: number;
  readonly #clock: Clock;
  readonly #stopping = new AbortController();
  #cache: KvCache | undefined;
  #loading: Promise<void> | undefined;
  /** The earliest start of the next load. It is `Infinity` during a load, so only one runs. */
  #nextLoadAtMs = -Infinity;

  constructor(store: CacheableKv, maxBytes: number, clock: Clock) {
    this.#store = store;
    this.#maxBytes = maxBytes;
    this.#clock = clock;
  }

  /** Returns a client whose guarded single-key reads use the cache or throw `CacheMiss`. */
  asGroup(consistency: MerchantConsistency): GroupKv {
    const store = this.#store;
    return {
      transaction: (transaction, options) => store.transaction(transaction, options),
      range: (keys, options) => store.range(keys, options),
      watch: (keys, options) => store.watch(keys, options),
      read: async (read, options) => {
        const request = asGuardedGet(read);
        if (!request) return store.read(read, options);
        const cache = this.#freshCache();
        if (consistency === "bounded") return readLocally(cache, request);
        return this.#revalidate(cache, read, request.get, options);
      },
    };
  }

  async stop(): Promise<void> {
    this.#stopping.abort();
    await this.#loading;
    await this.#cache?.stop();
  }

  /** Reads only the key's revision from the shard, and takes the value from the cache if it matches. */
  async #revalidate(
    cache: KvCache,
    read: Read,
    get: Range,
    options: ReadOptions,
  ): Promise<TransactionResult> {
    const reply = await this.#store.read(
      { ...read, success: [{ ...get, keysOnly: true }] },
      options,
    );
    if (!reply.succeeded) return reply;
    const [result] = reply.results;
    const cached = cache.get(get.key);
    if (result?.kind !== "range" || cache.isStale) throw new CacheMiss();
    if (result.kvs[0]?.modRevision !== cached?.modRevision) throw new CacheMiss();
    return { ...reply, results: [{ ...result, kvs: cached ? [cached] : [] }] };
  }

  /** Returns the cache if it is fresh. Otherwise throws `CacheMiss`, and starts a load if needed. */
  #freshCache(): KvCache {
    const cache = this.#cache;
    if (cache && !cache.isStale) return cache;
    const needsLoad = !cache || cache.state === "stopped";
    if (needsLoad && !this.#stopping.signal.aborted && this.#clock.now() >= this.#nextLoadAtMs) {
      this.#nextLoadAtMs = Infinity;
      this.#loading = this.#load();
    }
    throw new CacheMiss();
  }

  async #load(): Promise<void> {
    try {
      this.#cache = await this.#store.cache?.(MERCHANT_NAMESPACE, {
        maxBytes: this.#maxBytes,
        staleAfterMs: MAX_STALENESS_MS,
        signal: this.#stopping.signal,
      });
    } catch {
      // The shard is unreachable or too large. Reads bypass the cache, which lowers the hit rate.
    }
    this.#nextLoadAtMs = this.#clock.now() + RELOAD_DELAY_MS;
  }
}

/** Recognizes the read that `ShardedKv.get` sends. */
function asGuardedGet({ compares, success, failure }: Read): GuardedGet | undefined {
  if (compares.length !== 1 || success.length !== 1 || failure.length > 0) return undefined;
  const [compare] = compares;
  const [get] = success;
  if (compare?.target !== "modRevision" || compare.relation !== "=") return undefined;
  if (get?.kind !== "range" || get.rangeEnd?.length) return undefined;
  return { guard: { key: compare.key, revision: compare.operand }, get };
}

/** Evaluates the guard and the read on the cache's view, which is a snapshot of the shard. */
function readLocally(cache: KvCache, { guard, get }: GuardedGet): TransactionResult {
  const { revision } = cache;
  if (revision < guard.revision) throw new CacheMiss();
  if (cache.get(guard.key)?.modRevision !== guard.revision) {
    return { kind: "transaction", revision, succeeded: false, results: [] };
  }
  const entry = cache.get(get.key);
  const kvs = entry ? [entry] : [];
  const result = { kind: "range", revision, kvs, count: kvs.length, more: false } as const;
  return { kind: "transaction", revision, succeeded: true, results: [result] };
}
