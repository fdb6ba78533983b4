import { failureReason } from "@quorate/load-balancer/internal";
import type { Clock, Timer } from "@quorate/runtime";
import { timeOrderedId } from "@quorate/runtime/internal";
import { Pool } from "undici";
import { pacedConnector } from "./paced-connector.ts";
import { generateReviews } from "./order-generator.ts";
import type { ReviewRequest } from "../reviews.ts";
import type { OrderRequest } from "../orders.ts";

/** The outcomes of a workload's orders so far. */
export interface WorkloadCounts {
  readonly acknowledged: number;
  readonly rejected: number;
  readonly unknown: number;
  readonly failed: number;
  /** Orders that were skipped because `MAX_IN_FLIGHT` orders were in flight. */
  readonly held: number;
}

const TICK_MS = 20;
/**
 * Maximum orders in flight. It is reached when a shard has no leader, and further orders are
 * skipped.
 */
export const MAX_IN_FLIGHT = 256;

/** One order in this many is delivered by a courier. */
const DELIVERY_EVERY = 20;
/** One placed order in this many is reviewed. */
const REVIEW_EVERY = 5;
/** One customer in this many reads the merchant's menu. */
const MENU_READ_EVERY = 5;

/** An open-loop load: places orders by PUT at a fixed rate, reviews some, and reads some menus. */
export class Workload implements AsyncDisposable {
  readonly #caller: HttpCaller;
  readonly #orders: Iterator<OrderRequest, never>;
  readonly #reviews = generateReviews("workload");
  readonly #perSecond: number;
  readonly #clock: Clock;
  readonly #counts = { acknowledged: 0, rejected: 0, unknown: 0, failed: 0, held: 0 };
  #inFlight = 0;
  #sent = 0;
  #timer: Timer;

  /** Starts immediately. */
  constructor(url: string, orders: Iterator<OrderRequest, never>, perSecond: number, clock: Clock) {
    this.#caller = new HttpCaller(url, MAX_IN_FLIGHT, clock);
    this.#orders = orders;
    this.#perSecond = perSecond;
    this.#clock = clock;
    this.#timer = this.#scheduleTick(clock.now());
  }

  get counts(): WorkloadCounts {
    return { ...this.#counts };
  }

  /** Stops sending, and waits for the requests in flight. */
  async [Symbol.asyncDispose](): Promise<void> {
    this.#timer.cancel();
    await this.#caller[Symbol.asyncDispose]();
  }

  #scheduleTick(startedAtMs: number): Timer {
    return this.#clock.setTimer(TICK_MS, () => {
      const due = Math.floor(((this.#clock.now() - startedAtMs) * this.#perSecond) / 1_000);
      for (; this.#sent < due; this.#sent++) {
        if (this.#inFlight < MAX_IN_FLIGHT) void this.#place();
        else this.#counts.held++;
      }
      this.#timer = this.#scheduleTick(startedAtMs);
    });
  }

  async #place(): Promise<void> {
    this.#inFlight++;
    const request = this.#orders.next().value;
    const readsMenu = this.#sent % MENU_READ_EVERY === 0;
    const order = this.#sent % DELIVERY_EVERY === 0 ? { ...request, delivery: true } : request;
    const { outcome } = await this.#caller.place(order, timeOrderedId());
    this.#counts[outcome.kind]++;
    if (outcome.kind === "acknowledged" && this.#counts.acknowledged % REVIEW_EVERY === 0) {
      const review = this.#caller.review(outcome.id, this.#reviews.next().value);
      await review.catch(() => {}); // Only orders are counted.
    }
    if (readsMenu) await this.#readMenu(request).catch(() => {});
    this.#inFlight--;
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
 * The outcome of an order, as its HTTP client sees it.
 *
 * - `acknowledged`: the order was placed under `id`.
 * - `rejected`: the order was not placed.
 * - `unknown`: the order may or may not be placed.
 * - `failed`: the gateway sent an unexpected response.
 */
export type CallOutcome =
  | { readonly kind: "acknowledged"; readonly id: string }
  | { readonly kind: "rejected" | "unknown" | "failed"; readonly reason: string };

/** An order's outcome and timing. */
export interface Call {
  readonly outcome: CallOutcome;
  readonly sentAtMs: number;
  readonly endedAtMs: number;
}

/**
 * Longer than the gateway's timeout, whose response is more informative than a closed connection.
 */
const TIMEOUT_MS = 15_000;
const MAX_REVIEW_ATTEMPTS = 5;

/** An HTTP client for a gateway, with persistent connections. It never retries an order. */
export class HttpCaller implements AsyncDisposable {
  readonly #pool: Pool;
  readonly #clock: Clock;

  /** @param connections Maximum concurrent requests. Further requests wait. */
  constructor(url: string, connections: number, clock: Clock) {
    const timeouts = { headersTimeout: TIMEOUT_MS, bodyTimeout: TIMEOUT_MS };
    this.#pool = new Pool(url, { connections, connect: pacedConnector(), ...timeouts });
    this.#clock = clock;
  }

  /** Places an order: by an idempotent PUT if `id` is given, otherwise by POST. */
  async place(order: OrderRequest, id?: string): Promise<Call> {
    const sentAtMs = this.#clock.now();
    const sent =
      id === undefined ? this.#send("POST", "/orders", order) : this.put(`/orders/${id}`, order);
    const outcome = await sent.then((response) => outcomeOf(response, id), failure);
    return { outcome, sentAtMs, endedAtMs: this.#clock.now() };
  }

  /** Saves a review, and retries after 503 and 504. Throws if that does not succeed. */
  async review(id: string, review: ReviewRequest): Promise<void> {
    for (let attempt = 1; ; attempt++) {
      const { status, detail } = await this.put(`/orders/${id}/review`, review);
      if (status === 200) return;
      if (attempt < MAX_REVIEW_ATTEMPTS && status >= 503) continue;
      throw new Error(`the review of ${id} failed with status ${status}: ${detail}`);
    }
  }

  /** Waits for the requests in flight. */
  async [Symbol.asyncDispose](): Promise<void> {
    await this.#pool.close();
  }

  put(path: string, body: object): Promise<JsonResponse> {
    return this.#send("PUT", path, body);
  }

  get(path: string): Promise<JsonResponse> {
    return this.#send("GET", path);
  }

  /**
   * Avoids a stream per response, because the load shares its CPUs with the cluster that it
   * measures.
   */
  async #send(
    method: "GET" | "PUT" | "POST",
    path: string,
    content?: object,
  ): Promise<JsonResponse> {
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

/** The fields of a JSON response body, and the HTTP status. */
export interface JsonResponse {
  readonly status: number;
  readonly id?: string;
  readonly detail?: string;
}

/** @param putId The ID of a PUT. Only a PUT can find that its order already exists. */
function outcomeOf({ status, id = "", detail }: JsonResponse, putId?: string): CallOutcome {
  const reason = `${status}: ${detail}`;
  if (status === 201 || (status === 200 && putId !== undefined))
    return { kind: "acknowledged", id };
  if (status === 503) return { kind: "rejected", reason };
  if (status === 504) return { kind: "unknown", reason };
  return { kind: "failed", reason };
}

/** A request is known not to have arrived only if the connection failed. */
function failure(error: Error): CallOutcome {
  const wasNotSent = failureReason(error) === "connect";
  return { kind: wasNotSent ? "rejected" : "unknown", reason: error.message };
}
