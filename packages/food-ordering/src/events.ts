import { type KvClient, utf8 } from "@quorate/kv";
import { kvSource } from "@quorate/kv/stream";
import type { QueueClient } from "@quorate/message-queue";
import type { Batch, Source } from "@quorate/stream";
import type { DispatchOutcome } from "./deliveries.ts";
import { type Order, ORDERS } from "./orders.ts";

/** An order that was placed. It may be in the topic more than once: its revisions tell. */
interface OrderEvent {
  readonly order: Order;
  readonly shard: string;
  /** Of the shard's store: no other order was placed after `after` and up to `revision`. */
  readonly after: number;
  readonly revision: number;
}

/** How far a reader is in the topic, and in one shard. */
interface Position {
  readonly offset: number;
  readonly revision: number;
}

const EVENTS = "orders";
const COURIERS = "couriers";
/** In the coordination store, for each shard: the revision up to which all is in the topics. */
const RELAYED = "relayed/";
/** Whoever relays next repeats at most so many. */
const NOTED_EVERY = 1_000;
const WEEK_MS = 604_800_000;
/** A dispatcher is missed as soon as by its lock; and an order does not go without a courier for a day of trouble. */
const JOBS = {
  group: "dispatchers",
  concurrency: 8,
  sessionTimeoutMs: 3_000,
  attempts: 10_000,
  maxBackoffMs: 10_000,
};

/** Orders as events on a topic, and couriers as jobs. The stores stay the truth, and are the outbox. */
export class OrderEvents {
  readonly #queue: QueueClient;
  readonly #stores: ReadonlyMap<string, KvClient>;
  readonly #coordination: KvClient;

  constructor(queue: QueueClient, stores: ReadonlyMap<string, KvClient>, coordination: KvClient) {
    this.#queue = queue;
    this.#stores = stores;
    this.#coordination = coordination;
  }

  /** Publishes what the shards get, until the signal aborts. It does no harm if two do so at once. */
  async relay(signal: AbortSignal): Promise<void> {
    await this.#createTopics();
    const [events, couriers] = [
      this.#queue.topic<OrderEvent>(EVENTS),
      this.#queue.topic<string>(COURIERS),
    ];
    const noted = new Map<string, number>();
    for (const shard of this.#stores.keys()) {
      const found = await this.#coordination.get(RELAYED + shard);
      noted.set(shard, found ? Number(utf8(found.value)) : 0);
    }
    const positions = new Map(noted);
    const source = kvSource({
      stores: Object.fromEntries(this.#stores),
      prefix: ORDERS,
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
      if (positions.get(shard)! < noted.get(shard)! + NOTED_EVERY) continue;
      noted.set(shard, positions.get(shard)!);
      await this.#coordination.put(RELAYED + shard, `${noted.get(shard)}`);
    }
  }

  /** Until the signal aborts. A job that comes twice finds its order taken. */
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

  /** Each order once, for a stream. A shard is a split, so that one that lags holds its windows open. */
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
      if (!positions.has(split)) positions.set(split, { offset: 0, revision: 0 });
      yield { split, records: [], position: positions.get(split) };
    }
    const from = Math.max(...[...positions.values()].map(({ offset }) => offset));
    for await (const { value, offset } of this.#queue
      .topic<OrderEvent>(EVENTS)
      .read({ from, follow: true, signal })) {
      const { order, shard: split, after, revision } = value;
      // Else it was here before; or one before it is missing, and it will come again behind that.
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
