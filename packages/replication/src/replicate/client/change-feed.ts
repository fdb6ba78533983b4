import type { Clock, Timer } from "@quorate/runtime";
import { outsideTraces } from "@quorate/runtime/tracing";
import { type ActionEvent, deliver } from "../action-history.ts";
import { deepCopy } from "../state/value-copier.ts";
import type { NodeLink } from "./node-link.ts";
import { type Cursor, encode } from "./protocol.ts";

interface Subscription {
  readonly listener: (event: ActionEvent) => void;
  hasStarted: boolean;
}

/** Follows the cluster's actions for as long as a client has listeners, on whichever node serves. */
export class ChangeFeed {
  readonly #link: NodeLink;
  readonly #clock: Clock;
  readonly #subscriptions = new Set<Subscription>();
  #cursor: Cursor | undefined;
  #isFollowing = false;
  /** Keeps the process alive while there are listeners. */
  #keepAlive: Timer | undefined;

  constructor(link: NodeLink, clock: Clock) {
    this.#link = link;
    this.#clock = clock;
  }

  subscribe(listener: Subscription["listener"]): () => void {
    const subscription = { listener, hasStarted: false };
    this.#subscriptions.add(subscription);
    this.#keepAlive ??= this.#clock.setTimer(Infinity, () => {});
    outsideTraces(() => {
      queueMicrotask(() => this.#cursor && this.#start(subscription, this.#cursor.index));
      if (!this.#isFollowing) void this.#follow();
    });
    return () => {
      this.#subscriptions.delete(subscription);
      if (this.#subscriptions.size === 0) this.stop();
    };
  }

  stop(): void {
    this.#subscriptions.clear();
    this.#keepAlive?.cancel();
    this.#keepAlive = undefined;
  }

  async #follow(): Promise<void> {
    this.#isFollowing = true;
    let wait = this.#link.retries();
    while (this.#subscriptions.size > 0) {
      const request = encode({ kind: "changes", after: this.#cursor });
      const reply = await this.#link.send(request, Infinity);
      if (reply.kind !== "changes") {
        await wait();
        continue;
      }
      wait = this.#link.retries();
      this.#cursor = reply.upTo;
      for (const subscription of Array.from(this.#subscriptions)) {
        if (!subscription.hasStarted) this.#start(subscription, reply.upTo.index);
        else for (const event of reply.events) this.#deliver(subscription, event);
      }
    }
    this.#cursor = undefined;
    this.#isFollowing = false;
  }

  #start(subscription: Subscription, index: number): void {
    if (subscription.hasStarted) return;
    subscription.hasStarted = true;
    this.#deliver(subscription, { kind: "gap", index });
  }

  #deliver(subscription: Subscription, event: ActionEvent): void {
    if (this.#subscriptions.has(subscription)) deliver(subscription.listener, deepCopy(event));
  }
}
