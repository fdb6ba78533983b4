/**
 * The listeners of a node's `onChange`. They run after the replica's `apply` has returned, so one
 * that throws cannot stop the log.
 */
import { Listeners } from "@quorate/runtime/internal";
import { is, type OptionRules } from "@quorate/runtime/options/internal";
import { outsideTraces } from "@quorate/runtime/tracing/internal";
import { validate } from "../../replication-error.ts";
import {
  type ActionEvent,
  type ActionHistory,
  deliver,
  type StateChange,
} from "../history/action-history.ts";
import { actionsIn, type PastRounds } from "../history/past-rounds.ts";
import type { Readiness } from "../readiness/readiness.ts";
import type { Replica } from "../replica/replica.ts";
import { deepCopy } from "../state/value-copier.ts";

interface Parts {
  readonly replica: Replica;
  readonly readiness: Readiness;
  readonly history: ActionHistory;
  /** Undefined without a stored history. */
  readonly feed: { readonly pastRounds: PastRounds } | undefined;
}

interface Subscription {
  readonly listener: (event: ActionEvent) => void;
  /** The index up to which the listener has had the events. Initially -1, which yields a gap. */
  index: number;
  isCatchingUp?: boolean;
}

const RULES: OptionRules<{ readonly eachAction?: boolean }> = { eachAction: is.boolean };

/** Validates the arguments of `onChange`. */
export function wantsEachAction(
  listener: unknown,
  options: { readonly eachAction?: boolean } | undefined,
): boolean {
  validate.argument("listener", listener, is.function);
  // A caller such as `map` passes an index as the second argument.
  return (
    typeof options === "object" && validate.options("onChange", options, RULES).eachAction === true
  );
}

/** Passes a node's recent actions to its own listeners. */
export class ActionListeners {
  readonly #parts: Parts;
  readonly #subscriptions = new Set<Subscription>();
  #isScheduled = false;

  constructor(parts: Parts) {
    this.#parts = parts;
    parts.replica.observe({
      wantsActions: () => this.#subscriptions.size > 0,
      ran: () => this.#schedule(),
      replaced: () => this.#schedule(),
    });
  }

  subscribe(listener: Subscription["listener"]): () => void {
    const subscription = { listener, index: -1 };
    this.#subscriptions.add(subscription);
    this.#schedule();
    return () => void this.#subscriptions.delete(subscription);
  }

  #schedule(): void {
    if (this.#isScheduled || this.#subscriptions.size === 0) return;
    this.#isScheduled = true;
    outsideTraces(() => this.#parts.readiness.whenReadable(() => this.#deliverAll()));
  }

  /**
   * A listener whose events are neither in memory nor stored gets one gap instead. It has the current
   * index, so a local read in the listener sees the state at that index.
   */
  #deliverAll(): void {
    this.#isScheduled = false;
    const { history, feed } = this.#parts;
    const { index } = this.#parts.replica;
    for (const subscription of Array.from(this.#subscriptions)) {
      if (subscription.isCatchingUp) continue;
      if (feed && subscription.index >= 0 && subscription.index < history.startIndex) {
        void this.#catchUp(subscription, feed.pastRounds);
        continue;
      }
      const events = history.after(subscription.index) ?? [{ kind: "gap", index }];
      subscription.index = index;
      this.#deliver(subscription, events);
    }
  }

  async #catchUp(subscription: Subscription, pastRounds: PastRounds): Promise<void> {
    subscription.isCatchingUp = true;
    const past = await pastRounds(subscription.index);
    this.#parts.readiness.whenReadable(() => {
      subscription.isCatchingUp = false;
      subscription.index = past?.upTo ?? -1;
      this.#deliver(subscription, actionsIn(past?.rounds ?? []));
      this.#schedule();
    });
  }

  #deliver(subscription: Subscription, events: readonly ActionEvent[]): void {
    for (const event of events) {
      if (this.#subscriptions.has(subscription)) deliver(subscription.listener, deepCopy(event));
    }
  }
}

/** Summarizes the changes of a node's state for its own listeners. */
export class ChangeListeners {
  readonly #readiness: Readiness;
  readonly #listeners = new Listeners<[StateChange]>();
  /** The changes that listeners have yet to receive. While set, `#emit` is scheduled. */
  #change: { index: number; readonly actions: Set<string> } | undefined;

  constructor({ replica, readiness }: Pick<Parts, "replica" | "readiness">) {
    this.#readiness = readiness;
    replica.observe({ changed: (index, actions) => this.#changed(index, actions) });
  }

  subscribe(listener: (change: StateChange) => void): () => void {
    return this.#listeners.add(listener);
  }

  #changed(index: number, actions: readonly string[]): void {
    if (this.#listeners.size === 0) return;
    if (!this.#change) this.#readiness.whenReadable(() => this.#emit());
    this.#change ??= { index, actions: new Set() };
    this.#change.index = index;
    for (const action of actions) this.#change.actions.add(action);
  }

  #emit(): void {
    const { index, actions } = this.#change!;
    this.#change = undefined;
    this.#listeners.emit({ index, actions: [...actions] });
  }
}
