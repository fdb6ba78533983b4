import type { Clock, Timer } from "@quorate/runtime";
import { outsideTraces } from "@quorate/runtime/tracing/internal";
import { type ActionEvent, defer, deliver, isChosen } from "../history/action-history.ts";
import { type Cursor, encode } from "../protocol/client-protocol.ts";
import { deepCopy } from "../state/value-copier.ts";
import type { NodeLink } from "./node-link.ts";
import type { ListenerOptions } from "./replicated-client.ts";

interface Subscription {
  readonly listener: (event: ActionEvent) => void;
  /** Undefined for all actions. */
  readonly actions: ReadonlySet<string> | undefined;
  readonly onConnection: ListenerOptions["onConnection"];
  /** The status last passed to `onConnection`. Initially true, so only changes are reported. */
  isConnected: boolean;
  /** Whether the listener has had its first event, which is always a gap. */
  hasStarted: boolean;
}

/** Follows the cluster's actions for as long as a client has listeners, on whichever node serves. */
export class ChangeFeed {
  readonly #link: NodeLink;
  readonly #clock: Clock;
  readonly #subscriptions = new Set<Subscription>();
  /** The position up to which events were delivered. Undefined before the first reply. */
  #cursor: Cursor | undefined;
  #isFollowing = false;
  /** The actions to request, or undefined for all. It shrinks only after a reply. */
  #actions: Set<string> | undefined;
  /** Cancels a request that leaves out some actions. */
  #filteredRequest: AbortController | undefined;
  /** Set while no node serves the feed. */
  #problem: string | undefined;
  /** Keeps the process alive while there are listeners. */
  #keepAlive: Timer | undefined;

  constructor(link: NodeLink, clock: Clock) {
    this.#link = link;
    this.#clock = clock;
  }

  subscribe(
    listener: Subscription["listener"],
    { actions, onConnection }: ListenerOptions,
  ): () => void {
    const subscription = {
      listener,
      actions: actions && new Set(actions),
      onConnection,
      isConnected: true,
      hasStarted: false,
    };
    this.#subscriptions.add(subscription);
    if (this.#include(subscription)) this.#filteredRequest?.abort("a listener needs other actions");
    this.#keepAlive ??= this.#clock.setTimer(Infinity, () => {});
    outsideTraces(() => {
      defer(() => {
        if (this.#cursor) this.#start(subscription, this.#cursor.index);
        this.#reportConnection(subscription);
      });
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
    let failures = 0;
    this.#chooseActions();
    while (this.#subscriptions.size > 0) {
      this.#filteredRequest = this.#actions && new AbortController();
      const signal = this.#filteredRequest?.signal;
      const reply = await this.#link.send(this.#encodeRequest(), Infinity, signal);
      // The reply may have skipped the actions of a new listener, so the cursor stays.
      if (signal?.aborted) continue;
      if (reply.kind !== "changes") {
        if (++failures >= this.#link.nodeCount) this.#problem = this.#link.problem.message;
        for (const subscription of Array.from(this.#subscriptions))
          this.#reportConnection(subscription);
        await wait();
        continue;
      }
      wait = this.#link.retries();
      failures = 0;
      this.#problem = undefined;
      this.#cursor = reply.upTo;
      this.#chooseActions();
      const subscriptions = Array.from(this.#subscriptions);
      for (const subscription of subscriptions) {
        this.#reportConnection(subscription);
        // A listener may change its events, so only the last one gets the originals.
        const isLast = subscription === subscriptions.at(-1);
        if (!subscription.hasStarted) this.#start(subscription, reply.upTo.index);
        else for (const event of reply.events) this.#deliver(subscription, event, isLast);
      }
    }
    this.#cursor = undefined;
    this.#problem = undefined;
    this.#isFollowing = false;
  }

  #encodeRequest(): Uint8Array {
    // A long poll would delay the report that the connection is back.
    const isImmediate = [...this.#subscriptions].some(({ isConnected }) => !isConnected);
    return encode({
      kind: "changes",
      after: this.#cursor,
      ...(this.#actions && { actions: [...this.#actions] }),
      ...(isImmediate && { isImmediate }),
    });
  }

  #chooseActions(): void {
    this.#actions = new Set();
    for (const subscription of this.#subscriptions) this.#include(subscription);
  }

  /** Adds a listener's actions to the next request, and returns whether any was missing. */
  #include({ actions }: Subscription): boolean {
    const before = this.#actions?.size;
    if (actions) for (const action of actions) this.#actions?.add(action);
    else this.#actions = undefined;
    return this.#actions?.size !== before;
  }

  #reportConnection(subscription: Subscription): void {
    const { onConnection } = subscription;
    const isConnected = this.#problem === undefined;
    if (!onConnection || subscription.isConnected === isConnected) return;
    subscription.isConnected = isConnected;
    if (this.#subscriptions.has(subscription))
      deliver(onConnection, { isConnected, reason: this.#problem });
  }

  #start(subscription: Subscription, index: number): void {
    if (subscription.hasStarted) return;
    subscription.hasStarted = true;
    this.#deliver(subscription, { kind: "gap", index }, true);
  }

  #deliver(subscription: Subscription, event: ActionEvent, isItsOwn: boolean): void {
    if (!isChosen(event, subscription.actions)) return;
    if (this.#subscriptions.has(subscription))
      deliver(subscription.listener, isItsOwn ? event : deepCopy(event));
  }
}
