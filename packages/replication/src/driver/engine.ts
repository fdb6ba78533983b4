import { outsideTraces } from "@quorate/runtime/tracing/internal";

/** The part of a core that an engine uses. Any exception from it counts as a broken invariant. */
export interface DrivenCore<Message, Write, Proof> {
  /** Returns the work that has accumulated since the last call. */
  ready(): {
    readonly messages: readonly { readonly to: string; readonly message: Message }[];
    readonly write: Write | undefined;
  };
  /** Reports that a write and all earlier ones are durable. */
  persisted(proof: Proof): void;
  /** Advances time. May return false if the tick produced no work. */
  tick(elapsedMs: number): boolean | void;
}

/** The core and the I/O that an engine connects. */
export interface EngineParts<
  Message,
  Write,
  Proof,
  Core extends DrivenCore<Message, Write, Proof>,
> {
  readonly core: Core;
  readonly send: (to: string, message: Message) => void;
  readonly persist: (write: Write) => Promise<Proof>;
  /** Estimates the size of a write, for `pendingBytes`. Without it, writes count as 0 bytes. */
  readonly bytesOf?: ((write: Write) => number) | undefined;
  /** Handles the rest of the core's output, after the messages were sent and the write started. */
  readonly ready: (ready: ReturnType<Core["ready"]>) => void;
  /** Called once if a write fails or an invariant is broken. The engine has then stopped. */
  readonly failed: (code: "storage-failed" | "invariant-broken", cause: unknown) => void;
}

/** Once the inputs for the next write reach this size, `input` ignores `mayWait`. */
const MAX_WAITING_BYTES = 64 * 1_024;

/**
 * Drives a core. An input schedules a microtask that collects the core's output, so inputs that
 * arrive together are batched. A thousand proposals become one write and one message per follower,
 * while a single proposal is not delayed.
 */
export class Engine<Message, Write, Proof, Core extends DrivenCore<Message, Write, Proof>> {
  readonly core: Core;
  readonly #parts: EngineParts<Message, Write, Proof, Core>;
  #writesInFlight = 0;
  readonly #whenIdle: (() => void)[] = [];
  #pendingBytes = 0;
  #newBytes = 0;
  #pumpScheduled = false;
  #stopped = false;

  constructor(parts: EngineParts<Message, Write, Proof, Core>) {
    this.core = parts.core;
    this.#parts = parts;
  }

  /** Size of the writes in flight, plus the inputs that the next write will contain. */
  get pendingBytes(): number {
    return this.#pendingBytes + this.#newBytes;
  }

  /** Counts an input's `bytes` as pending until the next write starts. */
  toBeWritten(bytes: number): void {
    this.#newBytes += bytes;
  }

  /**
   * Passes an input to the core. An exception stops the node. Returns undefined once stopped.
   *
   * @param mayWait While a write is in flight, lets the output wait for the next other input. At
   * the latest, that is the end of the write.
   */
  input<T>(give: (core: Core) => T, mayWait: boolean = false): T | undefined {
    if (this.#stopped) return undefined;
    try {
      const result = give(this.core);
      const waits = mayWait && this.#writesInFlight > 0 && this.#newBytes < MAX_WAITING_BYTES;
      if (!waits) this.#schedule();
      return result;
    } catch (error) {
      this.#fail("invariant-broken", error);
      return undefined;
    }
  }

  /** Advances the core's time, and collects its output only if the tick produced any. */
  tick(elapsedMs: number): void {
    if (this.#stopped) return;
    try {
      if (this.core.tick(elapsedMs) !== false) this.#schedule();
    } catch (error) {
      this.#fail("invariant-broken", error);
    }
  }

  /** Processes the core's output now instead of in a microtask. */
  flush(): void {
    this.#pump();
  }

  /** Stops sending and writing. Resolves when no write is in flight. */
  async stop(): Promise<void> {
    this.#stopped = true;
    if (this.#writesInFlight > 0) await new Promise<void>((idle) => this.#whenIdle.push(idle));
  }

  #schedule(): void {
    if (this.#pumpScheduled) return;
    this.#pumpScheduled = true;
    // `queueMicrotask` would create an `AsyncResource` for each call.
    void Promise.resolve().then(() => this.#pump());
  }

  /** The output serves all callers, and so belongs to the trace of none. */
  #pump(): void {
    outsideTraces(this.#collectOutput);
  }

  readonly #collectOutput = (): void => {
    this.#pumpScheduled = false;
    this.#newBytes = 0;
    if (this.#stopped) return;
    try {
      const ready = this.core.ready() as ReturnType<Core["ready"]>;
      // Send first, so that the disk write overlaps the round trip (Raft dissertation, §10.2.1).
      for (const { to, message } of ready.messages) this.#parts.send(to, message);
      if (ready.write) this.#persist(ready.write);
      this.#parts.ready(ready);
    } catch (error) {
      this.#fail("invariant-broken", error);
    }
  };

  #persist(write: Write): void {
    const bytes = this.#parts.bytesOf?.(write) ?? 0;
    this.#pendingBytes += bytes;
    this.#parts.persist(write).then(
      (proof) => {
        this.#pendingBytes -= bytes;
        this.#writeEnded();
        this.input((core) => core.persisted(proof));
      },
      (error: unknown) => {
        this.#writeEnded();
        this.#fail("storage-failed", error);
      },
    );
    this.#writesInFlight++;
  }

  #writeEnded(): void {
    if (--this.#writesInFlight > 0 || !this.#stopped) return;
    for (const idle of this.#whenIdle.splice(0)) idle();
  }

  #fail(code: "storage-failed" | "invariant-broken", cause: unknown): void {
    if (this.#stopped) return;
    this.#stopped = true;
    this.#parts.failed(code, cause);
  }
}
