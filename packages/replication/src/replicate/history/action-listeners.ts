import { is, type OptionRules } from "@quorate/runtime/options/internal";
import { outsideTraces } from "@quorate/runtime/tracing/internal";
import { validate } from "../../replication-error.ts";
import { deepCopy } from "../state/value-copier.ts";
import {
  type ActionEvent,
  type ActionHistory,
  type AppliedRound,
  deliver,
} from "./action-history.ts";
import { History } from "./history.ts";

interface Subscription {
  readonly listener: (event: ActionEvent) => void;
  /** The index up to which the listener has had the events. Initially -1, which yields a gap. */
  index: number;
}

interface Parts {
  /** The index of the replica's last entry. */
  readonly index: () => number;
  /** Calls `callback` asynchronously, once the state is readable. */
  readonly whenReadable: (callback: () => void) => void;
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
  readonly history: ActionHistory = new History();
  readonly #parts: Parts;
  readonly #subscriptions = new Set<Subscription>();
  #isScheduled = false;

  constructor(parts: Parts) {
    this.#parts = parts;
  }

  get size(): number {
    return this.#subscriptions.size;
  }

  subscribe(listener: Subscription["listener"]): () => void {
    const subscription = { listener, index: -1 };
    this.#subscriptions.add(subscription);
    this.#schedule();
    return () => void this.#subscriptions.delete(subscription);
  }

  applied(round: AppliedRound): void {
    this.history.add(round);
    this.#schedule();
  }

  /** Reports that the state was replaced as a whole. */
  replaced(): void {
    this.history.reset(this.#parts.index());
    this.#schedule();
  }

  #schedule(): void {
    if (this.#isScheduled || this.size === 0) return;
    this.#isScheduled = true;
    outsideTraces(() => this.#parts.whenReadable(() => this.#deliverAll()));
  }

  /**
   * A listener whose events are no longer in the history gets one gap instead. It has the current
   * index, so a local read in the listener sees the state at that index.
   */
  #deliverAll(): void {
    this.#isScheduled = false;
    const index = this.#parts.index();
    for (const subscription of Array.from(this.#subscriptions)) {
      const events = this.history.after(subscription.index) ?? [{ kind: "gap", index }];
      subscription.index = index;
      for (const event of events) {
        if (this.#subscriptions.has(subscription)) deliver(subscription.listener, deepCopy(event));
      }
    }
  }
}
