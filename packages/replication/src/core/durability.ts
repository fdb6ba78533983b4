import { invariant } from "../replication-error.ts";

declare const proof: unique symbol;

/**
 * Proof that a write, and all writes before it, survive a crash. Only a `DurableWrite` creates one.
 * Sending a message that acknowledges persisted state requires it, so the compiler enforces
 * "persist before you respond".
 */
export interface Persisted {
  readonly [proof]: true;
  readonly sequence: number;
}

/**
 * Data that a core needs on disk. Writes take effect atomically, in the order of their `sequence`.
 */
export abstract class DurableWrite {
  /** Starts at 1. */
  readonly sequence: number;

  constructor(sequence: number) {
    this.sequence = sequence;
  }

  /**
   * Creates the proof. **A storage may call this only after fdatasync has completed** for this
   * write and all earlier ones.
   */
  persisted(): Persisted {
    return { sequence: this.sequence } as Persisted;
  }

  /** Creates the proof for the data that a storage found on disk at startup. */
  static recovered(): Persisted {
    return { sequence: 0 } as Persisted;
  }
}

/** A message that is withheld until the write `sequence` is durable. */
interface Withheld<P> {
  readonly sequence: number;
  readonly to: string;
  readonly message: P;
}

/**
 * Tracks the writes in flight and the responses that wait for them. `P` is the type of messages
 * that acknowledge persisted state. An algorithm's subclass defines the contents of the writes.
 */
export abstract class Durability<P> {
  #proof: Persisted = DurableWrite.recovered();
  #issued = 0;
  /** Writes in flight, each with the first log index that it changes. */
  readonly #inFlight: { readonly sequence: number; readonly from: number }[] = [];
  #withheld: Withheld<P>[] = [];
  #pendingMs = 0;
  #guardedIndex = 0;

  /** Whether anything changed since the last write was taken. */
  protected abstract get hasChanged(): boolean;
  /** The first log index that changed since the last write was taken, or Infinity. */
  protected abstract get changedFrom(): number;

  /** The sequence number of the next write. */
  protected get nextSequence(): number {
    return this.#issued + 1;
  }

  /** The latest proof. A message that acknowledges nothing newer can be sent immediately. */
  get proof(): Persisted {
    return this.#proof;
  }

  /** The log on disk matches the log in memory up to this index. */
  get durableIndex(): number {
    return this.#inFlight.reduce((first, { from }) => Math.min(first, from), this.changedFrom) - 1;
  }

  /**
   * The last index that a durable state machine may apply. It may run ahead of the disk, so that a
   * slow disk does not delay it, but not while a guarded entry is being written.
   */
  get applicableIndex(): number {
    const { durableIndex } = this;
    return durableIndex < this.#guardedIndex ? durableIndex : Number.POSITIVE_INFINITY;
  }

  /**
   * Marks an entry that a durable state machine may apply only once it is on disk: a configuration,
   * or an entry that replaces another. If a crash lost it, the log would contradict the machine.
   * Losing any other entry only leaves the log behind the machine.
   */
  guard(index: number): void {
    this.#guardedIndex = Math.max(this.#guardedIndex, index);
  }

  /** Time spent waiting for a write since one last completed. 0 if none is in flight. */
  get pendingMs(): number {
    return this.#pendingMs;
  }

  /** Whether no write is in flight. */
  get isIdle(): boolean {
    return this.#inFlight.length === 0;
  }

  /** Withholds a message until all changes so far are durable. */
  promise(to: string, message: P): void {
    const sequence = this.hasChanged ? this.nextSequence : this.#issued;
    this.#withheld.push({ sequence, to, message });
  }

  /** Registers a write of all changes so far, and returns its sequence number. */
  protected issue(): number {
    this.#inFlight.push({ sequence: ++this.#issued, from: this.changedFrom });
    return this.#issued;
  }

  persisted(next: Persisted): void {
    const isNext = next.sequence > this.#proof.sequence && next.sequence <= this.#issued;
    if (!isNext) invariant(false, `write ${next.sequence} completed out of order`);
    this.#inFlight.splice(0, next.sequence - this.#proof.sequence);
    this.#proof = next;
    this.#pendingMs = 0;
  }

  /**
   * Sends the messages whose writes are durable, in order. A message is omitted if the next one
   * goes to the same node and supersedes it.
   */
  release(
    send: (to: string, message: P, persisted: Persisted) => void,
    isSupersededBy: (message: P, next: P) => boolean = () => false,
  ): void {
    const end = this.#withheld.findIndex(({ sequence }) => sequence > this.#proof.sequence);
    if (end === 0 || this.#withheld.length === 0) return;
    const released = this.#withheld.splice(0, end === -1 ? this.#withheld.length : end);
    for (const [at, { to, message }] of released.entries()) {
      const next = released[at + 1];
      if (next?.to !== to || !isSupersededBy(message, next.message)) send(to, message, this.#proof);
    }
  }

  tick(elapsedMs: number): void {
    if (this.#inFlight.length > 0) this.#pendingMs += elapsedMs;
  }
}

/**
 * An outgoing message. Type `F` may be sent immediately. Type `P` acknowledges persisted state and
 * carries the proof.
 */
export type Outgoing<F, P> =
  | { readonly to: string; readonly message: F }
  | { readonly to: string; readonly message: P; readonly persisted: Persisted };

/** Collects outgoing messages in order. */
export class Outbox<F, P> {
  #messages: Outgoing<F, P>[] = [];

  send(to: string, message: F): void {
    this.#messages.push({ to, message });
  }

  sendPromise(to: string, message: P, persisted: Persisted): void {
    this.#messages.push({ to, message, persisted });
  }

  take(): readonly Outgoing<F, P>[] {
    if (this.#messages.length === 0) return [];
    const messages = this.#messages;
    this.#messages = [];
    return messages;
  }
}
