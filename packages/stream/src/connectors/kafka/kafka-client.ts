import {
  Base,
  type ClusterTopicMetadata,
  type Connection,
  FindCoordinatorKeyTypes,
} from "@platformatic/kafka";
import { findCoordinatorV4 } from "@platformatic/kafka/apis";
import { Backoff, type Clock, pause, systemClock } from "@quorate/runtime";
import { emitWarning } from "@quorate/runtime/internal";
import { StreamError } from "../../base/stream-error.ts";
import { isRetriable, isTimeout, kafkaError } from "./kafka-errors.ts";
import { type BrokerAddress, clientOptions, type KafkaOptions } from "./kafka-options.ts";

const BACKOFF = { minBackoffMs: 20, maxBackoffMs: 1_000, jitter: 0 };

/**
 * Routes requests to the right broker, and retries them while leaders and coordinators change. A
 * broker handles the requests of a connection in order, so a long poll needs its own client.
 */
export class KafkaClient {
  readonly #base: Base;
  readonly #clock: Clock;
  readonly #retryForMs: number;
  readonly #coordinators = new Map<string, number>();
  /** The lowest version of each API that the brokers support, by API key. */
  #lowestVersions: ReadonlyMap<number, number> | undefined;
  readonly #closed = new AbortController();
  #hasWarned = false;

  constructor(options: KafkaOptions<BrokerAddress>, clock: Clock = systemClock) {
    this.#clock = clock;
    this.#retryForMs = options.retryForMs ?? 60_000;
    this.#base = new Base({ ...clientOptions(options), retries: 0 });
  }

  get isClosed(): boolean {
    return this.#closed.signal.aborted;
  }

  /** Returns a topic's metadata, which the library caches for 5 seconds. */
  async topic(name: string): Promise<ClusterTopicMetadata> {
    const { topics } = await this.#base.metadata({ topics: [name] });
    const topic = topics.get(name);
    if (topic) return topic;
    const message = `topic ${name} not found. Create the topic, or correct its name`;
    throw new StreamError("unavailable", message);
  }

  /** Same as `topic`, but bypasses the cache. */
  async freshTopic(name: string): Promise<ClusterTopicMetadata> {
    await this.#base.metadata({ topics: [name], forceUpdate: true });
    return this.topic(name);
  }

  /** Returns a topic's number of partitions, with retries. */
  async partitionCount(name: string, metadata: "cached" | "fresh" = "cached"): Promise<number> {
    const { partitionsCount } = await this.retrying(`list the partitions of ${name}`, () =>
      metadata === "fresh" ? this.freshTopic(name) : this.topic(name),
    );
    return partitionsCount;
  }

  /** Returns a topic's ID, with retries. A topic that is created again gets another (KIP-516). */
  async topicId(name: string): Promise<string> {
    return (await this.retrying(`look up the ID of ${name}`, () => this.topic(name))).id;
  }

  /** Returns the node ID of a partition's leader. */
  async leaderOf(topic: string, partition: number): Promise<number> {
    const found = (await this.topic(topic)).partitions[partition];
    if (found) return found.leader;
    const message = `partition ${topic}/${partition} not found. Correct its number, or add it`;
    throw new StreamError("position-lost", message);
  }

  async connectionTo(node: number): Promise<Connection> {
    const { brokers } = await this.#base.metadata({});
    const broker = brokers.get(node);
    if (!broker) throw Object.assign(new Error(`unknown broker ${node}`), { canRetry: true });
    return this.#base.connections.get(broker);
  }

  async allBrokers(): Promise<readonly number[]> {
    return [...(await this.#base.metadata({})).brokers.keys()];
  }

  /** Whether the brokers still support an old version of an API. */
  async supports(apiKey: number, version: number): Promise<boolean> {
    if (!this.#lowestVersions) {
      const found = await this.#base.listApis();
      this.#lowestVersions = new Map(found.map((api) => [api.apiKey, api.minVersion]));
    }
    return version >= (this.#lowestVersions.get(apiKey) ?? Infinity);
  }

  /** Connects to the coordinator of a consumer group or a transactional ID. */
  async coordinatorOf(kind: "GROUP" | "TRANSACTION", key: string): Promise<Connection> {
    const name = `${kind} ${key}`;
    let node = this.#coordinators.get(name);
    if (node === undefined) {
      const [any] = await this.allBrokers();
      const connection = await this.connectionTo(any as number);
      const keyType = FindCoordinatorKeyTypes[kind];
      const found = await findCoordinatorV4.api.async(connection, keyType, [key]);
      node = found.coordinators[0]?.nodeId as number;
      this.#coordinators.set(name, node);
    }
    return this.connectionTo(node);
  }

  /**
   * Calls `attempt` until it succeeds, fails permanently, or `retryForMs` has passed. Emits one
   * process warning per client, when the backoff first reaches its maximum.
   *
   * @param action Completes the sentence "cannot ...".
   * @throws {StreamError} `fenced` or `unavailable`
   */
  async retrying<R>(action: string, attempt: () => Promise<R>): Promise<R> {
    const deadlineMs = this.#clock.now() + this.#retryForMs;
    let backoff: Backoff | undefined;
    for (;;) {
      try {
        return await attempt();
      } catch (error) {
        const isExpired = this.isClosed || this.#clock.now() >= deadlineMs;
        if (isExpired || error instanceof StreamError || !isRetriable(error)) {
          throw kafkaError(action, error);
        }
        if (isTimeout(error)) this.#disconnect();
        this.#base.clearMetadata();
        this.#coordinators.clear();
        backoff ??= new Backoff(BACKOFF);
        const waitMs = backoff.next();
        if (waitMs === BACKOFF.maxBackoffMs && !this.#hasWarned) {
          this.#hasWarned = true;
          const { message } = kafkaError(action, error);
          emitWarning("QUORATE_KAFKA_RETRY", `${message}. Retrying for ${this.#retryForMs} ms`, {
            err: error,
          });
        }
        await pause(this.#clock, waitMs, [this.#closed.signal]);
      }
    }
  }

  /**
   * Closes all connections after a timeout. A half-open connection never responds, and the library
   * cannot continue reading after a late response. Other requests in flight fail and are retried.
   */
  #disconnect(): void {
    for (const [, connection] of this.#base.connections) connection.socket?.destroy();
  }

  /** Closes the connections, which fails the requests in flight. Idempotent. */
  async close(): Promise<void> {
    if (this.isClosed) return;
    this.#closed.abort();
    await this.#base.close();
  }
}
