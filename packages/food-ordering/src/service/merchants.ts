import { put, type PutResult, utf8, value, version, type WriteOutcome } from "@quorate/kv";
import {
  createShardAdmin,
  createShardedKv,
  type GroupKv,
  inNamespace,
  type ShardAdmin,
  type ShardedKv,
} from "@quorate/sharding";
import type { OrderItem } from "../orders.ts";
import { rejectedBeforeWrite } from "../rejection.ts";

/** A merchant's profile and menu. */
export interface MerchantRequest {
  readonly name: string;
  readonly district: string;
  readonly menu: readonly Pick<OrderItem, "dish" | "priceCents">[];
}

/** A stored merchant. */
export interface Merchant extends MerchantRequest {
  readonly id: string;
}

/** One page of merchants, in ID order. */
export interface MerchantPage {
  readonly merchants: readonly Merchant[];
  /** Pass it as `from` for the next page. Absent on the last page. */
  readonly next?: string;
}

/** The key prefix of merchants and their ownership records in each shard's store. */
export const MERCHANT_NAMESPACE = "menus/";
/** Timeout for one call. Must be shorter than the gateway's timeout. */
export const MERCHANT_TIMEOUT_MS = 5_000;

/**
 * The merchants, sharded by ID range. Ranges can move between shards while they are in use. Reads
 * are linearizable. Reads can throw a `KvError` or `ShardingError` with code `unavailable`.
 */
export class Merchants {
  /** Lists, splits and moves the ranges. */
  readonly ranges: ShardAdmin;
  readonly #db: ShardedKv;
  readonly #firstShard: string;
  #initialized: Promise<void> | undefined;

  /** @param stores A client for each shard, by shard name, in the same order in every process. */
  constructor(stores: ReadonlyMap<string, GroupKv>) {
    const groups = inNamespace(Object.fromEntries(stores), MERCHANT_NAMESPACE);
    [this.#firstShard = ""] = stores.keys();
    this.ranges = createShardAdmin({ groups });
    this.#db = createShardedKv({ groups, timeoutMs: MERCHANT_TIMEOUT_MS });
  }

  /** Creates or replaces a merchant. */
  async put(id: string, request: MerchantRequest): Promise<WriteOutcome<PutResult>> {
    try {
      await this.initialize();
    } catch (error) {
      return rejectedBeforeWrite(error);
    }
    return this.#db.put(id, JSON.stringify({ id, ...request } satisfies Merchant));
  }

  /**
   * Writes a merchant unless it changes meanwhile. Resolves to undefined, and writes nothing, if
   * `isExpected` rejects the stored merchant.
   */
  async putIf(
    id: string,
    request: MerchantRequest,
    isExpected: (stored: Merchant | undefined) => boolean,
  ): Promise<WriteOutcome<{ readonly succeeded: boolean }> | undefined> {
    let stored;
    try {
      await this.initialize();
      stored = await this.#db.get(id);
    } catch (error) {
      return rejectedBeforeWrite(error);
    }
    if (!isExpected(stored && parseMerchant(stored))) return undefined;
    return this.#db.transaction({
      compares: [stored ? value(id, "=", stored) : version(id, "=", 0)],
      success: [put(id, JSON.stringify({ id, ...request } satisfies Merchant))],
      failure: [],
    });
  }

  async find(id: string): Promise<Merchant | undefined> {
    await this.initialize();
    const stored = await this.#db.get(id);
    return stored && parseMerchant(stored);
  }

  /** Lists the merchants whose ID is `from` or greater. */
  async list(limit: number, from = "\0"): Promise<MerchantPage> {
    await this.initialize();
    const merchants: Merchant[] = [];
    const keys = { key: from, rangeEnd: "\0" };
    for await (const entry of this.#db.scan(keys, { limit: limit + 1 })) {
      merchants.push(parseMerchant(entry.value));
    }
    const next = merchants[limit]?.id;
    return next === undefined ? { merchants } : { merchants: merchants.slice(0, limit), next };
  }

  /** Assigns all merchants to the first shard, unless the key space exists. The other methods call it. */
  async initialize(): Promise<void> {
    this.#initialized ??= this.ranges.initialize(this.#firstShard);
    try {
      await this.#initialized;
    } catch (error) {
      this.#initialized = undefined;
      throw error;
    }
  }
}

export function parseMerchant(stored: Uint8Array): Merchant {
  return JSON.parse(utf8(stored)) as Merchant;
}
