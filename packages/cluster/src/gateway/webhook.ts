import { type Clock, pause } from "@quorate/runtime";
import type { AlertChange } from "./core/alert-rules.ts";

/** Posts what it is given, until it is stopped. */
export interface Webhook {
  /** Never waits. Beyond 100 that wait, the oldest is dropped. */
  tell(change: AlertChange): void;
  /** Gives up what waits. */
  stop(): Promise<void>;
}

export interface WebhookOptions {
  readonly url: string;
  /** Told of a change that could not be delivered, and why. */
  readonly onLost: (change: AlertChange, reason: string) => void;
}

const MAX_WAITING = 100;
const ATTEMPTS = 5;
const TIMEOUT_MS = 10_000;
const FIRST_PAUSE_MS = 1_000;

/**
 * Posts each change as JSON, one after the other: the alert, its `status`, and a `text` that chat programs show. An
 * answer that is no 2xx is tried again, five times within half a minute.
 */
export function createWebhook(
  { url, onLost }: WebhookOptions,
  { clock, send = fetch }: { readonly clock: Clock; readonly send?: typeof fetch },
): Webhook {
  const waiting: AlertChange[] = [];
  const ending = new AbortController();
  let posting: Promise<void> | undefined;

  const attempt = async (change: AlertChange): Promise<string | undefined> => {
    const text = change.status === "firing" ? change.text : `over: ${change.text}`;
    try {
      const { ok, status, body } = await send(url, {
        method: "POST",
        headers: { "content-type": "application/json" },
        body: JSON.stringify({ ...change, text }),
        redirect: "error",
        signal: AbortSignal.any([ending.signal, AbortSignal.timeout(TIMEOUT_MS)]),
      });
      await body?.cancel();
      return ok ? undefined : `it answered ${status}`;
    } catch (error) {
      return (error as Error).message;
    }
  };
  const post = async (change: AlertChange): Promise<void> => {
    for (let failures = 1; ; failures++) {
      const reason = await attempt(change);
      if (reason === undefined) return;
      if (failures === ATTEMPTS || ending.signal.aborted) return onLost(change, reason);
      await pause(clock, FIRST_PAUSE_MS * 2 ** (failures - 1), [ending.signal]);
    }
  };
  const postAll = async (): Promise<void> => {
    for (let next = waiting.shift(); next; next = waiting.shift()) await post(next);
    posting = undefined;
  };
  return {
    tell: (change) => {
      if (ending.signal.aborted) return;
      if (waiting.length === MAX_WAITING) onLost(waiting.shift()!, "too many wait");
      waiting.push(change);
      posting ??= postAll();
    },
    stop: async () => {
      waiting.length = 0;
      ending.abort();
      await posting;
    },
  };
}
