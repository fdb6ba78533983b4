import type { Clock, Timer } from "@quorate/runtime";

interface Timing {
  readonly clock: Clock;
  readonly heartbeatMs: number;
  readonly electionTimeoutMs: number;
}

interface Recipient {
  /** Functions that end the wait for a response. */
  readonly waiting: Set<() => void>;
  lastContactMs: number;
  /** Set while another node is the leader. */
  timer?: Timer | undefined;
}

/**
 * Ends the wait for responses from a leader that has been replaced and is silent.
 *
 * A former leader that is running responds to every request, but its responses may arrive after the
 * news of its successor. It is therefore awaited for at least one more heartbeat interval, and
 * until it has been silent for an election timeout. A frozen leader has already been silent for
 * that long when it is replaced, so it costs only the heartbeat interval.
 */
export class LeaderRequests {
  readonly #timing: Timing;
  /** The last known leader, and the former ones that are still awaited. */
  readonly #recipients = new Map<string, Recipient>();

  constructor(timing: Timing) {
    this.#timing = timing;
  }

  /** Settles as `response` does, or resolves to undefined when `leader` is no longer awaited. */
  wait(leader: string, response: Promise<Uint8Array>): Promise<Uint8Array | undefined> {
    const { waiting } = this.#recipient(leader);
    return new Promise((resolve, reject) => {
      const abandon = (): void => resolve(undefined);
      waiting.add(abandon);
      response.then(
        (bytes) => {
          waiting.delete(abandon);
          this.receivedFrom(leader);
          resolve(bytes);
        },
        (error: unknown) => {
          waiting.delete(abandon);
          reject(error);
        },
      );
    });
  }

  receivedFrom(peer: string): void {
    const recipient = this.#recipients.get(peer);
    if (recipient) recipient.lastContactMs = this.#timing.clock.now();
  }

  leaderChanged(leader: string): void {
    const current = this.#recipient(leader);
    current.timer?.cancel();
    current.timer = undefined;
    for (const [name, former] of this.#recipients) {
      if (former === current || former.timer) continue;
      if (former.waiting.size === 0) this.#recipients.delete(name);
      else this.#checkAfter(this.#timing.heartbeatMs, name, former);
    }
  }

  stop(): void {
    for (const { timer } of this.#recipients.values()) timer?.cancel();
  }

  #recipient(name: string): Recipient {
    return this.#recipients.getOrInsertComputed(name, () => ({
      waiting: new Set(),
      lastContactMs: this.#timing.clock.now(),
    }));
  }

  #checkAfter(delayMs: number, name: string, former: Recipient): void {
    const { clock, electionTimeoutMs } = this.#timing;
    former.timer = clock.setTimer(delayMs, () => {
      const leftMs = Math.ceil(former.lastContactMs + electionTimeoutMs - clock.now());
      if (leftMs > 0 && former.waiting.size > 0) return this.#checkAfter(leftMs, name, former);
      this.#recipients.delete(name);
      for (const abandon of former.waiting) abandon();
    });
  }
}
