import type { ShardLocator } from "./shard-locator.ts";
import type { HeldLock, Lock } from "@quorate/distributed-lock";
import { type KvClient, put, remove, utf8, value, version, withPrefix } from "@quorate/kv";
import { type Clock, pause, pick, type Random } from "@quorate/runtime";
import type { OrderEvents } from "./events.ts";
import { WAITING } from "./orders.ts";

/** The name of the lock whose holder dispatches couriers. */
export const DISPATCH_LOCK = "dispatch";
/** Key prefix of deliveries: `deliveries/ORDER_ID`. */
export const DELIVERIES = "deliveries/";
/** The key, in each shard, of the highest fencing token that a dispatch has used. */
const FENCE = "fences/dispatch";
/** Tokens are padded to this width, so that byte order equals numeric order. */
const TOKEN_DIGITS = 20;
const COURIERS: readonly string[] = Array.from({ length: 12 }, (_, at) => `courier-${at + 1}`);
/** Delay before a dispatcher requests the lock again after a failure. */
const RETRY_MS = 500;

/** The assignment of a courier to an order. */
export interface Delivery {
  readonly courier: string;
  /** The dispatcher's fencing token, in decimal. */
  readonly token: string;
  /** ISO 8601, UTC. Absent in deliveries that early versions wrote. */
  readonly dispatchedAt?: string;
}

/**
 * The outcome of a dispatch.
 *
 * - `dispatched`: the courier was assigned.
 * - `taken`: the order already has a courier, or does not need one.
 * - `stale-token`: the shard has seen a higher token, so the caller has lost the lock.
 * - `unknown`: the courier may or may not be assigned, now or later.
 */
export type DispatchOutcome = "dispatched" | "taken" | "stale-token" | "unknown";

/** The methods of a shard's client that deliveries need. */
export type DeliveryKv = Pick<KvClient, "transaction" | "get" | "range" | "watch">;

/** Returns the highest token that any shard has accepted, or 0. */
export async function highestToken(stores: ReadonlyMap<string, DeliveryKv>): Promise<number> {
  const fences = await Promise.all([...stores.values()].map((store) => store.get(FENCE)));
  return Math.max(0, ...fences.map((fence) => (fence ? Number(utf8(fence.value)) : 0)));
}

/**
 * The deliveries, each stored in its order's shard. A shard rejects a fencing token that is lower
 * than one it has accepted.
 */
export class Deliveries {
  readonly #ring: ShardLocator;
  readonly #stores: ReadonlyMap<string, DeliveryKv>;
  readonly #clock: Clock;

  /** @param stores A client for each shard that `ring` can return, by shard name. */
  constructor(ring: ShardLocator, stores: ReadonlyMap<string, DeliveryKv>, clock: Clock) {
    this.#ring = ring;
    this.#stores = stores;
    this.#clock = clock;
  }

  get shards(): readonly string[] {
    return [...this.#stores.keys()];
  }

  /** Assigns a courier if the order needs one and the token is not stale. */
  async dispatch(orderId: string, courier: string, token: bigint): Promise<DispatchOutcome> {
    const fence = String(token).padStart(TOKEN_DIGITS, "0");
    const dispatchedAt = new Date(this.#clock.wallTime()).toISOString();
    const delivery: Delivery = { courier, token: String(token), dispatchedAt };
    // The compare tests for a stale token, so the dispatch is in `failure`. A value compare fails
    // on a missing key, which admits the shard's first token.
    const outcome = await this.#storeOf(orderId).transaction({
      compares: [value(FENCE, ">", fence)],
      success: [],
      failure: [
        {
          kind: "transaction",
          compares: [version(WAITING + orderId, ">", 0)],
          success: [
            put(FENCE, fence),
            put(DELIVERIES + orderId, JSON.stringify(delivery)),
            remove(WAITING + orderId),
          ],
          failure: [],
        },
      ],
    });
    if (outcome.kind !== "committed") return "unknown";
    const { succeeded: isStale, results } = outcome.result;
    if (isStale) return "stale-token";
    const [inner] = results;
    return inner?.kind === "transaction" && inner.succeeded ? "dispatched" : "taken";
  }

  /** @throws {KvError} `unavailable`. */
  async find(orderId: string): Promise<Delivery | undefined> {
    const found = await this.#storeOf(orderId).get(DELIVERIES + orderId);
    return found && (JSON.parse(utf8(found.value)) as Delivery);
  }

  /**
   * Yields the IDs of a shard's orders that need a courier: first the existing ones, then new ones
   * until the signal aborts. An order may have got its courier by the time it is yielded.
   *
   * @throws {KvError} if the shard cannot be read or watched.
   */
  async *waiting(shard: string, signal: AbortSignal): AsyncGenerator<string> {
    const kv = this.#stores.get(shard)!;
    const all = withPrefix(WAITING);
    const { kvs, revision } = await kv.range(all, { keysOnly: true, signal });
    for (const { key } of kvs) yield utf8(key).slice(WAITING.length);
    const changes = { startRevision: revision + 1, noDeletes: true, signal };
    for await (const { events } of kv.watch(all, changes)) {
      for (const { kv: added } of events) yield utf8(added.key).slice(WAITING.length);
    }
  }

  /** Counts the orders that need a courier. @throws {KvError} `unavailable`. */
  async countWaiting(): Promise<number> {
    const count = (kv: DeliveryKv) => kv.range(withPrefix(WAITING), { countOnly: true });
    const counts = await Promise.all([...this.#stores.values()].map(count));
    return counts.reduce((sum, { count: waiting }) => sum + waiting, 0);
  }

  #storeOf(orderId: string): DeliveryKv {
    return this.#stores.get(this.#ring.locate(orderId))!;
  }
}

/**
 * Assigns couriers to waiting orders while it holds the lock. The lock avoids wasted work. Safety
 * comes from the fencing token, which the shards check on every write.
 */
export class Dispatcher {
  readonly #id: string;
  readonly #lock: Lock;
  readonly #deliveries: Deliveries;
  readonly #clock: Clock;
  readonly #random: Random;
  readonly #events: OrderEvents | undefined;
  readonly #stopping = new AbortController();
  readonly #work: Promise<void>;
  #token = 0n;

  /** Starts waiting for the lock immediately. */
  constructor(
    id: string,
    lock: Lock,
    deliveries: Deliveries,
    {
      clock,
      random,
      events,
    }: { readonly clock: Clock; readonly random: Random; readonly events: OrderEvents | undefined },
  ) {
    this.#id = id;
    this.#lock = lock;
    this.#deliveries = deliveries;
    this.#clock = clock;
    this.#random = random;
    this.#events = events;
    this.#work = this.#run();
  }

  async stop(): Promise<void> {
    this.#stopping.abort();
    await this.#work;
  }

  /**
   * Dispatches one order with the last token that this dispatcher held, without checking the lock.
   * This simulates a process that was paused between the check and the write.
   */
  dispatchBlindly(orderId: string): Promise<DispatchOutcome> {
    return this.#dispatch(orderId, this.#token);
  }

  async #run(): Promise<void> {
    const { signal } = this.#stopping;
    // A standby waits for as long as the holder runs.
    const options = { signal, metadata: this.#id, waitMs: Infinity };
    while (!signal.aborted) {
      try {
        await this.#lock.run((held) => this.#serve(held), options);
      } catch {
        // The lock was lost or a store is unreachable. Another dispatcher may be able to take over.
      }
      await pause(this.#clock, RETRY_MS, [signal]);
    }
  }

  /** Serves all shards until one fails. It then returns, which releases the lock. */
  async #serve({ token, signal }: HeldLock): Promise<void> {
    this.#token = token;
    const failed = new AbortController();
    const aborted = AbortSignal.any([signal, this.#stopping.signal, failed.signal]);
    const events = this.#events;
    const serving = events
      ? [events.relay(aborted), events.sendCouriers((id) => this.#dispatch(id, token), aborted)]
      : this.#deliveries.shards.map((shard) => this.#serveShard(shard, token, aborted));
    await Promise.allSettled(serving.map((each) => each.finally(() => failed.abort())));
  }

  async #serveShard(shard: string, token: bigint, signal: AbortSignal): Promise<void> {
    for await (const orderId of this.#deliveries.waiting(shard, signal)) {
      const dispatched = await this.#dispatch(orderId, token);
      if (dispatched === "stale-token" || dispatched === "unknown") return;
    }
  }

  #dispatch(orderId: string, token: bigint): Promise<DispatchOutcome> {
    return this.#deliveries.dispatch(orderId, pick(this.#random, COURIERS), token);
  }
}
