import { answered, type ApiRoutes, problem } from "@quorate/cluster/http";
import { scan, utf8, withPrefix } from "@quorate/kv";
import { type Clock, pause, type Random, systemClock, systemRandom } from "@quorate/runtime";
import {
  createTransactions,
  kv,
  kvDecisions,
  type KvHandle,
  type Participant,
  type TransactionKv,
  type Transactions,
  type TransactionsDependencies,
} from "@quorate/transactions";
import { placed, unknownPlacement } from "./order-routes.ts";
import {
  entriesOf,
  ID_SCHEMA,
  newOrder,
  type Order,
  ORDER_REQUEST_SCHEMA,
  type OrderRequest,
  type OrderStore,
  type Placement,
} from "../orders.ts";

/** What runs out, by its name: `money/WHO` in cents, `portions/MERCHANT/DISH` and `couriers/DISTRICT`. */
export type Supplies = Readonly<Record<string, number>>;

/** How buying an order ended: `not-enough` has changed nothing. */
export type Purchase = Placement | { readonly kind: "not-enough"; readonly reason: string };

type Shards = Readonly<Record<string, KvHandle>>;

/** `SUPPLIES` + a name, in the shard of the name. */
const SUPPLIES = "supplies/";
/** A service that died is taken to have left its purchases behind after so long. */
const OVERDUE_MS = 5_000;
const WORK_MS = 2_000;
const ALL_TRIES_MS = 4_000;
const LOOK_EVERY_MS = 30_000;
/** Before a purchase that met another one is tried again, at most. */
const RETRY_MS = 50;

/** Bought orders: portions, money, a courier and the order itself, in as many shards, in one transaction. */
export class Purchases {
  readonly #orders: OrderStore;
  readonly #stores: ReadonlyMap<string, TransactionKv>;
  readonly #clock: Clock;
  readonly #random: Random;
  readonly #transactions: Transactions<Record<string, Participant<KvHandle>>>;

  /**
   * @param stores of each shard, by its name
   * @param coordination where it is decided whether a purchase is made
   */
  constructor(
    { orders, stores }: { orders: OrderStore; stores: ReadonlyMap<string, TransactionKv> },
    coordination: TransactionKv,
    { clock = systemClock, random = systemRandom }: TransactionsDependencies = {},
  ) {
    this.#orders = orders;
    this.#stores = stores;
    this.#clock = clock;
    this.#random = random;
    const shards = [...stores].map(([shard, store]) => [shard, kv(store)] as const);
    const options = {
      name: "purchases",
      decisions: kvDecisions(coordination),
      participants: Object.fromEntries(shards),
      overdueMs: OVERDUE_MS,
      resolveEveryMs: LOOK_EVERY_MS,
    };
    this.#transactions = createTransactions(options, { clock, random });
  }

  /** Ends what services have left behind that died, from now on. */
  start(): Promise<void> {
    return this.#transactions.start();
  }

  stop(): Promise<void> {
    return this.#transactions.stop();
  }

  /** Buys an order under this id, at most once, however often it is called. */
  async buy(id: string, request: OrderRequest): Promise<Purchase> {
    const order = newOrder(id, this.#clock.wallTime(), request);
    const untilMs = this.#clock.now() + ALL_TRIES_MS;
    for (;;) {
      const earlier = await this.#orders.repeated(order);
      if (earlier) return earlier;
      const work = (shards: Shards): Promise<void> => this.#take(order, shards);
      const outcome = await this.#transactions.run(work, { id, timeoutMs: WORK_MS });
      if (outcome.kind === "committed") return { kind: "placed", order };
      if (outcome.kind === "unknown") return { ...outcome, kind: "unknown" };
      const { reason, cause } = { reason: "it is placed soon", cause: undefined, ...outcome };
      if (cause instanceof NotEnough) return { kind: "not-enough", reason: cause.message };
      if (this.#clock.now() >= untilMs) {
        return outcome.kind === "repeated"
          ? { kind: "unknown", reason, id }
          : { kind: "rejected", reason };
      }
      // Somebody else has bought of the same supplies in between.
      await pause(this.#clock, this.#random.next() * RETRY_MS, []);
    }
  }

  /** Sets these supplies, all or none. */
  async supply(supplies: Supplies): Promise<"committed" | "rejected" | "unknown"> {
    const { kind } = await this.#transactions.run(async (shards) => {
      for (const [name, amount] of Object.entries(supplies)) {
        await this.#shardOf(name, shards).put(SUPPLIES + name, String(amount));
      }
    });
    return kind === "repeated" ? "committed" : kind;
  }

  /** All there are, shard by shard. @throws {KvError} `unavailable`. */
  async supplies(): Promise<Supplies> {
    const found: [name: string, amount: number][] = [];
    for (const store of this.#stores.values()) {
      for await (const { key, value } of scan(store, withPrefix(SUPPLIES))) {
        found.push([utf8(key).slice(SUPPLIES.length), Number(utf8(value))]);
      }
    }
    return Object.fromEntries(found);
  }

  async #take(order: Order, shards: Shards): Promise<void> {
    const { merchantId, customerId, district, items, totalCents } = order;
    const take = async (name: string, amount: number): Promise<void> => {
      const shard = this.#shardOf(name, shards);
      const left = Number((await shard.get(SUPPLIES + name)) ?? 0);
      if (left < amount) throw new NotEnough(`${name} has ${left} left, not ${amount}`);
      await shard.put(SUPPLIES + name, String(left - amount));
    };
    for (const { dish, quantity } of items) await take(`portions/${merchantId}/${dish}`, quantity);
    await take(`couriers/${district}`, 1);
    await take(`money/${customerId}`, totalCents);
    await take(`money/${merchantId}`, -totalCents);
    const own = this.#shardOf(order.id, shards);
    for (const [key, value] of entriesOf(order)) await own.put(key, value);
  }

  #shardOf(name: string, shards: Shards): KvHandle {
    return shards[this.#orders.shardOf(name)]!;
  }
}

class NotEnough extends Error {}

/** What an order service answers beside what it does for plain orders. */
export const PURCHASE_ROUTES = ["PUT /purchases/:id", "PUT /supplies", "GET /supplies"] as const;

const PARAMS = { type: "object", properties: { id: ID_SCHEMA } };
const SUPPLIES_SCHEMA = {
  type: "object",
  minProperties: 1,
  maxProperties: 100,
  propertyNames: { pattern: "^(money|portions|couriers)/.{1,200}$" },
  additionalProperties: { type: "integer", minimum: 0, maximum: 1_000_000_000 },
};

export function purchaseApi(purchases: Purchases): ApiRoutes<(typeof PURCHASE_ROUTES)[number]> {
  return {
    "PUT /purchases/:id": {
      schemas: { params: PARAMS, body: ORDER_REQUEST_SCHEMA },
      handle: async ({ body, params }) => {
        const purchase = await purchases.buy(params["id"]!, body as OrderRequest);
        return purchase.kind === "not-enough" ? problem(409, purchase.reason) : placed(purchase);
      },
    },
    "PUT /supplies": {
      schemas: { body: SUPPLIES_SCHEMA },
      handle: async ({ body }) => {
        const kind = await purchases.supply(body as Supplies);
        if (kind === "committed") return answered(200, body);
        if (kind === "rejected") return problem(503, "nothing was supplied");
        return unknownPlacement("the stores did not answer", undefined);
      },
    },
    "GET /supplies": {
      schemas: {},
      handle: async () => answered(200, await purchases.supplies()),
    },
  };
}
