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
import { type Clock, timeOrderedId } from "@quorate/runtime";
import { kvLock } from "@quorate/transactions";
import { isDeepStrictEqual } from "node:util";

/** With 16 shards one in 10^250 keys would need more. */
const MAX_DRAWS = 10_000;

/** What a customer asks for. */
export interface OrderRequest {
  readonly merchantId: string;
  readonly customerId: string;
  readonly district: string;
  readonly items: readonly OrderItem[];
  /** Whether a courier brings it; else it is fetched. */
  readonly delivery?: boolean;
  /** The caller's own name for the order; kept as it is. */
  readonly reference?: string;
  /** Of a cart that was ordered: what is to be taken out of it. */
  readonly cart?: readonly string[];
}

export interface OrderItem {
  readonly dish: string;
  readonly quantity: number;
  readonly priceCents: number;
}

/** An order that was placed. */
export interface Order extends OrderRequest {
  /** Given by the gateway; sorts by the time of placing. */
  readonly id: string;
  readonly totalCents: number;
  /** ISO 8601, UTC. */
  readonly placedAt: string;
}

/** What a merchant's list shows of an order. */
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

/** What the customer asked for. */
export function requestOf(order: Order): OrderRequest {
  const { id: _, totalCents: __, placedAt: ___, ...request } = order;
  return request;
}

type Schema = Readonly<Record<string, unknown>>;

/** An id that is part of a key, so without a slash. */
export const ID_SCHEMA: Schema = { type: "string", pattern: "^[A-Za-z0-9._-]{1,64}$" };
const TEXT_SCHEMA: Schema = { type: "string", minLength: 1, maxLength: 128 };

/** Of an `OrderItem`, which has them all. */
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
/** Of an order, and so of a cart. */
export const MAX_ITEMS = 50;

/** Of an `OrderRequest`, as callers send it. */
export const ORDER_PROPERTIES: Readonly<Record<keyof Omit<OrderRequest, "cart">, Schema>> = {
  merchantId: ID_SCHEMA,
  customerId: ID_SCHEMA,
  district: TEXT_SCHEMA,
  delivery: { type: "boolean" },
  reference: TEXT_SCHEMA,
  items: { type: "array", minItems: 1, maxItems: MAX_ITEMS, items: ITEM_SCHEMA },
};

/** Of an `OrderRequest`. */
export const ORDER_REQUEST_SCHEMA: Schema = {
  type: "object",
  required: ["merchantId", "customerId", "district", "items"],
  additionalProperties: false,
  properties: ORDER_PROPERTIES,
};

/** The key of an order in its shard's store: `orders/ID`. */
export const ORDERS = "orders/";

/** An order that waits for a courier: `waiting/ID`. */
export const WAITING = "waiting/";
/** An entry of a merchant's list: `merchants/MERCHANT/orders/ID`. */
const MERCHANTS = "merchants/";
/** All that makes up a new order, by its keys. */
export function entriesOf(order: Order): readonly (readonly [key: string, value: string])[] {
  const { id, placedAt, totalCents, merchantId, delivery } = order;
  const summary: OrderSummary = { id, placedAt, totalCents };
  return [
    [ORDERS + id, JSON.stringify(order)],
    [`${MERCHANTS}${merchantId}/orders/${id}`, JSON.stringify(summary)],
    ...(delivery === true ? [[WAITING + id, ""] as const] : []),
  ];
}

/** What was placed under an idempotency key. */
const IDEMPOTENCY = "idempotency/";

/** How placing an order ended. */
export type Placement =
  | { readonly kind: "placed"; readonly order: Order }
  /** The same order was placed under this id or idempotency key before: this is what came of it. */
  | { readonly kind: "repeated"; readonly order: Order }
  /** Another order has this id. */
  | { readonly kind: "id-taken" }
  /** Another order was placed under this idempotency key before. */
  | { readonly kind: "key-reused" }
  | { readonly kind: "rejected"; readonly reason: string }
  /** It may be there under `id`, or come to be, or not. */
  | { readonly kind: "unknown"; readonly reason: string; readonly id: string };

export interface OrderPage {
  readonly orders: readonly OrderSummary[];
  /** Pass it as `before` for the next page; absent on the last one. */
  readonly next?: string;
}

/** An order as it is stored. */
export interface StoredOrder {
  readonly order: Order;
  /** How often its key was written: 1, as an order is never changed. */
  readonly writes: number;
}

/** What is needed of a shard's store. */
export type OrderKv = Pick<KvClient, "transaction" | "get" | "range">;

/**
 * All orders, spread over the shards by their ids: each as itself, in its merchant's list, and under its idempotency
 * key if it has one. All of that is one transaction, and so in one shard.
 */
export class OrderStore {
  readonly #ring: ShardLocator;
  readonly #stores: ReadonlyMap<string, OrderKv>;
  readonly #clock: Clock;

  /** @param stores of each shard of the ring, by its name */
  constructor(ring: ShardLocator, stores: ReadonlyMap<string, OrderKv>, clock: Clock) {
    this.#ring = ring;
    this.#stores = stores;
    this.#clock = clock;
  }

  /** The name of the shard that has the order of this id, if there is one. */
  shardOf(id: string): string {
    return this.#ring.locate(id);
  }

  /**
   * Places a new order, under an id of its own. With an `idempotencyKey`, however often it is called,
   * the order is placed at most once.
   *
   * @param newId that nobody has used; not with an `idempotencyKey`
   */
  async place(request: OrderRequest, idempotencyKey?: string, newId?: string): Promise<Placement> {
    if (idempotencyKey !== undefined) {
      const order = this.#new(this.#idBeside(idempotencyKey), request);
      const key = IDEMPOTENCY + idempotencyKey;
      return this.#write(order, key, "key-reused", [put(key, JSON.stringify(order))]);
    }
    const id = newId ?? timeOrderedId();
    const placement = await this.#write(this.#new(id, request), ORDERS + id, "id-taken");
    if (placement.kind !== "repeated" && placement.kind !== "id-taken") return placement;
    throw new Error(`the new id ${id} is taken already`);
  }

  /** Places an order under this id, at most once, however often it is called. */
  put(id: string, request: OrderRequest): Promise<Placement> {
    return this.#write(this.#new(id, request), ORDERS + id, "id-taken");
  }

  /** @throws {KvError} `unavailable` when no leader of its shard confirmed the read in time. */
  async find(id: string): Promise<Order | undefined> {
    const found = await this.#storeOf(id).get(ORDERS + id);
    return found && (parsed(found.value) as Order);
  }

  /** The order that was placed under this idempotency key. @throws {KvError} as `find`. */
  async placedUnder(idempotencyKey: string): Promise<Order | undefined> {
    const found = await this.#storeOf(idempotencyKey).get(IDEMPOTENCY + idempotencyKey);
    return found && (parsed(found.value) as Order);
  }

  /**
   * A merchant's orders, the newest first; with `before`, those that are older than that id.
   *
   * @throws {KvError} `unavailable` when a shard has no leader that confirms the read in time.
   */
  async ofMerchant(merchantId: string, limit: number, before?: string): Promise<OrderPage> {
    const prefix = `${MERCHANTS}${merchantId}/orders/`;
    const all = withPrefix(prefix);
    const keys = before === undefined ? all : { ...all, rangeEnd: prefix + before };
    const sort = { target: "key", order: "descending" } as const;
    const pages = [...this.#stores.values()].map((kv) => kv.range(keys, { limit, sort }));
    return mergePages(
      (await Promise.all(pages)).map(({ kvs, more }) => {
        return { orders: kvs.map(({ value }) => parsed(value) as OrderSummary), more };
      }),
      limit,
    );
  }

  /** Every order there is, shard by shard; in the wrong shard is nowhere. */
  async *all(): AsyncGenerator<StoredOrder> {
    for (const [name, kv] of this.#stores) {
      for await (const { value, version } of scan(kv, withPrefix(ORDERS))) {
        const order = parsed(value) as Order;
        if (this.shardOf(order.id) === name) yield { order, writes: version };
      }
    }
  }

  /** Every entry of the merchants' lists, as `MERCHANT/orders/ID`. */
  async *listed(): AsyncGenerator<string> {
    for (const kv of this.#stores.values()) {
      for await (const { key } of scan(kv, withPrefix(MERCHANTS)))
        yield utf8(key).slice(MERCHANTS.length);
    }
  }

  /** How placing an order ends if there is one of its id already. @throws {KvError} `unavailable`. */
  async repeated(order: Order): Promise<Placement | undefined> {
    const earlier = await this.find(order.id);
    return earlier && repeatedBy(order, earlier, "id-taken");
  }

  /** All that makes up an order, or nothing when there is something under `unique` already. */
  async #write(
    order: Order,
    unique: string,
    otherwise: "id-taken" | "key-reused",
    more: readonly Put[] = [],
  ): Promise<Placement> {
    const { id } = order;
    const outcome = await this.#storeOf(id).transaction({
      // Somebody may be about to buy an order of this id.
      compares: [unique, kvLock(ORDERS + id)].map((key) => createRevision(key, "=", 0)),
      success: [...entriesOf(order).map(([key, value]) => put(key, value)), ...more],
      failure: [range(unique)],
    });
    if (outcome.kind === "rejected") return outcome;
    if (outcome.kind === "unknown") return { ...outcome, id };
    const { succeeded, results } = outcome.result;
    if (succeeded) return { kind: "placed", order };
    const [found] = results[0]?.kind === "range" ? results[0].kvs : [];
    if (!found) return { kind: "rejected", reason: "an order of this id is being bought" };
    return repeatedBy(order, parsed(found.value) as Order, otherwise);
  }

  /**
   * An order and its idempotency key are written in one transaction, so the key says which shard, and
   * the id is drawn until it is one of that shard: as many times as there are shards, on average.
   */
  #idBeside(idempotencyKey: string): string {
    const shard = this.shardOf(idempotencyKey);
    for (let draw = 0; draw < MAX_DRAWS; draw++) {
      const id = timeOrderedId();
      if (this.shardOf(id) === shard) return id;
    }
    throw new Error(`no id of ${shard} in ${MAX_DRAWS} draws`);
  }

  #storeOf(id: string): OrderKv {
    return this.#stores.get(this.shardOf(id))!;
  }

  #new(id: string, request: OrderRequest): Order {
    return newOrder(id, this.#clock.wallTime(), request);
  }
}

function repeatedBy(order: Order, earlier: Order, otherwise: "id-taken" | "key-reused"): Placement {
  const isSame = isDeepStrictEqual(requestOf(earlier), requestOf(order));
  return isSame ? { kind: "repeated", order: earlier } : { kind: otherwise };
}

/** The newest orders of a shard's list; `more`: there are older ones. */
interface ShardPage {
  readonly orders: readonly OrderSummary[];
  readonly more: boolean;
}

/**
 * The newest `limit` orders of the shards' pages, each of which holds the newest `limit` of its shard: by id, the
 * greatest first. Ids are ASCII, so code units are in the order of the store's bytes.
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

function parsed(value: Uint8Array): unknown {
  return JSON.parse(utf8(value));
}
