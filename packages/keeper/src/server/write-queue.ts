import type { ReplicatedLog } from "@quorate/replication";
import { type Clock, pause, type Random } from "@quorate/runtime";
import { encodeEntry, type Operation } from "../core/entries.ts";
import type { KeeperMachine } from "../core/keeper-machine.ts";

/** A batch ends with the operation that reaches this size. */
const BATCH_BYTES = 512 * 1_024;
const OPERATION_BYTES = 64;
/** Half of each batch is offered first to operations up to this size, such as attachments and locks. */
const SMALL_BYTES = 4 * 1_024;
/** With this much waiting, a connection reads its next request only after its previous response. */
const BACKLOG_BYTES = 16 * 1_024 * 1_024;
/**
 * A batch is proposed again if this node has not applied it after this long for each
 * `BYTES_PER_ATTEMPT`. A change of leader or a lost connection ends the attempt earlier.
 */
const ATTEMPT_MS = 2_000;
const BYTES_PER_ATTEMPT = 256 * 1_024;
const RETRY_MS = 20;

/** Returns a random integer from 1 to 2^52. */
export function randomId(random: Random): number {
  const part = (): number => Math.floor(random.next() * 2 ** 26);
  return part() * 2 ** 26 + part() + 1;
}

/**
 * Applies the operations of one node's connections exactly once and in order, which the log alone
 * does not do for forwarded proposals. One batch is in flight, and is proposed until this node has
 * applied it. The connections take turns, so a burst delays only its senders.
 */
export class WriteQueue {
  /** When this node last applied a full batch of its own, which shows that it is busy, not cut off. */
  busyAtMs: number = -Infinity;
  readonly #log: ReplicatedLog<KeeperMachine>;
  readonly #origin: string;
  readonly #env: { readonly clock: Clock; readonly random: Random };
  /** By connection, in the order of their turns. No list is empty. */
  readonly #waiting = new Map<number, Operation[]>();
  #waitingBytes = 0;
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

  get isBacklogged(): boolean {
    return this.#waitingBytes >= BACKLOG_BYTES;
  }

  add(operation: Operation): void {
    this.#waiting.getOrInsert(operation.connection, []).push(operation);
    this.#waitingBytes += sizeOf(operation);
    if (!this.#isSending) void this.#sendAll();
  }

  /** Withdraws a connection's operations that have not been proposed. */
  cancel(connection: number): void {
    for (const operation of this.#waiting.get(connection) ?? [])
      this.#waitingBytes -= sizeOf(operation);
    this.#waiting.delete(connection);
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
    while (this.#waiting.size > 0 && !this.#isStopped) {
      const batch: Operation[] = [];
      let bytes = this.#takeTurns(batch, BATCH_BYTES / 2, SMALL_BYTES);
      bytes += this.#takeTurns(batch, BATCH_BYTES - bytes, Infinity);
      await this.#send(batch);
      if (bytes >= BATCH_BYTES) this.busyAtMs = this.#env.clock.now();
    }
    this.#isSending = false;
  }

  /** Moves one operation per turn to `batch`, until they reach `roomBytes`. Returns their size. */
  #takeTurns(batch: Operation[], roomBytes: number, maxOperationBytes: number): number {
    let takenBytes = 0;
    // The loop also visits the connections that it moves to the end.
    for (const [connection, operations] of this.#waiting) {
      const bytes = sizeOf(operations[0]!);
      if (bytes > maxOperationBytes) continue;
      batch.push(operations.shift()!);
      this.#waiting.delete(connection);
      if (operations.length > 0) this.#waiting.set(connection, operations);
      if ((takenBytes += bytes) >= roomBytes) break;
    }
    this.#waitingBytes -= takenBytes;
    return takenBytes;
  }

  async #send(operations: readonly Operation[]): Promise<void> {
    const { clock, random } = this.#env;
    const origin = this.#origin;
    const id = randomId(random);
    const timeMs = Math.floor(clock.wallTime());
    while (!this.#isStopped) {
      const applied = this.#log.machine.state.origins.get(origin);
      if (applied?.lastId === id) return;
      // The state applies a batch only if its number equals the count of this origin's batches. If
      // another batch, such as one from before a restart, has taken our number, the copies proposed
      // so far can never be applied, so it is safe to renumber.
      const number = applied?.batches ?? 0;
      const entry = encodeEntry({ kind: "batch", origin, number, id, timeMs, operations });
      const timeoutMs = ATTEMPT_MS * Math.ceil(entry.length / BYTES_PER_ATTEMPT);
      const { promise: woken, resolve: wake } = Promise.withResolvers<void>();
      this.#wake = wake;
      void this.#log.propose(entry, { forward: true, timeoutMs }).then(({ kind }) => {
        if (kind !== "committed" && !this.#isStopped) clock.setTimer(RETRY_MS, wake);
      });
      await pause(clock, timeoutMs, [], woken);
    }
  }
}

function sizeOf(operation: Operation): number {
  if (operation.kind !== "write") return OPERATION_BYTES;
  return OPERATION_BYTES + operation.request.length + operation.identities.join("").length;
}
