import type { Clock } from "@quorate/runtime";
import { describeValue } from "@quorate/runtime/options/internal";
import { fingerprintOf } from "../keys/fingerprint.ts";
import type { QueryRequest, Reply } from "../protocol/client-protocol.ts";
import type { Peers } from "../readiness/peers.ts";
import { Suspects } from "../rounds/suspects.ts";
import type { Watchdog } from "../rounds/watchdog.ts";

interface Parts {
  readonly peers: Peers;
  readonly watchdog: Watchdog;
  readonly clock: Clock;
}

/** Keeps a query that does not return from blocking each node that its client tries. */
export class SlowQueries {
  readonly #watchdog: Watchdog;
  readonly #suspects: Suspects;

  constructor(parts: Parts) {
    this.#watchdog = parts.watchdog;
    this.#suspects = new Suspects("query", parts);
  }

  /** Returns the reply of `query`, unless that is interrupted or must wait. */
  run({ query: name, args, isRepeat }: QueryRequest, query: () => Reply): Reply {
    const watchdog = this.#watchdog;
    const suspects = this.#suspects;
    if (!isRepeat && !suspects.has(name)) return this.#runInFull(name, watchdog.sample(), query);
    const subject = fingerprintOf([name, args]);
    if (!suspects.isSlow(subject)) {
      let reply!: Reply;
      if (!watchdog.run(watchdog.trialMs, () => void (reply = query()))) return reply;
      suspects.failedTrial(subject);
      suspects.add(name);
      // The next attempt needs the arguments as they were.
      return retry(`the query ${describeValue(name)} takes over ${watchdog.trialMs} ms`);
    }
    const member = suspects.blockedMember(subject, isRepeat === true);
    if (member !== undefined) {
      const reason = suspects.describeDelay(name, member);
      suspects.warn(name, reason);
      return retry(reason);
    }
    suspects.clear(name);
    return this.#runInFull(name, watchdog.limitMs, query);
  }

  #runInFull(name: string, limitMs: number, query: () => Reply): Reply {
    if (limitMs === Infinity) return query();
    let reply!: Reply;
    const interruption = this.#watchdog.run(limitMs, () => void (reply = query()));
    if (!interruption) return reply;
    const { code, message } = this.#watchdog.tooSlow("query", name);
    this.#suspects.add(name);
    this.#suspects.warn(name, message);
    return interruption === "busy"
      ? { kind: "rejected", problem: { code, message } }
      : retry(message);
  }
}

function retry(message: string): Reply {
  return { kind: "retry", problem: { code: "unavailable", message }, mayBeApplied: false };
}
