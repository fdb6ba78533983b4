import { pause } from "@quorate/runtime";
import { outsideTraces } from "@quorate/runtime/tracing/internal";
import { unpack } from "../packing.ts";
import type { LinkOptions } from "./leader-link.ts";

const CHECK_INTERVAL_MS = 1_000;
/** A node rejects an empty request, and names its leader in the response. */
const PROBE = new Uint8Array();

/**
 * Stops waiting for a leader that has been replaced. The transport times out early only if a node
 * is silent. A leader with a hung disk or a nearly failed link still sends some traffic, so its
 * requests would wait until the caller's deadline.
 */
export class OverdueRequests {
  readonly #options: LinkOptions;
  readonly #protocol: string;
  readonly #closed: AbortSignal;
  /** The node of each overdue request, by the function that rejects it. */
  readonly #overdue = new Map<(error: Error) => void, string>();
  #isChecking = false;

  constructor(options: LinkOptions, protocol: string, closed: AbortSignal) {
    this.#options = options;
    this.#protocol = protocol;
    this.#closed = closed;
  }

  /**
   * Settles like `response`, but once `dueMs` have passed, it rejects if `node` is not the leader.
   */
  watch(node: string, response: Promise<Uint8Array>, dueMs: number): Promise<Uint8Array> {
    return new Promise((resolve, reject) => {
      const timer = this.#options.clock.setTimer(dueMs, () => {
        this.#overdue.set(reject, node);
        if (!this.#isChecking) void outsideTraces(() => this.#check());
      });
      void response.then(resolve, reject).then(() => {
        timer.cancel();
        this.#overdue.delete(reject);
      });
    });
  }

  async #check(): Promise<void> {
    const { broker, clock, nodes } = this.#options;
    this.#isChecking = true;
    while (this.#overdue.size > 0 && !this.#closed.aborted) {
      if (broker) this.#abandon((node) => node !== broker.leader);
      else for (const node of nodes()) this.#ask(node).catch(() => {}); // The next round asks again.
      await pause(clock, CHECK_INTERVAL_MS, [this.#closed]);
    }
    this.#isChecking = false;
  }

  /** Believes only what a node says about itself, because a follower's view may be stale. */
  async #ask(asked: string): Promise<void> {
    const options = { timeoutMs: CHECK_INTERVAL_MS, signal: this.#closed };
    const response = await this.#options.transport.request(asked, this.#protocol, PROBE, options);
    const { leader } = unpack(response) as { readonly leader?: string };
    this.#abandon((node) => (leader === asked ? node !== asked : node === asked));
  }

  #abandon(isReplaced: (node: string) => boolean): void {
    for (const [reject, node] of this.#overdue) {
      if (!isReplaced(node)) continue;
      this.#overdue.delete(reject);
      reject(new Error(`no response from ${node}, which is not the leader`));
    }
  }
}
