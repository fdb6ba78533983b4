import { createLocks, type HeldLock, LockError, type Locks } from "@quorate/distributed-lock";
import { createQuorateStore } from "@quorate/distributed-lock/quorate";
import { createKvClient, type KvClient } from "@quorate/kv";
import { type Clock, pick, type Random } from "@quorate/runtime";
import type { KeyRing } from "@quorate/test-kit/key-ring";
import { createTcpTransport, type TcpTransport } from "@quorate/transport/tcp";
import { STORE } from "../node-process.ts";
import { pause } from "../pause.ts";
import type { WriteHistory } from "./write-history.ts";
import type { ClientLinks } from "./client-links.ts";
import { fencedWrite } from "./fenced-write.ts";
import type { LockHistory } from "./lock-history.ts";
import { generateTurn, type Turn } from "./lock-turn.ts";

/** Session TTL. Must be a multiple of one second, the store's unit for lease TTLs. */
export const TTL_MS = 2_000;
const REQUEST_TIMEOUT_MS = 1_000;
const WAIT_MS = 6_000;
/** Longer than any client partition, so that a delayed write arrives and its outcome is known. */
const WRITE_TIMEOUT_MS = 10_000;
const PAUSE_MS = 100;

/** The state and dependencies that all lock clients share. */
export interface LockContext {
  readonly clusterId: string;
  readonly locks: KeyRing;
  readonly history: LockHistory;
  readonly writes: WriteHistory;
  readonly counts: LockCounts;
  readonly clock: Clock;
  readonly onOperation: () => void;
}

export interface LockCounts {
  acquisitions: number;
  timeouts: number;
  accepted: number;
  refused: number;
  unknown: number;
}

/**
 * A client that repeatedly acquires a lock, writes under it and releases it. Each client has its
 * own session and connections.
 */
export class LockClient {
  readonly #name: string;
  readonly #random: Random;
  readonly #context: LockContext;
  readonly #links: ClientLinks;
  readonly #transport: TcpTransport;
  readonly #kv: KvClient;
  readonly #locks: Locks;
  /** Whether the client disconnects at the end of the run without releasing its locks. */
  readonly #crashesAtEnd: boolean;
  #written = 0;
  #incarnation = 0;

  constructor(
    options: { readonly name: string; readonly crashesAtEnd: boolean; readonly random: Random },
    links: ClientLinks,
    context: LockContext,
  ) {
    const { name, crashesAtEnd, random } = options;
    this.#name = name;
    this.#crashesAtEnd = crashesAtEnd;
    this.#random = random;
    this.#context = context;
    this.#links = links;
    const { addresses } = links;
    const { clusterId } = context;
    this.#transport = createTcpTransport({ nodeId: name, clusterId, peers: addresses });
    const nodes = Object.keys(addresses);
    this.#kv = createKvClient({ nodes, store: STORE }, { transport: this.#transport });
    const timeouts = { requestTimeoutMs: REQUEST_TIMEOUT_MS };
    this.#locks = createLocks(createQuorateStore(this.#kv, timeouts), {
      ttlMs: TTL_MS,
      ...timeouts,
    });
  }

  /** Resolves after the turn during which `signal` aborted. */
  async run(signal: AbortSignal): Promise<void> {
    await this.#transport.start();
    try {
      while (!signal.aborted) {
        await this.#runTurn(generateTurn(this.#random), signal);
        await pause(2 * PAUSE_MS * this.#random.next(), signal);
      }
      if (!this.#crashesAtEnd) await this.#locks.stop();
    } finally {
      await this.#kv.stop();
      await this.#transport.stop();
      await this.#locks.stop();
      await this.#links.close();
    }
  }

  async #runTurn(turn: Turn, signal: AbortSignal): Promise<void> {
    const { locks, history } = this.#context;
    let healed: Promise<unknown> = this.#partition(turn, "acquiring", signal);
    const held = await this.#tryAcquire(pick(this.#random, locks.names), signal);
    if (held) {
      healed = Promise.all([healed, this.#partition(turn, "holding", signal)]);
      await this.#hold(held, turn, signal);
      if (signal.aborted && this.#crashesAtEnd) history.abandon(held);
      else await this.#release(held);
    }
    await healed;
  }

  async #partition(
    { partition }: Turn,
    phase: "acquiring" | "holding",
    signal: AbortSignal,
  ): Promise<unknown> {
    return partition?.phase === phase
      ? this.#links.partition(partition.durationMs, signal)
      : undefined;
  }

  async #tryAcquire(lock: string, signal: AbortSignal): Promise<HeldLock | undefined> {
    const { history, counts, onOperation } = this.#context;
    onOperation();
    const handle = history.invokeAcquire(this.#client, lock);
    try {
      const held = await this.#locks.mutex(lock).acquire({ waitMs: WAIT_MS, signal });
      history.completeAcquire(handle, held);
      counts.acquisitions++;
      return held;
    } catch (error) {
      const isExpected = error instanceof LockError;
      if (!isExpected || !["acquire-timeout", "aborted"].includes(error.code)) throw error;
      history.failAcquire(handle);
      if (error.code === "acquire-timeout") counts.timeouts++;
      return undefined;
    }
  }

  async #hold(
    held: HeldLock,
    { holdMs, ignoresLockLoss }: Turn,
    signal: AbortSignal,
  ): Promise<void> {
    const { clock } = this.#context;
    const untilMs = clock.now() + holdMs;
    do {
      if (!ignoresLockLoss && !held.isValid) return;
      await this.#write(held);
      await pause(2 * PAUSE_MS * this.#random.next(), signal);
    } while (clock.now() < untilMs && !signal.aborted);
  }

  async #write(held: HeldLock): Promise<void> {
    const { history, writes, counts, onOperation } = this.#context;
    onOperation();
    const text = `${this.#name}.${this.#written++}`;
    const handle = writes.invoke(text);
    const use = history.invokeUse(this.#client, held);
    const outcome = await fencedWrite(this.#kv, held, text, WRITE_TIMEOUT_MS);
    if (outcome !== "rejected") counts[outcome]++;
    if (outcome === "unknown") return this.#switchIdentity(held.name);
    history.completeUse(use, outcome);
    writes.settle(handle, outcome === "accepted");
  }

  async #release(held: HeldLock): Promise<void> {
    const { history } = this.#context;
    const release = history.invokeRelease(this.#client, held);
    // The lock is already lost, and its end time is unknown. The cost of checking a history is
    // exponential in the number of such open-ended operations.
    if (release === undefined) return this.#switchIdentity(held.name);
    try {
      await held.release();
      history.completeRelease(release);
    } catch (error) {
      if (!(error instanceof LockError && error.code === "unreachable")) throw error;
      this.#switchIdentity(held.name);
    }
  }

  get #client(): string {
    return `${this.#name}#${this.#incarnation}`;
  }

  /**
   * Switches to a new client identity, because an operation with an unknown outcome may still take
   * effect concurrently with this client's next ones.
   */
  #switchIdentity(lock: string): void {
    this.#incarnation++;
    this.#context.locks.noteUnknown(lock);
  }
}
