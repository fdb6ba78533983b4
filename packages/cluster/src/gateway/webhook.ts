import { backoffBoundMs } from "@quorate/runtime/internal";
import { type Clock, pause, withTimeout } from "@quorate/runtime";
import { messageOf } from "@quorate/runtime/options/internal";
import type { AlertChange } from "./core/alert-rules.ts";

/** Delivers alert changes to a URL. */
export interface Webhook {
  /** Queues a change and returns immediately. If 100 are already queued, the oldest is dropped. */
  tell(change: AlertChange): void;
  /** Discards the queue and aborts the request in flight. */
  stop(): Promise<void>;
}

/** Options for `createWebhook`. */
export interface WebhookOptions {
  readonly url: string;
  /** Called when a change is dropped or cannot be delivered. */
  readonly onLost: (change: AlertChange, reason: string) => void;
}

const MAX_QUEUED = 100;
const MAX_ATTEMPTS = 5;
const TIMEOUT_MS = 10_000;
const FIRST_BACKOFF_MS = 1_000;

/**
 * Creates a webhook that posts changes as JSON, one at a time: the alert, its `status`, and a
 * `text` for chat applications. Each change is attempted up to five times with exponential backoff,
 * until the response is 2xx.
 */
export function createWebhook(
  { url, onLost }: WebhookOptions,
  { clock, send = fetch }: { readonly clock: Clock; readonly send?: typeof fetch },
): Webhook {
  const queue: AlertChange[] = [];
  const stopping = new AbortController();
  let request: AbortController | undefined;
  let posting: Promise<void> | undefined;

  const attempt = async (change: AlertChange): Promise<string | undefined> => {
    const text = change.status === "firing" ? change.text : `resolved: ${change.text}`;
    if (stopping.signal.aborted) return "the gateway has stopped";
    request = new AbortController();
    try {
      const { ok, status, body } = await withTimeout(clock, TIMEOUT_MS, request, (signal) =>
        send(url, {
          method: "POST",
          headers: { "content-type": "application/json" },
          body: JSON.stringify({ ...change, text }),
          redirect: "error",
          signal,
        }),
      );
      await body?.cancel();
      return ok ? undefined : `the webhook responded ${status}`;
    } catch (error) {
      // The URL of a webhook is usually a secret, and `fetch` quotes one that it rejects.
      return messageOf(error).replaceAll(url, "the webhook's URL");
    }
  };
  const post = async (change: AlertChange): Promise<void> => {
    for (let failures = 1; ; failures++) {
      const reason = await attempt(change);
      if (reason === undefined) return;
      if (failures === MAX_ATTEMPTS || stopping.signal.aborted) return onLost(change, reason);
      await pause(clock, backoffBoundMs(FIRST_BACKOFF_MS, failures - 1), [stopping.signal]);
    }
  };
  const postAll = async (): Promise<void> => {
    for (let next = queue.shift(); next; next = queue.shift()) await post(next);
    posting = undefined;
  };
  return {
    tell: (change) => {
      if (stopping.signal.aborted) return;
      if (queue.length === MAX_QUEUED) onLost(queue.shift()!, "the queue is full");
      queue.push(change);
      posting ??= postAll();
    },
    stop: async () => {
      queue.length = 0;
      stopping.abort();
      request?.abort();
      await posting;
    },
  };
}
