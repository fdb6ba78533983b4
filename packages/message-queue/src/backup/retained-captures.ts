import type { Serialize } from "./captured-state.ts";

/** A backup fetches its capture right after its cut, so only the newest ones are needed. */
export const MAX_RETAINED_CAPTURES = 8;
export const RETAIN_CAPTURE_MS = 30_000;

/** The captures that backups may still fetch, by token. They exist only in this node's memory. */
export class RetainedCaptures {
  readonly #captures = new Map<string, { serialize: Serialize; untilMs: number }>();

  add(token: string, serialize: Serialize, nowMs: number): void {
    this.#captures.set(token, { serialize, untilMs: nowMs + RETAIN_CAPTURE_MS });
    this.expire(nowMs);
  }

  get(token: string): Serialize | undefined {
    return this.#captures.get(token)?.serialize;
  }

  expire(nowMs: number): void {
    for (const [token, { untilMs }] of this.#captures)
      if (untilMs <= nowMs || this.#captures.size > MAX_RETAINED_CAPTURES)
        this.#captures.delete(token);
  }
}
