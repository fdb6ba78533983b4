// Distributed lock: of all mailers, one sends the confirmations while the others stand by.
import { setTimeout as sleep } from "node:timers/promises";
import type { HeldLock, Locks } from "quorate/distributed-lock";
import type { KvClient } from "quorate/kv";
import { drainOutbox, type Send } from "./outbox.ts";
import { SHARDS, type Stores } from "./routing.ts";

const POLL_INTERVAL_MS = 500;
const RETRY_DELAY_MS = 1_000;

interface Mailer {
  id: string;
  stores: Stores;
  locks: Locks;
  signal: AbortSignal;
}

/** Call your mail server here. */
const send: Send = async ({ type, hotel, room, guest }) => {
  const news = type === "booked" ? "is yours" : "is cancelled";
  const signature = process.env["MAIL_SIGNATURE"] ?? "";
  console.log(`Dear ${guest}, room ${room} at the ${hotel} ${news}. ${signature}`.trim());
};

/** Sends the mails of all shards whenever this process holds the lock, until `signal` aborts. */
export async function sendMail({ id, stores, locks, signal }: Mailer) {
  async function whileHeld(lock: HeldLock) {
    console.log(`${id} holds the lock`);
    const ended = AbortSignal.any([signal, lock.signal]); // lock.signal aborts if the lock is lost.
    // Each shard has its own loop, so that its backlog or outage delays no other.
    await Promise.all(SHARDS.map((shard) => pollOutbox(stores[shard], ended)));
  }

  while (!signal.aborted) {
    console.log(`${id} is waiting for the lock`);
    try {
      await locks.mutex("mailer").run(whileHeld, { signal, waitMs: Infinity });
    } catch (error) {
      if (signal.aborted) return;
      console.error(`${id} stopped mailing:`, String(error));
      await sleep(RETRY_DELAY_MS);
    }
  }
}

async function pollOutbox(kv: KvClient, signal: AbortSignal) {
  while (!signal.aborted) {
    await drainOutbox(kv, send, signal).catch((error) => {
      if (!signal.aborted) console.error("cannot read an outbox:", String(error));
    });
    await sleep(POLL_INTERVAL_MS, undefined, { signal }).catch(() => {}); // Rejects on abort.
  }
}
