import { scan, utf8, withPrefix } from "@quorate/kv";
import { type Clock, pause, type Random, systemClock, systemRandom } from "@quorate/runtime";
import { messageOf } from "@quorate/runtime/options/internal";
import {
  createTransactions,
  kv,
  kvDecisions,
  type KvHandle,
  type Participant,
  type TransactionKv,
  type Transactions,
  type TransactionsDependencies,
  TransactionsError,
} from "@quorate/transactions";
import { rejectedBeforeWrite } from "../rejection.ts";
import {
  entriesOf,
  newOrder,
  type Order,
  type OrderRequest,
  ORDERS,
  type OrderStore,
  type Placement,
} from "../orders.ts";

/** Amounts by name: `money/OWNER` in cents, `portions/MERCHANT/DISH` and `couriers/DISTRICT`. */
export type Supplies = Readonly<Record<string, number>>;

/** The outcome of a purchase. `not-enough` means that nothing was changed. */
export type Purchase = Placement | { readonly kind: "not-enough"; readonly reason: string };

type Shards = Readonly<Record<string, KvHandle>>;

/** Key prefix of supplies. Each is stored in the shard that owns its name. */
const SUPPLIES = "supplies/";
/** Key prefix of the markers for paid orders: `paid/ID`, in the order's shard. */
const PAID = "paid/";
/**
 * A purchase that is undecided for this long is presumed abandoned, and another service resolves
 * it.
 */
const OVERDUE_MS = 5_000;
const ATTEMPT_TIMEOUT_MS = 2_000;
const PURCHASE_TIMEOUT_MS = 4_000;
const RESOLVE_INTERVAL_MS = 30_000;
/** Maximum random delay before a conflicting purchase is retried. */
const RETRY_MS = 50;

/**
 * Paid orders. One distributed transaction takes the portions and a courier, transfers the money,
 * and stores the order.
 */
export class Purchases {
  readonly #orders: OrderStore;
  readonly #stores: ReadonlyMap<string, TransactionKv>;
  readonly #clock: Clock;
  readonly #random: Random;
  readonly #transactions: Transactions<Record<string, Participant<KvHandle>>>;

  /** @param coordination The store that records the commit decisions. */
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
      resolveEveryMs: RESOLVE_INTERVAL_MS,
    };
    this.#transactions = createTransactions(options, { clock, random });
  }

  /** Starts to resolve the transactions that crashed services left behind. */
  start(): Promise<void> {
    return this.#transactions.start();
  }

  stop(): Promise<void> {
    return this.#transactions.stop();
  }

  /** Places and pays for an order. Repeated calls with the same ID do so at most once. */
  async buy(id: string, request: OrderRequest): Promise<Purchase> {
    const order = newOrder(id, this.#clock.wallTime(), request);
    const deadlineMs = this.#clock.now() + PURCHASE_TIMEOUT_MS;
    for (let isFirst = true; ; isFirst = false) {
      let earlier;
      try {
        earlier = await this.#orders.repeated(order);
      } catch (error) {
        const rejection = rejectedBeforeWrite(error);
        // An earlier attempt may have ended as `repeated`, so a rejection could be wrong.
        return isFirst ? rejection : { ...rejection, kind: "unknown", id };
      }
      if (earlier) return earlier.kind === "repeated" ? this.#ifPaid(id, earlier) : earlier;
      const work = (shards: Shards): Promise<void> => this.#take(order, shards);
      const outcome = await this.#transactions.run(work, { id, timeoutMs: ATTEMPT_TIMEOUT_MS });
      if (outcome.kind === "committed") return { kind: "placed", order };
      if (outcome.kind === "unknown") return { ...outcome, kind: "unknown" };
      // `rejected` has its own reason. `repeated` has none: another run with this ID has committed,
      // and the next iteration looks for its order.
      const { reason, cause } = {
        reason: "an earlier request has committed, but the order is not visible yet",
        cause: undefined,
        ...outcome,
      };
      if (cause instanceof NotEnough) return { kind: "not-enough", reason: cause.message };
      if (this.#clock.now() >= deadlineMs) {
        return outcome.kind === "repeated"
          ? { kind: "unknown", reason, id }
          : { kind: "rejected", reason };
      }
      // A concurrent purchase used the same supplies.
      await pause(this.#clock, this.#random.next() * RETRY_MS, []);
    }
  }

  /** Sets the given supplies atomically. */
  async supply(supplies: Supplies): Promise<"committed" | "rejected" | "unknown"> {
    const { kind } = await this.#transactions.run(async (shards) => {
      for (const [name, amount] of Object.entries(supplies)) {
        await this.#shardOf(name, shards).put(SUPPLIES + name, String(amount));
      }
    });
    return kind === "repeated" ? "committed" : kind;
  }

  /**
   * Reads all supplies, shard by shard, so the result is not a snapshot.
   *
   * @throws {KvError} `unavailable`.
   */
  async supplies(): Promise<Supplies> {
    const found: [name: string, amount: number][] = [];
    for (const store of this.#stores.values()) {
      for await (const { key, value } of scan(store, withPrefix(SUPPLIES))) {
        found.push([utf8(key).slice(SUPPLIES.length), Number(utf8(value))]);
      }
    }
    return Object.fromEntries(found);
  }

  /** An identical order that was placed without payment must not pass as a completed purchase. */
  async #ifPaid(id: string, repeated: Placement): Promise<Placement> {
    try {
      if (await this.#stores.get(this.#orders.shardOf(id))!.get(PAID + id)) return repeated;
      // Earlier releases wrote no marker.
      return (await this.#transactions.outcome(id)) === "committed"
        ? repeated
        : { kind: "id-taken" };
    } catch (error) {
      if (error instanceof TransactionsError && error.code === "expired")
        return { kind: "id-taken" };
      return { kind: "unknown", reason: messageOf(error), id };
    }
  }

  async #take(order: Order, shards: Shards): Promise<void> {
    const { merchantId, customerId, district, items, totalCents } = order;
    const take = async (name: string, amount: number): Promise<void> => {
      const shard = this.#shardOf(name, shards);
      const left = Number((await shard.get(SUPPLIES + name)) ?? 0);
      if (left < amount)
        throw new NotEnough(`${name} has ${left} left, but the order needs ${amount}`);
      await shard.put(SUPPLIES + name, String(left - amount));
    };
    const takeAll = async (): Promise<void> => {
      for (const { dish, quantity } of items)
        await take(`portions/${merchantId}/${dish}`, quantity);
      await take(`couriers/${district}`, 1);
      await take(`money/${customerId}`, totalCents);
      await take(`money/${merchantId}`, -totalCents);
    };
    const own = this.#shardOf(order.id, shards);
    // The commit validates this read, so it cannot replace an order that was placed after the check
    // in `buy`. The next iteration there reports that order.
    const [existing] = await Promise.all([own.get(ORDERS + order.id), takeAll()]);
    if (existing !== undefined) throw new Error("the ID has an order");
    for (const [key, value] of entriesOf(order)) await own.put(key, value);
    await own.put(PAID + order.id, "true");
  }

  #shardOf(name: string, shards: Shards): KvHandle {
    return shards[this.#orders.shardOf(name)]!;
  }
}

class NotEnough extends Error {}
