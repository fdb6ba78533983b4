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

/** The waiters of one channel, which share one subscription. */
interface Subscription {
  readonly waiters: Set<() => void>;
  readonly subscribed: Promise<unknown>;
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
   * the server has confirmed the subscription, with a function that unsubscribes.
   */
  listen(channel: string, wake: () => void): Promise<() => void> {
    if (this.#connection?.isClosed) this.close();
    if (!this.#connection) {
      this.#connection = new SubscriberConnection(this.#client, this.#readChannelPrefix);
      this.#followClient(this.#connection);
    }
    return this.#connection.listen(channel, wake);
  }

  /** Closes the connection, even if it is still connecting to a server that is down. */
  close(): void {
    this.#timer?.cancel();
    this.#connection?.close();
    this.#connection = undefined;
  }

  #followClient(connection: SubscriberConnection): void {
    this.#timer = this.#clock.setTimer(CLIENT_CHECK_INTERVAL_MS, () => {
      if (connection.hasWaiters || this.#client.isConnected()) this.#followClient(connection);
      else this.close();
    });
    this.#timer.setKeepsAlive?.(false);
  }
}

class SubscriberConnection {
  readonly #subscriber: SubscriberAdapter;
  readonly #subscriptions = new Map<string, Subscription>();
  /** Resolves with the channel prefix once the connection can be used. */
  readonly #opened: Promise<string>;
  #state: "opening" | "open" | "closed" = "opening";

  constructor(client: ClientAdapter, readChannelPrefix: () => Promise<string>) {
    this.#subscriber = client.createSubscriber((channel) => this.#wake(channel));
    // Messages published while the client was reconnecting are lost, so every waiter checks again.
    this.#subscriber.onReady(() => this.#wakeAll());
    this.#opened = this.#open(readChannelPrefix);
  }

  get isClosed(): boolean {
    return this.#state === "closed" || (this.#state === "open" && this.#subscriber.isClosed());
  }

  get hasWaiters(): boolean {
    return this.#subscriptions.size > 0;
  }

  async listen(name: string, wake: () => void): Promise<() => void> {
    const channel = (await this.#opened) + name;
    const subscription = this.#subscriptions.get(channel) ?? {
      waiters: new Set(),
      subscribed: this.#subscriber.subscribe(channel),
    };
    this.#subscriptions.set(channel, subscription);
    const waiter = (): void => wake();
    subscription.waiters.add(waiter);
    const unsubscribe = (): void => {
      if (!subscription.waiters.delete(waiter) || subscription.waiters.size > 0) return;
      this.#subscriptions.delete(channel);
      // A failure is harmless: messages on a channel without waiters are ignored.
      this.#subscriber.unsubscribe(channel).catch(() => {});
    };
    try {
      await subscription.subscribed;
      return unsubscribe;
    } catch (cause) {
      unsubscribe();
      if (!this.isClosed) throw cause;
      // A closed client is normally a permanent error, but a retry replaces this one.
      throw new StoreError("unreachable", "the subscriber connection was closed", { cause });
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
    for (const wake of this.#subscriptions.get(channel)?.waiters ?? []) wake();
  }

  #wakeAll(): void {
    for (const channel of this.#subscriptions.keys()) this.#wake(channel);
  }
}
