import { type Attempts, type Deadline, Abandoned, type Task } from "./attempts.ts";
import type { UniqueIds } from "./unique-ids.ts";

/** Assigns sequence numbers to a session's writes, and tracks which of them have finished. */
class SequenceWindow {
  /** The finished writes above `#answeredBelow`, which is the lowest unfinished number. */
  readonly #finished = new Set<number>();
  #next = 1;
  #answeredBelow = 1;

  /** Every write with a lower number has finished or was abandoned, and will not be retried. */
  get answeredBelow(): number {
    return this.#answeredBelow;
  }

  /** Returns the number for a new write, which is in flight until `end` is called. */
  allocate(): number {
    return this.#next++;
  }

  end(sequence: number): void {
    if (sequence === this.#answeredBelow) this.#answeredBelow++;
    else this.#finished.add(sequence);
    while (this.#finished.delete(this.#answeredBelow)) this.#answeredBelow++;
  }
}

/** A session that the cluster opened for this client. */
export interface ClientSession {
  readonly id: number;
  readonly sequences: SequenceWindow;
}

/** Opens a session with the first write, and a new one after it expires. */
export class ClientSessions {
  readonly #attempts: Attempts;
  readonly #ids: UniqueIds;
  readonly #newDeadline: () => Deadline;
  #current: ClientSession | undefined;
  #opening: Promise<ClientSession | Abandoned> | undefined;
  /** Sent with every attempt until one succeeds, so that retries open only one session. */
  #nonce: number | undefined;

  constructor(attempts: Attempts, ids: UniqueIds, newDeadline: () => Deadline) {
    this.#attempts = attempts;
    this.#ids = ids;
    this.#newDeadline = newDeadline;
  }

  get current(): ClientSession | undefined {
    return this.#current;
  }

  /** Discards `session`, by default the current one. The next write opens a new session. */
  expire(session: ClientSession | undefined = this.#current): void {
    if (this.#current === session) this.#current = undefined;
  }

  /** Waits for a session. Concurrent callers share one request. */
  async open(deadline: Deadline): Promise<ClientSession | Abandoned> {
    while (!this.#current) {
      const end = this.#attempts.checkDeadline(deadline);
      if (end) return end;
      // The request has its own deadline, because other writes wait for it too.
      this.#opening ??= this.#open();
      let opened: ClientSession | Abandoned | undefined;
      const opening = this.#opening.then((result) => (opened = result));
      await this.#attempts.wait(Infinity, deadline, opening);
      if (opened instanceof Abandoned && opened.reason !== "timeout") return opened;
    }
    return this.#current;
  }

  async #open(): Promise<ClientSession | Abandoned> {
    const nonce = (this.#nonce ??= this.#ids.next());
    const task: Task<ClientSession> = {
      request: (timeoutMs) => ({ kind: "open-session", timeoutMs, nonce }),
      onReply: (reply) =>
        reply.kind === "session"
          ? { id: reply.sessionId, sequences: new SequenceWindow() }
          : undefined,
      onError: () => undefined,
    };
    try {
      const result = await this.#attempts.run(task, this.#newDeadline());
      if (result instanceof Abandoned) return result;
      this.#current = result;
      this.#nonce = undefined;
      return result;
    } finally {
      this.#opening = undefined;
    }
  }
}
