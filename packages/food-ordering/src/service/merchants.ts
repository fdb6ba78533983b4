import { answered, type ApiRoutes, problem } from "@quorate/cluster/http";
import { type PutResult, utf8, type WriteOutcome } from "@quorate/kv";
import {
  createShardAdmin,
  createShardedKv,
  type GroupKv,
  inNamespace,
  type ShardAdmin,
  type ShardedKv,
} from "@quorate/sharding";
import { ID_SCHEMA, ITEM_PROPERTIES, ORDER_PROPERTIES, type OrderItem } from "../orders.ts";

/** What a merchant says of itself. */
export interface MerchantRequest {
  readonly name: string;
  readonly district: string;
  readonly menu: readonly Pick<OrderItem, "dish" | "priceCents">[];
}

export interface Merchant extends MerchantRequest {
  readonly id: string;
}

export interface MerchantPage {
  readonly merchants: readonly Merchant[];
  /** Pass it as `from` for the next page; absent on the last one. */
  readonly next?: string;
}

/** In the stores of the shards, beside the orders. */
const NAMESPACE = "menus/";
/** Below what a gateway waits. */
const TIMEOUT_MS = 5_000;

/** All merchants in the order of their ids: ranges of them are in any shard, and move while they are read and written. */
export class Merchants {
  /** Says which shard has which of them. */
  readonly ranges: ShardAdmin;
  readonly #db: ShardedKv;
  readonly #first: string;
  #founded: Promise<void> | undefined;

  /** @param stores of each shard, by its name */
  constructor(stores: ReadonlyMap<string, GroupKv>) {
    const groups = inNamespace(Object.fromEntries(stores), NAMESPACE);
    [this.#first = ""] = stores.keys();
    this.ranges = createShardAdmin({ groups });
    this.#db = createShardedKv({ groups, timeoutMs: TIMEOUT_MS });
  }

  /** @throws {KvError} {ShardingError} `unavailable`, as all calls here. */
  async put(id: string, request: MerchantRequest): Promise<WriteOutcome<PutResult>> {
    await this.#found();
    return this.#db.put(id, JSON.stringify({ id, ...request } satisfies Merchant));
  }

  async find(id: string): Promise<Merchant | undefined> {
    await this.#found();
    const found = await this.#db.get(id);
    return found && parsed(found);
  }

  /** @param from the first id, or the one after which it would be */
  async list(limit: number, from = "\0"): Promise<MerchantPage> {
    await this.#found();
    const merchants: Merchant[] = [];
    const keys = { key: from, rangeEnd: "\0" };
    for await (const { value } of this.#db.scan(keys, { limit: limit + 1 })) {
      merchants.push(parsed(value));
    }
    const next = merchants[limit]?.id;
    return next === undefined ? { merchants } : { merchants: merchants.slice(0, limit), next };
  }

  /** At the first call of all, in folders of earlier versions, too: the first shard then has all merchants. */
  async #found(): Promise<void> {
    this.#founded ??= this.ranges.initialize(this.#first);
    try {
      await this.#founded;
    } catch (error) {
      this.#founded = undefined;
      throw error;
    }
  }
}

function parsed(value: Uint8Array): Merchant {
  return JSON.parse(utf8(value)) as Merchant;
}

/** What an order service answers beside what it does for orders. */
export const MERCHANT_ROUTES = [
  "GET /merchants",
  "GET /merchants/:id",
  "PUT /merchants/:id",
] as const;

const PARAMS = { type: "object", properties: { id: ID_SCHEMA } };
/** Menus may be long. */
const MAX_LIMIT = 100;
const LIMIT = { type: "string", pattern: "^([1-9][0-9]?|100)$" };
const PAGE = { type: "object", properties: { limit: LIMIT, from: ID_SCHEMA } };
const { dish, priceCents } = ITEM_PROPERTIES;
const DISH_SCHEMA = {
  ...{ type: "object", additionalProperties: false, properties: { dish, priceCents } },
  required: ["dish", "priceCents"],
};
const MERCHANT_SCHEMA = {
  ...{ type: "object", additionalProperties: false, required: ["name", "district", "menu"] },
  properties: {
    name: dish,
    district: ORDER_PROPERTIES.district,
    menu: { type: "array", maxItems: 200, items: DISH_SCHEMA },
  },
};

export function merchantApi(merchants: Merchants): ApiRoutes<(typeof MERCHANT_ROUTES)[number]> {
  return {
    "GET /merchants": {
      schemas: { query: PAGE },
      handle: async ({ query: { limit = MAX_LIMIT, from } }) =>
        answered(200, await merchants.list(Number(limit), from)),
    },
    "GET /merchants/:id": {
      schemas: { params: PARAMS },
      handle: async ({ params: { id } }) => {
        const merchant = await merchants.find(id!);
        return merchant ? answered(200, merchant) : problem(404, `there is no merchant ${id}`);
      },
    },
    "PUT /merchants/:id": {
      schemas: { params: PARAMS, body: MERCHANT_SCHEMA },
      handle: async ({ params: { id }, body }) => {
        const outcome = await merchants.put(id!, body as MerchantRequest);
        if (outcome.kind === "committed") return answered(200, { id, ...(body as object) });
        const { kind, reason } = outcome;
        if (kind === "rejected") return problem(503, `nothing was written: ${reason}`);
        const detail = `the outcome is unknown (${reason}): the same PUT can be repeated`;
        return problem(504, detail, { outcome: kind });
      },
    },
  };
}
