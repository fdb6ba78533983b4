import { pause, pick, seededRandom, systemClock, timeOrderedId } from "@quorate/runtime";
import { randomUUID } from "node:crypto";
import type { OrderRequest, OrderStore } from "../orders.ts";
import type { Supplies } from "../service/purchases.ts";
import { lastSeen } from "./faults.ts";
import type { HttpCaller } from "../load/workload.ts";

/** What became of the money of purchases, whose service was killed in the middle. */
export interface KeptBooks {
  readonly purchases: number;
  /** Whether the callers know of exactly these, and no cent was lost or made. */
  readonly isBalanced: boolean;
}

const CUSTOMERS = 4;
/** Of each customer at first; and as many portions and couriers. */
const CENTS = 1_000_000;
const PRICE_CENTS = 1_320;
const DISTRICT = "Altona";
const DISH = "Ramen";
const MAX_PURCHASES = 500;
const PAUSE_MS = 20;

/** Buys dishes, one after the other, with money that it has given to a few customers. */
export class Buyer {
  readonly #caller: HttpCaller;
  readonly #customers: readonly string[];
  readonly #merchant: string;
  readonly #bought: string[] = [];

  constructor(caller: HttpCaller) {
    const run = randomUUID().slice(0, 8);
    this.#caller = caller;
    this.#merchant = `cook-${run}`;
    this.#customers = Array.from({ length: CUSTOMERS }, (_, at) => `buyer-${run}-${at}`);
  }

  /** Until the signal aborts. What has no known outcome is asked for again, under the same id. */
  async run(signal: AbortSignal): Promise<void> {
    const money = this.#customers.map((customer) => [`money/${customer}`, CENTS] as const);
    const portions = `portions/${this.#merchant}/${DISH}`;
    const others = { [portions]: CENTS, [`couriers/${DISTRICT}`]: CENTS };
    await this.#insist("/supplies", { ...Object.fromEntries(money), ...others });
    const random = seededRandom("buyer");
    while (!signal.aborted && this.#bought.length < MAX_PURCHASES) {
      const id = timeOrderedId();
      const order: OrderRequest = {
        merchantId: this.#merchant,
        customerId: pick(random, this.#customers),
        district: DISTRICT,
        delivery: true,
        items: [{ dish: DISH, quantity: 1, priceCents: PRICE_CENTS }],
      };
      await this.#insist(`/purchases/${id}`, order);
      this.#bought.push(id);
      await pause(systemClock, PAUSE_MS, [signal]);
    }
  }

  /** Looks until what the dead have left behind is ended. */
  check(orders: Pick<OrderStore, "ofMerchant">): Promise<KeptBooks> {
    return lastSeen(
      async () => {
        const placed = (await orders.ofMerchant(this.#merchant, MAX_PURCHASES + 1)).orders;
        const left = (await this.#caller.get("/supplies")) as object as Supplies;
        const moneyOf = (who: string): number => left[`money/${who}`] ?? 0;
        const earned = placed.length * PRICE_CENTS;
        const unspent = this.#customers.reduce((sum, customer) => sum + moneyOf(customer), 0);
        const isBalanced =
          moneyOf(this.#merchant) === earned && unspent === CUSTOMERS * CENTS - earned;
        const bought = this.#bought.toSorted().toReversed();
        const areKnown = placed.map(({ id }) => id).join() === bought.join();
        return { purchases: placed.length, isBalanced: isBalanced && areKnown };
      },
      ({ isBalanced }) => isBalanced,
    );
  }

  async #insist(path: string, body: object): Promise<void> {
    await lastSeen(
      () => this.#caller.put(path, body).catch(() => undefined),
      (answer) => answer !== undefined && answer.status < 300,
    );
  }
}
