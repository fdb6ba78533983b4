import type { ReplicatedLog } from "../../replicated-log.ts";
import type { Peers } from "../readiness/peers.ts";
import type { Readiness } from "../readiness/readiness.ts";
import type { Replica } from "../replica/replica.ts";
import type { CallQueue } from "./call-queue.ts";

interface Parts {
  readonly log: ReplicatedLog<Replica>;
  readonly calls: CallQueue;
  readonly peers: Peers;
  readonly readiness: Readiness;
}

/** Stored in the log, in place of the name of an action. The call does nothing. */
const EXPIRE_KEYS = "quorate:expireKeys";
/** An idle cluster commits at most one such call in this time, unless it has a backlog. */
const DELAY_MS = 10_000;

/** Every batch removes expired idempotency keys. If there is none, the leader submits one. */
export class KeyExpiry {
  readonly #parts: Parts;
  #isCalling = false;

  constructor(parts: Parts) {
    this.#parts = parts;
  }

  /** Call this periodically. */
  step(): void {
    const { log, calls, peers, readiness } = this.#parts;
    const { keys } = log.machine;
    if (this.#isCalling || keys.size === 0 || keys.nextExpiryMs + DELAY_MS > peers.timeMs) return;
    if (!readiness.isReady || log.status().role !== "leader") return;
    this.#isCalling = true;
    // The next step repeats a call that has failed.
    void Promise.allSettled([calls.call(EXPIRE_KEYS, [])]).then(() => (this.#isCalling = false));
  }
}
