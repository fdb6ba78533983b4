/** Order events and courier jobs, for clusters that have a message queue. */
import { type KvClient, utf8 } from "@quorate/kv";
import { kvSource } from "@quorate/kv/stream";
import type { QueueClient } from "@quorate/message-queue";
import { emitWarning } from "@quorate/runtime/internal";
import type { Batch, Source } from "@quorate/stream";
import type { DispatchOutcome } from "./deliveries.ts";
import { type Order, ORDERS } from "./orders.ts";

/**
 * The event for a placed order. The events of a shard form a chain: each `after` is the previous
 * event's `revision`. A reader detects duplicates and gaps by that.
 */
interface OrderEvent {
  readonly order: Order;
  readonly shard: string;
  /** The shard revision of the previous order. `revision` is that of this order. */
  readonly after: number;
  readonly revision: number;
}

/** A reader's position in the topic and in one shard. */
interface Position {
  readonly offset: number;
  readonly revision: number;
}

const EVENTS = "orders";
const COURIERS = "couriers";
/** Key prefix, in the coordination store, of the revision up to which each shard is published. */
const RELAYED = "relayed/";
/**
 * A shard's position is saved after this many revisions, which bounds the duplicates after a
 * failover.
 */
const SAVE_EVERY_REVISIONS = 1_000;
const WEEK_MS = 604_800_000;
/** The session timeout equals the lock's TTL. The attempts last through about a day of failures. */
const JOBS = {
  group: "dispatchers",
  concurrency: 8,
  sessionTimeoutMs: 3_000,
  attempts: 10_000,
  maxBackoffMs: 10_000,
  onWarning: (warning: Error): void => {
    // The session timeout is short, so every failover causes `revoked` and `unavailable` warnings.
    const code: unknown = Reflect.get(warning, "code");
    if (code === "revoked" || code === "unavailable") return;
    emitWarning("QUORATE_DISPATCHER", warning.message, { err: warning });
  },
};

/**
 * Publishes orders as events and deliveries as jobs. The shards remain the source of truth, and act
 * as a transactional outbox.
 */
export class OrderEvents {
  readonly #queue: QueueClient;
  readonly #stores: ReadonlyMap<string, KvClient>;
  readonly #coordination: KvClient;

  constructor(queue: QueueClient, stores: ReadonlyMap<string, KvClient>, coordination: KvClient) {
    this.#queue = queue;
    this.#stores = stores;
    this.#coordination = coordination;
  }

  /**
   * Publishes new orders until the signal aborts or a publish fails. Concurrent relays are
   * harmless, because readers skip duplicate events and a duplicate job has no effect.
   */
  async relay(signal: AbortSignal): Promise<void> {
    await this.#createTopics();
    const events = this.#queue.topic<OrderEvent>(EVENTS);
    const couriers = this.#queue.topic<string>(COURIERS);
    const saved = new Map<string, number>();
    for (const shard of this.#stores.keys()) {
      const found = await this.#coordination.get(RELAYED + shard);
      saved.set(shard, found ? Number(utf8(found.value)) : 0);
    }
    const positions = new Map(saved);
    const source = kvSource({
      stores: Object.fromEntries(this.#stores),
      prefix: ORDERS,
      allowOverwrites: true, // The acceptance test reports an order that was written twice.
      decode: (kv) => kv,
    });
    for await (const { split: shard = "", records } of await source.open({
      id: "relay",
      subtask: 0,
      subtasks: 1,
      positions,
      signal,
    })) {
      const published = records.flatMap(({ value, modRevision: revision }) => {
        const order = JSON.parse(utf8(value)) as Order;
        const event = events.publish({
          key: order.id,
          value: { order, shard, after: positions.get(shard)!, revision },
        });
        positions.set(shard, revision);
        return order.delivery ? [event, couriers.publish({ value: order.id })] : [event];
      });
      if ((await Promise.all(published)).some(({ kind }) => kind !== "committed")) return;
      if (positions.get(shard)! < saved.get(shard)! + SAVE_EVERY_REVISIONS) continue;
      saved.set(shard, positions.get(shard)!);
      await this.#coordination.put(RELAYED + shard, `${saved.get(shard)}`);
    }
  }

  /** Processes courier jobs until the signal aborts. A duplicate job has no effect. */
  async sendCouriers(
    dispatch: (orderId: string) => Promise<DispatchOutcome>,
    signal: AbortSignal,
  ): Promise<void> {
    await this.#createTopics();
    await this.#queue.topic<string>(COURIERS).work({ ...JOBS, signal }, async ({ value }) => {
      const dispatched = await dispatch(value);
      if (dispatched === "stale-token" || dispatched === "unknown") throw new Error(dispatched);
    }).done;
  }

  /**
   * Returns a stream source that emits each order once. Each shard is a split, so a lagging shard
   * holds back the watermark.
   */
  source<T>(decode: (order: Order) => T): Source<T> {
    return {
      open: ({ positions, signal }) =>
        this.#read(new Map(positions as Map<string, Position>), decode, signal),
    };
  }

  async *#read<T>(
    positions: Map<string, Position>,
    decode: (order: Order) => T,
    signal: AbortSignal,
  ): AsyncGenerator<Batch<T>> {
    await this.#createTopics();
    for (const split of this.#stores.keys()) {
      const position = positions.getOrInsert(split, { offset: 0, revision: 0 });
      yield { split, records: [], position };
    }
    // All shards share one topic, which is read in order, so the highest offset covers them all.
    const from = Math.max(...[...positions.values()].map(({ offset }) => offset));
    for await (const { value, offset } of this.#queue
      .topic<OrderEvent>(EVENTS)
      .read({ from, follow: true, signal })) {
      const { order, shard: split, after, revision } = value;
      // Skip a duplicate, and an event that follows a gap: the relay publishes it again in order.
      if (after !== positions.get(split)!.revision) continue;
      positions.set(split, { offset: offset + 1, revision });
      yield { split, records: [decode(order)], position: positions.get(split) };
    }
  }

  async #createTopics(): Promise<void> {
    await this.#queue.createTopic(EVENTS);
    await this.#queue.createTopic(COURIERS, { retention: { ageMs: WEEK_MS } });
  }
}
