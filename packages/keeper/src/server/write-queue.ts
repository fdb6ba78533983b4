import type { ReplicatedLog } from "@quorate/replication";
import { type Clock, pause, type Random } from "@quorate/runtime";
import { encodeEntry, type Operation } from "../core/entries.ts";
import type { KeeperMachine } from "../core/keeper-machine.ts";

/** A batch ends with the operation that reaches this size. */
const BATCH_BYTES = 512 * 1_024;
const OPERATION_BYTES = 64;
/** A batch is proposed again if this node has not applied it after this long. */
const ATTEMPT_MS = 2_000;
const RETRY_MS = 20;

/** Returns a random integer from 1 to 2^52. */
export function randomId(random: Random): number {
  const part = (): number => Math.floor(random.next() * 2 ** 26);
  return part() * 2 ** 26 + part() + 1;
}

/**
 * Applies the operations of one node's connections exactly once and in order, which the log alone
 * does not do for forwarded proposals. One batch is in flight, and is proposed until this node has
 * applied it. Each connection limits its own operations.
 */
export class WriteQueue {
  readonly #log: ReplicatedLog<KeeperMachine>;
  readonly #origin: string;
  readonly #env: { readonly clock: Clock; readonly random: Random };
  readonly #waiting = new Set<Operation>();
  #isSending = false;
  #isStopped = false;
  #wake: () => void = () => {};

  constructor(
    log: ReplicatedLog<KeeperMachine>,
    origin: string,
    env: { clock: Clock; random: Random },
  ) {
    this.#log = log;
    this.#origin = origin;
    this.#env = env;
  }

  add(operation: Operation): void {
    this.#waiting.add(operation);
    if (!this.#isSending) void this.#sendAll();
  }

  /** Withdraws an operation, unless it has been proposed. */
  cancel(operation: Operation): void {
    this.#waiting.delete(operation);
  }

  /** Call this when a batch of this node has been applied, or the state has been replaced. */
  wake(): void {
    this.#wake();
  }

  stop(): void {
    this.#isStopped = true;
    this.#wake();
  }

  async #sendAll(): Promise<void> {
    this.#isSending = true;
    // The requests that arrive together share a batch.
    await Promise.resolve();
    while (this.#waiting.size > 0 && !this.#isStopped) await this.#send(this.#takeBatch());
    this.#isSending = false;
  }

  #takeBatch(): Operation[] {
    const operations: Operation[] = [];
    let bytes = 0;
    for (const operation of this.#waiting) {
      operations.push(operation);
      this.#waiting.delete(operation);
      bytes += OPERATION_BYTES;
      if (operation.kind === "write")
        bytes += operation.request.length + operation.identities.join("").length;
      if (bytes >= BATCH_BYTES) break;
    }
    return operations;
  }

  async #send(operations: readonly Operation[]): Promise<void> {
    const { clock, random } = this.#env;
    const origin = this.#origin;
    const id = randomId(random);
    const timeMs = Math.floor(clock.wallTime());
    while (!this.#isStopped) {
      const applied = this.#log.machine.state.origins.get(origin);
      if (applied?.lastId === id) return;
      // If another batch has taken the last number, no copy with that number can be applied.
      const number = applied?.batches ?? 0;
      const entry = encodeEntry({ kind: "batch", origin, number, id, timeMs, operations });
      let wake!: () => void;
      const woken = new Promise<void>((resolve) => (wake = this.#wake = resolve));
      void this.#log.propose(entry, { forward: true, timeoutMs: ATTEMPT_MS }).then(({ kind }) => {
        if (kind !== "committed" && !this.#isStopped) clock.setTimer(RETRY_MS, wake);
      });
      await pause(clock, ATTEMPT_MS, [], woken);
    }
  }
}
