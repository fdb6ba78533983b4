/**
 * What an engine needs of a core. What it throws, from any input, is a broken invariant.
 *
 * @internal
 */
export interface DrivenCore<Message, Write, Proof> {
  /** What is to be done, since the last call. */
  ready(): {
    readonly messages: readonly { readonly to: string; readonly message: Message }[];
    readonly write: Write | undefined;
  };
  /** A write, and all before it, are durable. */
  persisted(proof: Proof): void;
  /** False when nothing came of it. */
  tick(elapsedMs: number): boolean | void;
}

/**
 * What an engine cannot do by itself.
 *
 * @internal
 */
export interface EngineParts<
  Message,
  Write,
  Proof,
  Core extends DrivenCore<Message, Write, Proof>,
> {
  readonly core: Core;
  readonly send: (to: string, message: Message) => void;
  readonly persist: (write: Write) => Promise<Proof>;
  /** About how much a write takes on disk, for `pendingBytes`. @default nothing */
  readonly bytesOf?: ((write: Write) => number) | undefined;
  /** Looks at the core after each round, and carries out all but its messages and its write. */
  readonly ready: (ready: ReturnType<Core["ready"]>) => void;
  /** A write failed, or an invariant broke: the engine has stopped for good. */
  readonly failed: (code: "storage-failed" | "invariant-broken", cause: unknown) => void;
}

/**
 * Drives a core: every input schedules one look at what the core wants done, after all inputs of this
 * turn of the event loop. So a thousand proposals become one write and one message a follower, and a
 * single one waits for nothing.
 *
 * @internal
 */
export class Engine<Message, Write, Proof, Core extends DrivenCore<Message, Write, Proof>> {
  readonly core: Core;
  readonly #parts: EngineParts<Message, Write, Proof, Core>;
  readonly #writes = new Set<Promise<void>>();
  #pendingBytes = 0;
  #newBytes = 0;
  #pumpScheduled = false;
  #stopped = false;

  constructor(parts: EngineParts<Message, Write, Proof, Core>) {
    this.core = parts.core;
    this.#parts = parts;
  }

  /** Bytes that wait for the disk, and those of this turn that will. */
  get pendingBytes(): number {
    return this.#pendingBytes + this.#newBytes;
  }

  /** An input has so many bytes, which are to be written with the next look. */
  toBeWritten(bytes: number): void {
    this.#newBytes += bytes;
  }

  /** Hands an input to the core. An exception from it, or from what follows, ends the node. */
  input<T>(give: (core: Core) => T): T | undefined {
    if (this.#stopped) return undefined;
    try {
      const result = give(this.core);
      this.#schedule();
      return result;
    } catch (error) {
      this.#fail("invariant-broken", error);
      return undefined;
    }
  }

  /** Lets time pass; the core is looked at only if something came of it. */
  tick(elapsedMs: number): void {
    if (this.#stopped) return;
    try {
      if (this.core.tick(elapsedMs) !== false) this.#schedule();
    } catch (error) {
      this.#fail("invariant-broken", error);
    }
  }

  /** Does at once what the core wants, as it would after this turn. */
  flush(): void {
    this.#pump();
  }

  /** Nothing is sent or written any more; resolves when no write is under way. */
  async stop(): Promise<void> {
    this.#stopped = true;
    await Promise.allSettled(this.#writes);
  }

  #schedule(): void {
    if (this.#pumpScheduled) return;
    this.#pumpScheduled = true;
    queueMicrotask(() => this.#pump());
  }

  #pump(): void {
    this.#pumpScheduled = false;
    this.#newBytes = 0;
    if (this.#stopped) return;
    try {
      const ready = this.core.ready() as ReturnType<Core["ready"]>;
      // In this order: the disk works while the messages travel (Raft's dissertation, §10.2.1).
      for (const { to, message } of ready.messages) this.#parts.send(to, message);
      if (ready.write) this.#persist(ready.write);
      this.#parts.ready(ready);
    } catch (error) {
      this.#fail("invariant-broken", error);
    }
  }

  #persist(write: Write): void {
    const bytes = this.#parts.bytesOf?.(write) ?? 0;
    this.#pendingBytes += bytes;
    const done = this.#parts.persist(write).then(
      (proof) => {
        this.#pendingBytes -= bytes;
        this.input((core) => core.persisted(proof));
      },
      (error: unknown) => this.#fail("storage-failed", error),
    );
    this.#writes.add(done);
    void done.then(() => this.#writes.delete(done));
  }

  #fail(code: "storage-failed" | "invariant-broken", cause: unknown): void {
    if (this.#stopped) return;
    this.#stopped = true;
    this.#parts.failed(code, cause);
  }
}
