import { pause, pick, seededRandom, systemClock } from "@quorate/runtime";
import { timeOrderedId } from "@quorate/runtime/internal";
import { randomUUID } from "node:crypto";
import type { OrderRequest, OrderStore } from "../orders.ts";
import type { Supplies } from "../service/purchases.ts";
import { pollUntil } from "./faults.ts";
import type { HttpCaller } from "../load/workload.ts";

/** The result of the purchases, during which a service was killed. */
export interface PurchaseResult {
  readonly purchases: number;
  /** Whether exactly the acknowledged purchases are stored, and the total money is unchanged. */
  readonly isBalanced: boolean;
}

const CUSTOMERS = 4;
/** Each customer's initial balance. Also the initial number of portions and couriers. */
const CENTS = 1_000_000;
const PRICE_CENTS = 1_320;
const DISTRICT = "Altona";
const DISH = "Ramen";
const MAX_PURCHASES = 500;
const PAUSE_MS = 20;

/** Funds a few customers, and makes purchases for them one at a time. */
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

  /** Makes purchases until the signal aborts. Retries each under the same ID until it succeeds. */
  async run(signal: AbortSignal): Promise<void> {
    const money = this.#customers.map((customer) => [`money/${customer}`, CENTS] as const);
    const portions = `portions/${this.#merchant}/${DISH}`;
    const others = { [portions]: CENTS, [`couriers/${DISTRICT}`]: CENTS };
    await this.#putUntilAccepted("/supplies", { ...Object.fromEntries(money), ...others });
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
      await this.#putUntilAccepted(`/purchases/${id}`, order);
      this.#bought.push(id);
      await pause(systemClock, PAUSE_MS, [signal]);
    }
  }

  /**
   * Checks the balances. Polls, because transactions of a killed service may still be unresolved.
   */
  check(orders: Pick<OrderStore, "ofMerchant">): Promise<PurchaseResult> {
    return pollUntil(
      async () => {
        const placed = (await orders.ofMerchant(this.#merchant, MAX_PURCHASES + 1)).orders;
        const left = (await this.#caller.get("/supplies")) as object as Supplies;
        const moneyOf = (who: string): number => left[`money/${who}`] ?? 0;
        const earned = placed.length * PRICE_CENTS;
        const unspent = this.#customers.reduce((sum, customer) => sum + moneyOf(customer), 0);
        const isBalanced =
          moneyOf(this.#merchant) === earned && unspent === CUSTOMERS * CENTS - earned;
        // `ofMerchant` lists by descending ID.
        const bought = this.#bought.toSorted().toReversed();
        const areKnown = placed.map(({ id }) => id).join() === bought.join();
        return { purchases: placed.length, isBalanced: isBalanced && areKnown };
      },
      ({ isBalanced }) => isBalanced,
    );
  }

  async #putUntilAccepted(path: string, body: object): Promise<void> {
    await pollUntil(
      () => this.#caller.put(path, body).catch(() => undefined),
      (response) => response !== undefined && response.status < 300,
    );
  }
}
