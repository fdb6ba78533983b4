import type { Clock, Timer } from "@quorate/runtime";
import { StoreError } from "../store/store-error.ts";
import type { ClientAdapter, SubscriberAdapter } from "./redis-client.ts";

/**
 * A channel without messages, which stays subscribed. The Sentinel and Cluster clients of
 * node-redis close their connection after the last unsubscribe, so every wait would reconnect.
 */
const IDLE_CHANNEL = "gone:";

/** Interval at which the application's client is checked. Not every client emits an event on close. */
const CLIENT_CHECK_INTERVAL_MS = 250;

/**
 * Time for which a channel stays subscribed after its last wait was aborted, unless its message
 * arrives first. The next waiter of a full semaphore would otherwise subscribe to every holder
 * again. The limit is for channels whose message never comes, as after a loss of data.
 */
const MAX_UNUSED_MS = 600_000;

/** The waiters of one channel, which share one subscription. */
interface Subscription {
  readonly waiters: Set<() => void>;
  readonly subscribed: Promise<unknown>;
  /** True once no further message is expected. */
  isSpent?: boolean;
}

/**
 * Wakes waiters through one extra connection. It is opened for the first waiter, and replaced if
 * it fails to connect or stops reconnecting. Once it has no waiters, it closes with the
 * application's client, so that the process can exit.
 */
export class Subscriptions {
  readonly #client: ClientAdapter;
  readonly #clock: Clock;
  readonly #readChannelPrefix: () => Promise<string>;
  #connection: SubscriberConnection | undefined;
  #timer: Timer | undefined;

  /** @param readChannelPrefix Resolves with the prefix that the scripts give to every channel. */
  constructor(client: ClientAdapter, clock: Clock, readChannelPrefix: () => Promise<string>) {
    this.#client = client;
    this.#clock = clock;
    this.#readChannelPrefix = readChannelPrefix;
  }

  /**
   * Calls `wake` for each message on a channel, which is named without the prefix. Resolves once
   * the server has confirmed the subscription, with a function that ends the wait. If `signal` has
   * aborted when that function is called, the subscription is retained for a later wait.
   */
  listen(channel: string, wake: () => void, signal?: AbortSignal): Promise<() => void> {
    if (this.#connection?.isClosed) this.close();
    if (!this.#connection) {
      this.#connection = new SubscriberConnection(
        this.#client,
        this.#clock,
        this.#readChannelPrefix,
      );
      this.#followClient(this.#connection);
    }
    return this.#connection.listen(channel, wake, signal);
  }

  /** Closes the connection, even if it is still connecting to a server that is down. */
  close(): void {
    this.#timer?.cancel();
    this.#connection?.close();
    this.#connection = undefined;
  }

  #followClient(connection: SubscriberConnection): void {
    this.#timer = this.#clock.setTimer(CLIENT_CHECK_INTERVAL_MS, () => {
      if (!connection.hasWaiters && !this.#client.isConnected()) return this.close();
      connection.dropUnused();
      this.#followClient(connection);
    });
    this.#timer.setKeepsAlive?.(false);
  }
}

class SubscriberConnection {
  readonly #subscriber: SubscriberAdapter;
  readonly #clock: Clock;
  readonly #subscriptions = new Map<string, Subscription>();
  /** For each channel without waiters, the time at which it is dropped. The earliest is first. */
  readonly #unused = new Map<string, number>();
  /** Resolves with the channel prefix once the connection can be used. */
  readonly #opened: Promise<string>;
  #state: "opening" | "open" | "closed" = "opening";

  constructor(client: ClientAdapter, clock: Clock, readChannelPrefix: () => Promise<string>) {
    this.#clock = clock;
    this.#subscriber = client.createSubscriber((channel) => this.#wake(channel));
    // Messages published while the client was reconnecting are lost, so every waiter checks again.
    this.#subscriber.onReady(() => this.#wakeAll());
    this.#opened = this.#open(readChannelPrefix);
  }

  get isClosed(): boolean {
    return this.#state === "closed" || (this.#state === "open" && this.#subscriber.isClosed());
  }

  get hasWaiters(): boolean {
    // Every key of `#unused` is also a key of `#subscriptions`.
    return this.#subscriptions.size > this.#unused.size;
  }

  async listen(name: string, wake: () => void, signal?: AbortSignal): Promise<() => void> {
    const channel = (await this.#opened) + name;
    const subscription = this.#subscriptions.getOrInsertComputed(channel, () => ({
      waiters: new Set(),
      subscribed: this.#subscriber.subscribe(channel),
    }));
    this.#unused.delete(channel);
    const waiter = (): void => wake();
    subscription.waiters.add(waiter);
    const unsubscribe = (): void => {
      if (!subscription.waiters.delete(waiter) || subscription.waiters.size > 0) return;
      if (subscription.isSpent || !signal?.aborted) this.#drop(channel);
      else this.#unused.set(channel, this.#clock.now() + MAX_UNUSED_MS);
    };
    try {
      await subscription.subscribed;
      return unsubscribe;
    } catch (cause) {
      subscription.isSpent = true;
      unsubscribe();
      if (!this.isClosed) throw cause;
      // A closed client is normally a permanent error, but a retry replaces this one.
      throw new StoreError("unreachable", "the subscriber connection was closed", { cause });
    }
  }

  dropUnused(): void {
    for (const [channel, dropAtMs] of this.#unused) {
      if (dropAtMs > this.#clock.now()) return;
      this.#drop(channel);
    }
  }

  close(): void {
    this.#state = "closed";
    this.#subscriber.destroy().catch(() => {});
    this.#wakeAll();
  }

  async #open(readChannelPrefix: () => Promise<string>): Promise<string> {
    try {
      const prefix = await readChannelPrefix();
      this.#checkOpening();
      await this.#subscriber.connect();
      this.#checkOpening();
      await this.#subscriber.subscribe(prefix + IDLE_CHANNEL);
      this.#checkOpening();
      this.#state = "open";
      return prefix;
    } catch (error) {
      // Also after an earlier `close`, because a connect that was in flight may have succeeded.
      this.close();
      throw error;
    }
  }

  #checkOpening(): void {
    if (this.#state === "closed")
      throw new StoreError("unreachable", "the subscriber connection was closed");
  }

  #wake(channel: string): void {
    const subscription = this.#subscriptions.get(channel);
    if (!subscription) return;
    subscription.isSpent = true;
    if (subscription.waiters.size === 0) this.#drop(channel);
    for (const wake of subscription.waiters) wake();
  }

  #drop(channel: string): void {
    this.#subscriptions.delete(channel);
    this.#unused.delete(channel);
    // Unsubscribing on a closed Sentinel client of node-redis would open a new connection.
    if (this.#state === "closed") return;
    // A failure is harmless: messages on a channel without waiters are ignored.
    this.#subscriber.unsubscribe(channel).catch(() => {});
  }

  #wakeAll(): void {
    for (const channel of this.#subscriptions.keys()) this.#wake(channel);
  }
}
