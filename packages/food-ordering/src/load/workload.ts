import { failureReason } from "@quorate/load-balancer";
import { type Clock, type Timer, timeOrderedId } from "@quorate/runtime";
import { Pool } from "undici";
import { generateReviews } from "./order-generator.ts";
import type { ReviewRequest } from "../reviews.ts";
import type { OrderRequest } from "../orders.ts";

/** How the orders of a workload ended, so far. */
export interface WorkloadCounts {
  readonly acknowledged: number;
  readonly rejected: number;
  readonly unknown: number;
  readonly failed: number;
  /** Not sent, since as many as may were under way. */
  readonly held: number;
}

const TICK_MS = 20;
/** Most orders under way; a cluster without a leader holds up this many, and the rest are not sent. */
export const MAX_UNDER_WAY = 256;

/** Every so many-th order is brought by a courier. */
const DELIVERY_EVERY = 20;
/** Every so many-th order that was placed is reviewed. */
const REVIEW_EVERY = 5;
/** One customer in this many reads the merchant's menu. */
const MENU_READ_EVERY = 5;

/** Puts orders, each under an id of its own, at a steady rate, whatever becomes of them; some are reviewed. */
export class Workload implements AsyncDisposable {
  readonly #caller: HttpCaller;
  readonly #orders: Iterator<OrderRequest, never>;
  readonly #reviews = generateReviews("workload");
  readonly #perSecond: number;
  readonly #clock: Clock;
  readonly #counts = { acknowledged: 0, rejected: 0, unknown: 0, failed: 0, held: 0 };
  #underWay = 0;
  #sent = 0;
  #timer: Timer;

  /** Begins at once. */
  constructor(url: string, orders: Iterator<OrderRequest, never>, perSecond: number, clock: Clock) {
    this.#caller = new HttpCaller(url, MAX_UNDER_WAY, clock);
    this.#orders = orders;
    this.#perSecond = perSecond;
    this.#clock = clock;
    this.#timer = this.#goOn(clock.now());
  }

  get counts(): WorkloadCounts {
    return { ...this.#counts };
  }

  /** Sends no more, and waits for what is under way. */
  async [Symbol.asyncDispose](): Promise<void> {
    this.#timer.cancel();
    await this.#caller[Symbol.asyncDispose]();
  }

  #goOn(startedAtMs: number): Timer {
    return this.#clock.setTimer(TICK_MS, () => {
      const due = Math.floor(((this.#clock.now() - startedAtMs) * this.#perSecond) / 1_000);
      for (; this.#sent < due; this.#sent++) {
        if (this.#underWay < MAX_UNDER_WAY) void this.#place();
        else this.#counts.held++;
      }
      this.#timer = this.#goOn(startedAtMs);
    });
  }

  async #place(): Promise<void> {
    this.#underWay++;
    const request = this.#orders.next().value;
    const readsMenu = this.#sent % MENU_READ_EVERY === 0;
    const order = this.#sent % DELIVERY_EVERY === 0 ? { ...request, delivery: true } : request;
    const { outcome } = await this.#caller.place(order, timeOrderedId());
    this.#counts[outcome.kind]++;
    if (outcome.kind === "acknowledged" && this.#counts.acknowledged % REVIEW_EVERY === 0) {
      const review = this.#caller.review(outcome.id, this.#reviews.next().value);
      await review.catch(() => {}); // customers do not insist
    }
    if (readsMenu) await this.#readMenu(request).catch(() => {});
    this.#underWay--;
  }

  /** Reads a merchant through the cache, and creates the merchant if it does not exist. */
  async #readMenu({ merchantId, district, items }: OrderRequest): Promise<void> {
    const path = `/merchants/${merchantId}`;
    if ((await this.#caller.get(path)).status !== 404) return;
    const menu = items.map(({ dish, priceCents }) => ({ dish, priceCents }));
    await this.#caller.put(path, { name: merchantId, district, menu });
  }
}

/**
 * What a caller knows after it tried to place an order over HTTP.
 *
 * - `acknowledged`: it was placed, under `id`.
 * - `rejected`: it was not, and will not be.
 * - `unknown`: it may have been.
 * - `failed`: an answer that no gateway should give.
 */
export type CallOutcome =
  | { readonly kind: "acknowledged"; readonly id: string }
  | { readonly kind: "rejected" | "unknown" | "failed"; readonly reason: string };

export interface Call {
  readonly outcome: CallOutcome;
  readonly sentAtMs: number;
  readonly endedAtMs: number;
}

/** Above the gateway's own: it says more than a connection that was given up. */
const TIMEOUT_MS = 15_000;
const MAX_REVIEW_ATTEMPTS = 5;

/** Places orders at a gateway, over connections that are kept. No order is tried again. */
export class HttpCaller implements AsyncDisposable {
  readonly #pool: Pool;
  readonly #clock: Clock;

  /** @param connections most calls at once; more wait */
  constructor(url: string, connections: number, clock: Clock) {
    const timeouts = { headersTimeout: TIMEOUT_MS, bodyTimeout: TIMEOUT_MS };
    this.#pool = new Pool(url, { connections, ...timeouts });
    this.#clock = clock;
  }

  /** @param id under which to put the order: then the request is idempotent, else a POST */
  async place(order: OrderRequest, id?: string): Promise<Call> {
    const sentAtMs = this.#clock.now();
    const sent =
      id === undefined ? this.#send("POST", "/orders", order) : this.put(`/orders/${id}`, order);
    const outcome = await sent.then((answer) => outcomeOf(answer, id), failure);
    return { outcome, sentAtMs, endedAtMs: this.#clock.now() };
  }

  /** Reviews an order: tried again, since it can be repeated, until it is written or refused. */
  async review(id: string, review: ReviewRequest): Promise<void> {
    for (let attempt = 1; ; attempt++) {
      const { status, detail } = await this.put(`/orders/${id}/review`, review);
      if (status === 200) return;
      if (attempt < MAX_REVIEW_ATTEMPTS && status >= 503) continue;
      throw new Error(`the review of ${id} was answered with ${status}: ${detail}`);
    }
  }

  /** Waits for what is under way. */
  async [Symbol.asyncDispose](): Promise<void> {
    await this.#pool.close();
  }

  put(path: string, body: object): Promise<Answer> {
    return this.#send("PUT", path, body);
  }

  get(path: string): Promise<Answer> {
    return this.#send("GET", path);
  }

  /** Without a stream for each answer: the load shares its processors with what it measures. */
  async #send(method: "GET" | "PUT" | "POST", path: string, content?: object): Promise<Answer> {
    const body = content ? JSON.stringify(content) : null;
    const chunks: Buffer[] = [];
    let status = 0;
    await new Promise((resolve, reject) => {
      this.#pool.dispatch(
        { method, path, body, headers: content ? ["content-type", "application/json"] : null },
        {
          onRequestStart: () => {},
          onResponseStart: (_, code) => void (status = code),
          onResponseData: (_, chunk) => void chunks.push(chunk),
          onResponseEnd: resolve,
          onResponseError: (_, error) => reject(error),
        },
      );
    });
    return Object.assign(JSON.parse(Buffer.concat(chunks).toString()) as object, { status });
  }
}

export interface Answer {
  readonly status: number;
  readonly id?: string;
  readonly detail?: string;
}

/** @param put the id under which it was put: only then it may have been there already */
function outcomeOf({ status, id = "", detail }: Answer, put?: string): CallOutcome {
  const reason = `${status}: ${detail}`;
  if (status === 201 || (status === 200 && put !== undefined)) return { kind: "acknowledged", id };
  if (status === 503) return { kind: "rejected", reason };
  if (status === 504) return { kind: "unknown", reason };
  return { kind: "failed", reason };
}

/** Only what had no connection surely did not reach anybody. */
function failure(error: Error): CallOutcome {
  const wasNotSent = failureReason(error) === "connect";
  return { kind: wasNotSent ? "rejected" : "unknown", reason: error.message };
}
