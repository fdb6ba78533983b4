import type { ShardLocator } from "./shard-locator.ts";
import type { HeldLock, Lock } from "@quorate/distributed-lock";
import { type KvClient, put, remove, utf8, value, version, withPrefix } from "@quorate/kv";
import { type Clock, pause, pick, type Random } from "@quorate/runtime";
import type { OrderEvents } from "./events.ts";
import { WAITING } from "./orders.ts";

/** Whoever holds this lock sends the couriers. */
export const DISPATCH_LOCK = "dispatch";
/** Who brings an order: `deliveries/ID`. */
export const DELIVERIES = "deliveries/";
/** The newest token that any dispatch came with, in each shard. */
const FENCE = "fences/dispatch";
/** Wide enough for any token, so that the order of the bytes is that of the numbers. */
const TOKEN_DIGITS = 20;
const COURIERS: readonly string[] = Array.from({ length: 12 }, (_, at) => `courier-${at + 1}`);
/** Before it lines up again after something went wrong. */
const RETRY_MS = 500;

/** Who brings an order, and under which token of the lock he was sent. */
export interface Delivery {
  readonly courier: string;
  /** In decimal. */
  readonly token: string;
  /** When he was sent: ISO 8601, UTC. Absent in what was written before there was a live count. */
  readonly dispatchedAt?: string;
}

/**
 * - `dispatched`: the courier has it.
 * - `taken`: it has a courier already, or was never to have one.
 * - `stale-token`: somebody with a newer token dispatches: whoever asks has lost the lock.
 * - `unknown`: it may be dispatched now, or come to be.
 */
export type DispatchOutcome = "dispatched" | "taken" | "stale-token" | "unknown";

/** What is needed of a shard's store. */
export type DeliveryKv = Pick<KvClient, "transaction" | "get" | "range" | "watch">;

/** Returns the highest token that any shard has accepted, or 0. */
export async function highestToken(stores: ReadonlyMap<string, DeliveryKv>): Promise<number> {
  const fences = await Promise.all([...stores.values()].map((store) => store.get(FENCE)));
  return Math.max(0, ...fences.map((fence) => (fence ? Number(utf8(fence.value)) : 0)));
}

/** All deliveries, each in the shard of its order. No shard accepts a token that is older than one it has seen. */
export class Deliveries {
  readonly #ring: ShardLocator;
  readonly #stores: ReadonlyMap<string, DeliveryKv>;
  readonly #clock: Clock;

  /** @param stores of each shard of the ring, by its name */
  constructor(ring: ShardLocator, stores: ReadonlyMap<string, DeliveryKv>, clock: Clock) {
    this.#ring = ring;
    this.#stores = stores;
    this.#clock = clock;
  }

  get shards(): readonly string[] {
    return [...this.#stores.keys()];
  }

  /** Sends a courier, if the order waits for one, and nobody has come with a newer token. */
  async dispatch(orderId: string, courier: string, token: bigint): Promise<DispatchOutcome> {
    const fence = String(token).padStart(TOKEN_DIGITS, "0");
    const dispatchedAt = new Date(this.#clock.wallTime()).toISOString();
    const delivery: Delivery = { courier, token: String(token), dispatchedAt };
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
   * The orders of a shard that wait for a courier: those there are, and then each as it comes, until the
   * signal aborts. One may come that is not waiting any more.
   *
   * @throws {KvError} when the store cannot be read or watched for long.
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

  /** How many orders wait for a courier. @throws {KvError} `unavailable`. */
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
 * Sends couriers to the orders that wait for one, while it holds the lock: one dispatcher at a time. What
 * makes this safe is not that it believes to hold the lock, but that the orders refuse an older token.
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

  /** Lines up at once. */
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
   * Sends a courier to one order, under the token of the lock as it held it last, without a look whether it
   * still does: what a process does that was paused between the look and the write.
   */
  dispatchBlindly(orderId: string): Promise<DispatchOutcome> {
    return this.#dispatch(orderId, this.#token);
  }

  async #run(): Promise<void> {
    const { signal } = this.#stopping;
    while (!signal.aborted) {
      try {
        await this.#lock.run((held) => this.#serve(held), { signal, metadata: this.#id });
      } catch {
        // The lock was lost, or the stores are out of reach: in both cases others may do better.
      }
      await pause(this.#clock, RETRY_MS, [signal]);
    }
  }

  /** Until one of the shards cannot be served: then all is given up, and somebody lines up again. */
  async #serve({ token, signal }: HeldLock): Promise<void> {
    this.#token = token;
    const failed = new AbortController();
    const over = AbortSignal.any([signal, this.#stopping.signal, failed.signal]);
    const events = this.#events;
    const serving = events
      ? [events.relay(over), events.sendCouriers((id) => this.#dispatch(id, token), over)]
      : this.#deliveries.shards.map((shard) => this.#serveShard(shard, token, over));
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
