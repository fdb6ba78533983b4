// The outbox: the mails that are still to be sent, under `outbox/DUE_TIME/NAME`. A pass reads only
// those that are due, so neither old bookings nor failing mails make it longer.
import { setTimeout as sleep } from "node:timers/promises";
import { type KvClient, put, remove, scan, utf8, version } from "quorate/kv";
import type { BookingEvent } from "./bookings.ts";

/** The delays between a mail's attempts. After the last attempt, it moves to `undelivered/`. */
const RETRY_DELAYS_MS = [10_000, 60_000, 600_000, 3_600_000, 86_400_000];
const SEND_TIMEOUT_MS = 30_000;
const STORE_RETRY_MS = 1_000;

/** Must reject when `signal` aborts. `name` is unique, and can serve as an idempotency key. */
export type Send = (event: BookingEvent, name: string, signal: AbortSignal) => Promise<void>;

/** Sends each due mail. After a crash between sending and deleting one, it is sent again. */
export async function drainOutbox(kv: KvClient, send: Send, signal: AbortSignal) {
  const due = { key: "outbox/", rangeEnd: `outbox/${Date.now()}` };
  for await (const { key, value } of scan(kv, due, { revision: "latest", signal })) {
    signal.throwIfAborted();
    const name = utf8(key).replace(/^outbox\/\d+\//, "");
    const requeue = [];
    let retry; // Stays undefined for an invalid value, which no retry can help.
    try {
      const { failures = 0, ...event } = JSON.parse(utf8(value));
      retry = { ...event, failures: failures + 1 };
      await send(event, name, AbortSignal.timeout(SEND_TIMEOUT_MS));
    } catch (error) {
      const delayMs = retry && RETRY_DELAYS_MS[retry.failures - 1];
      const next = delayMs ? `outbox/${Date.now() + delayMs}/${name}` : `undelivered/${name}`;
      console.error(`a mail failed, and moves to ${next}:`, String(error));
      requeue.push(put(next, retry ? JSON.stringify(retry) : value));
    }

    // Only this write is retried, so that an outage of the store does not repeat the mail.
    const success = [remove(key), ...requeue];
    const done = { compares: [version(key, ">", 0)], success, failure: [] };
    while ((await kv.transaction(done)).kind !== "committed") {
      console.error(`cannot remove ${name} from the outbox yet`);
      await sleep(STORE_RETRY_MS, undefined, { signal });
    }
  }
}
