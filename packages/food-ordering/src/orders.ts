import type { ShardLocator } from "./shard-locator.ts";
import {
  createRevision,
  type KvClient,
  put,
  type Put,
  range,
  scan,
  utf8,
  withPrefix,
} from "@quorate/kv";
import type { Clock } from "@quorate/runtime";
import { timeOrderedId } from "@quorate/runtime/internal";
import { isDeepStrictEqual } from "node:util";

/**
 * Limit on the IDs generated to find one in a given shard. With 16 shards, it is never reached in
 * practice.
 */
const MAX_ID_ATTEMPTS = 10_000;
/** Prefix of the locks of transactions, which a store enforces only once it has recorded that setting. */
const LOCKS = "transactions/locks/";

/** The fields of an order that the customer supplies. */
export interface OrderRequest {
  readonly merchantId: string;
  readonly customerId: string;
  readonly district: string;
  readonly items: readonly OrderItem[];
  /** Whether a courier delivers the order. Otherwise the customer picks it up. */
  readonly delivery?: boolean;
  /** The caller's own reference for the order. It is stored unchanged. */
  readonly reference?: string;
  /** For an order made from a cart: the IDs of the cart elements that it consumed. */
  readonly cart?: readonly string[];
}

export interface OrderItem {
  readonly dish: string;
  readonly quantity: number;
  readonly priceCents: number;
}

/** A placed order. Orders are never changed or deleted. */
export interface Order extends OrderRequest {
  /** Chosen by the caller or generated. Generated IDs sort by time. */
  readonly id: string;
  readonly totalCents: number;
  /** ISO 8601, UTC. */
  readonly placedAt: string;
}

/** An entry of a merchant's order list. */
export interface OrderSummary {
  readonly id: string;
  readonly placedAt: string;
  readonly totalCents: number;
}

export function totalOf(items: readonly OrderItem[]): number {
  return items.reduce((sum, { quantity, priceCents }) => sum + quantity * priceCents, 0);
}

export function newOrder(id: string, placedAtMs: number, request: OrderRequest): Order {
  const totalCents = totalOf(request.items);
  return { id, placedAt: new Date(placedAtMs).toISOString(), totalCents, ...request };
}

/** Returns the fields that the customer supplied. */
export function requestOf(order: Order): OrderRequest {
  const { id: _, totalCents: __, placedAt: ___, ...request } = order;
  return request;
}

type Schema = Readonly<Record<string, unknown>>;

/** The schema of an ID. IDs are part of store keys, so they cannot contain a slash. */
export const ID_SCHEMA: Schema = {
  type: "string",
  pattern: "^[A-Za-z0-9._-]{1,64}$",
  description: "an ID of 1 to 64 letters, digits, dots, underscores or hyphens",
};
const TEXT_SCHEMA: Schema = { type: "string", minLength: 1, maxLength: 128 };

/** The schemas of the fields of `OrderItem`, all of which are required. */
export const ITEM_PROPERTIES: Readonly<Record<keyof OrderItem, Schema>> = {
  dish: TEXT_SCHEMA,
  quantity: { type: "integer", minimum: 1, maximum: 100 },
  priceCents: { type: "integer", minimum: 0, maximum: 1_000_000 },
};
const ITEM_SCHEMA: Schema = {
  type: "object",
  additionalProperties: false,
  properties: ITEM_PROPERTIES,
  required: Object.keys(ITEM_PROPERTIES),
};
/** Maximum number of items in an order or a cart. */
export const MAX_ITEMS = 50;

/** The schemas of the fields of `OrderRequest` that callers may send. */
export const ORDER_PROPERTIES: Readonly<Record<keyof Omit<OrderRequest, "cart">, Schema>> = {
  merchantId: ID_SCHEMA,
  customerId: ID_SCHEMA,
  district: TEXT_SCHEMA,
  delivery: { type: "boolean" },
  reference: TEXT_SCHEMA,
  items: { type: "array", minItems: 1, maxItems: MAX_ITEMS, items: ITEM_SCHEMA },
};

/** The JSON schema of `OrderRequest`. */
export const ORDER_REQUEST_SCHEMA: Schema = {
  type: "object",
  required: ["merchantId", "customerId", "district", "items"],
  additionalProperties: false,
  properties: ORDER_PROPERTIES,
};

/** Key prefix of orders: `orders/ID`. */
export const ORDERS = "orders/";

/** Key prefix of the markers for orders that need a courier: `waiting/ID`. */
export const WAITING = "waiting/";
/** Key prefix of the merchants' order lists: `merchants/MERCHANT/orders/ID`. */
const MERCHANTS = "merchants/";
/** Returns the store entries of a new order. They must be written atomically. */
export function entriesOf(order: Order): readonly (readonly [key: string, value: string])[] {
  const { id, placedAt, totalCents, merchantId, delivery } = order;
  const summary: OrderSummary = { id, placedAt, totalCents };
  return [
    [ORDERS + id, JSON.stringify(order)],
    [`${MERCHANTS}${merchantId}/orders/${id}`, JSON.stringify(summary)],
    ...(delivery === true ? [[WAITING + id, ""] as const] : []),
  ];
}

/** Key prefix of idempotency keys. The value is the order that the key placed. */
const IDEMPOTENCY = "idempotency/";

/** The outcome of placing an order. */
export type Placement =
  | { readonly kind: "placed"; readonly order: Order }
  /** An identical order already exists under this ID or idempotency key, and is returned. */
  | { readonly kind: "repeated"; readonly order: Order }
  /** A different order has this ID. */
  | { readonly kind: "id-taken" }
  /** This idempotency key was used for a different order. */
  | { readonly kind: "key-reused" }
  | { readonly kind: "rejected"; readonly reason: string }
  /** The order may or may not be stored under `id`, now or later. */
  | { readonly kind: "unknown"; readonly reason: string; readonly id: string };

export interface OrderPage {
  readonly orders: readonly OrderSummary[];
  /** Pass it as `before` for the next page. Absent on the last page. */
  readonly next?: string;
}

/** An order with its store metadata. */
export interface StoredOrder {
  readonly order: Order;
  /** The number of writes to its key. Anything but 1 means that it was applied twice. */
  readonly writes: number;
}

/** The methods of a shard's client that orders need. */
export type OrderKv = Pick<KvClient, "transaction" | "get" | "range">;

/**
 * The orders, sharded by ID. An order, its entry in the merchant's list and its idempotency key are
 * written in one transaction, so they are in the same shard.
 */
export class OrderStore {
  readonly #ring: ShardLocator;
  readonly #stores: ReadonlyMap<string, OrderKv>;
  readonly #clock: Clock;

  /** @param stores A client for each shard that `ring` can return, by shard name. */
  constructor(ring: ShardLocator, stores: ReadonlyMap<string, OrderKv>, clock: Clock) {
    this.#ring = ring;
    this.#stores = stores;
    this.#clock = clock;
  }

  /** Returns the name of the shard that owns an ID. */
  shardOf(id: string): string {
    return this.#ring.locate(id);
  }

  /**
   * Places an order under a generated ID. With an `idempotencyKey`, repeated calls place it at most
   * once.
   *
   * @param newId An unused ID to take instead of generating one. Ignored with an `idempotencyKey`.
   */
  async place(request: OrderRequest, idempotencyKey?: string, newId?: string): Promise<Placement> {
    if (idempotencyKey !== undefined) {
      const order = this.#new(this.#idInShardOf(idempotencyKey), request);
      const key = IDEMPOTENCY + idempotencyKey;
      return this.#write(order, key, "key-reused", [put(key, JSON.stringify(order))]);
    }
    const id = newId ?? timeOrderedId();
    const placement = await this.#write(this.#new(id, request), ORDERS + id, "id-taken");
    if (placement.kind !== "repeated" && placement.kind !== "id-taken") return placement;
    throw new Error(`the new id ${id} is already in use`);
  }

  /** Places an order under the given ID. Repeated calls place it at most once. */
  put(id: string, request: OrderRequest): Promise<Placement> {
    return this.#write(this.#new(id, request), ORDERS + id, "id-taken");
  }

  /** @throws {KvError} `unavailable` if the shard's leader did not confirm the read in time. */
  async find(id: string): Promise<Order | undefined> {
    const found = await this.#storeOf(id).get(ORDERS + id);
    return found && (parseJson(found.value) as Order);
  }

  /** Returns the order that an idempotency key placed. @throws Same as `find`. */
  async placedUnder(idempotencyKey: string): Promise<Order | undefined> {
    const found = await this.#storeOf(idempotencyKey).get(IDEMPOTENCY + idempotencyKey);
    return found && (parseJson(found.value) as Order);
  }

  /**
   * Lists a merchant's orders by descending ID, starting below `before`. Reads all shards.
   *
   * @throws Same as `find`.
   */
  async ofMerchant(merchantId: string, limit: number, before?: string): Promise<OrderPage> {
    const prefix = `${MERCHANTS}${merchantId}/orders/`;
    const all = withPrefix(prefix);
    const keys = before === undefined ? all : { ...all, rangeEnd: prefix + before };
    const sort = { target: "key", order: "descending" } as const;
    const pages = [...this.#stores.values()].map((kv) => kv.range(keys, { limit, sort }));
    return mergePages(
      (await Promise.all(pages)).map(({ kvs, more }) => {
        return { orders: kvs.map(({ value }) => parseJson(value) as OrderSummary), more };
      }),
      limit,
    );
  }

  /**
   * Iterates over all orders, shard by shard. Skips orders in the wrong shard, which `find` cannot
   * see.
   */
  async *all(): AsyncGenerator<StoredOrder> {
    for (const [name, kv] of this.#stores) {
      for await (const { value, version } of scan(kv, withPrefix(ORDERS), { revision: "latest" })) {
        const order = parseJson(value) as Order;
        if (this.shardOf(order.id) === name) yield { order, writes: version };
      }
    }
  }

  /** Iterates over the entries of all merchants' lists, as `MERCHANT/orders/ID`. */
  async *listed(): AsyncGenerator<string> {
    for (const kv of this.#stores.values()) {
      for await (const { key } of scan(kv, withPrefix(MERCHANTS), { revision: "latest" }))
        yield utf8(key).slice(MERCHANTS.length);
    }
  }

  /**
   * Returns the outcome of placing `order` if its ID is in use, otherwise undefined.
   *
   * @throws Same as `find`.
   */
  async repeated(order: Order): Promise<Placement | undefined> {
    const earlier = await this.find(order.id);
    return earlier && compareWithExisting(order, earlier, "id-taken");
  }

  /** Writes all entries of an order, unless the key `unique` exists. */
  async #write(
    order: Order,
    unique: string,
    otherwise: "id-taken" | "key-reused",
    more: readonly Put[] = [],
  ): Promise<Placement> {
    const { id } = order;
    const outcome = await this.#storeOf(id).transaction({
      // The lock key exists while a purchase with this ID is in progress.
      compares: [unique, LOCKS + ORDERS + id].map((key) => createRevision(key, "=", 0)),
      success: [...entriesOf(order).map(([key, value]) => put(key, value)), ...more],
      failure: [range(unique)],
    });
    if (outcome.kind === "rejected") return outcome;
    if (outcome.kind === "unknown") return { ...outcome, id };
    const { succeeded, results } = outcome.result;
    if (succeeded) return { kind: "placed", order };
    const [found] = results[0]?.kind === "range" ? results[0].kvs : [];
    if (!found) return { kind: "rejected", reason: "a purchase with this ID is in progress" };
    return compareWithExisting(order, parseJson(found.value) as Order, otherwise);
  }

  /**
   * Generates IDs until one maps to the shard of the idempotency key, because both are written in
   * one transaction. On average this takes as many attempts as there are shards.
   */
  #idInShardOf(idempotencyKey: string): string {
    const shard = this.shardOf(idempotencyKey);
    for (let attempt = 0; attempt < MAX_ID_ATTEMPTS; attempt++) {
      const id = timeOrderedId();
      if (this.shardOf(id) === shard) return id;
    }
    throw new Error(`none of ${MAX_ID_ATTEMPTS} generated IDs maps to ${shard}`);
  }

  #storeOf(id: string): OrderKv {
    return this.#stores.get(this.shardOf(id))!;
  }

  #new(id: string, request: OrderRequest): Order {
    return newOrder(id, this.#clock.wallTime(), request);
  }
}

function compareWithExisting(
  order: Order,
  earlier: Order,
  otherwise: "id-taken" | "key-reused",
): Placement {
  const isSame = isDeepStrictEqual(requestOf(earlier), requestOf(order));
  return isSame ? { kind: "repeated", order: earlier } : { kind: otherwise };
}

/** One shard's part of a merchant's list. `more` is true if the shard has older orders. */
interface ShardPage {
  readonly orders: readonly OrderSummary[];
  readonly more: boolean;
}

/**
 * Merges the shards' pages into the `limit` orders with the greatest IDs. Each page must hold the
 * greatest `limit` IDs of its shard. IDs are ASCII, so string order equals the store's byte order.
 */
export function mergePages(pages: readonly ShardPage[], limit: number): OrderPage {
  const all = pages
    .flatMap(({ orders }) => orders)
    .toSorted((a, b) => (a.id === b.id ? 0 : a.id < b.id ? 1 : -1));
  const orders = all.slice(0, limit);
  const last = orders.at(-1);
  const isLast = all.length <= limit && pages.every(({ more }) => !more);
  return isLast || !last ? { orders } : { orders, next: last.id };
}

function parseJson(value: Uint8Array): unknown {
  return JSON.parse(utf8(value));
}
