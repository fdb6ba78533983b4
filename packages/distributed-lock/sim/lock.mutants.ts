import type { MutantsOfTarget } from "@quorate/sim";

const SRC = "packages/distributed-lock/src";

const mutants: MutantsOfTarget = {
  target: "lock",
  maxSeeds: 200,
  mutants: [
    {
      bug: "a woken waiter takes the lock without reading the queue (found by Jepsen in etcd)",
      file: `${SRC}/core/acquisition-core.ts`,
      original: '    this.#state = "reading";\n    return [{ kind: "read" }];',
      planted: "    return this.#decide([]);",
    },
    {
      bug: "a session's deadline counts from the response instead of the request",
      file: `${SRC}/session/driven-session.ts`,
      original: "this.#core.renewed(sentAtMs, renewal.ttlMs, clock.now())",
      planted: "this.#core.renewed(clock.now(), renewal.ttlMs, clock.now())",
    },
    {
      bug: "clock drift is ignored",
      file: `${SRC}/core/session-core.ts`,
      original: "* (1 - maxClockDrift);",
      planted: "* (1 - 0 * maxClockDrift);",
    },
    {
      bug: "tokens restart when a queue becomes empty",
      file: `${SRC}/core/store-state.ts`,
      original: "const token = ++this.#lastToken;",
      planted: "const token = (this.#queues.get(queue)?.at(-1)?.token ?? 0n) + 1n;",
    },
    {
      bug: "tokens are not monotonic after a failover",
      file: `${SRC}/core/store-state.ts`,
      original: "  failOver(nowMs: number): void {\n",
      planted: "  failOver(nowMs: number): void {\n    this.#lastToken -= this.#lastToken / 4n;\n",
    },
    {
      bug: "all waiters watch the first contender instead of their predecessor",
      file: `${SRC}/core/store-state.ts`,
      original:
        "for (let at = indexOf(others, token) - 1; at >= 0 && ahead.length < limit; at--) {",
      planted: "for (let at = 0; at < indexOf(others, token) && ahead.length < limit; at++) {",
    },
    {
      bug: "semaphore: a waiter watches only one of the holders",
      file: `${SRC}/acquire/permit-watcher.ts`,
      original: "for (const ref of refs) if",
      planted: "for (const ref of refs.slice(0, 1)) if",
    },
    {
      bug: "semaphore: every contender counts as one permit",
      file: `${SRC}/core/admission.ts`,
      original: "taken += decodePermits(metadata).permits;",
      planted: "taken += Math.min(1, decodePermits(metadata).permits);",
    },
    {
      bug: "semaphore: the last permit is never granted",
      file: `${SRC}/core/admission.ts`,
      original: "if (taken > total) return index;",
      planted: "if (taken >= total && index > 0) return index;",
    },
    {
      bug: "semaphore: the number of permits is not stored",
      file: `${SRC}/recipes/queue-semaphore.ts`,
      original: "metadata: prefix + metadata,",
      planted: "metadata,",
    },
    {
      bug: "semaphore: a waiter far from the front watches no contender",
      file: `${SRC}/acquire/permit-watcher.ts`,
      original: "if (index === -1) return this.#locate(first);",
      planted: "if (index === -1) return;",
    },
    {
      bug: "semaphore: a waiter that the store returns beyond the limit watches no contender",
      file: `${SRC}/acquire/permit-watcher.ts`,
      original: "Math.max(0, index - this.#total), index)",
      planted: "index > this.#total ? index : 0, index)",
    },
    {
      bug: "semaphore: known contenders lose their number of permits",
      file: `${SRC}/acquire/permit-watcher.ts`,
      original: "this.#front = front;",
      planted: 'this.#front = front.map((each) => ({ ...each, metadata: "" }));',
    },
    {
      bug: "a release removes the first contender",
      file: `${SRC}/core/store-state.ts`,
      original: "    session.contenders.delete(key);\n    this.#remove(contender);",
      planted:
        "    session.contenders.delete(key);\n    this.#remove(this.#queues.get(contender.queue)![0]!);",
    },
    {
      bug: "a release sends no request and waits for the session to expire",
      file: `${SRC}/acquire/hold.ts`,
      original: "this.session.confirmLeave(this.#leave(),",
      planted: "this.session.confirmLeave(Promise.resolve(undefined),",
    },
    {
      bug: "after an unclean loss the lock-delay is skipped",
      file: `${SRC}/session/session-pool.ts`,
      original: "const requestedMs = times.ttlMs + times.lockDelayMs;",
      planted: "const requestedMs = times.ttlMs + 1;",
    },
    {
      bug: "a reader overtakes a waiting writer",
      file: `${SRC}/core/store-state.ts`,
      original: 'if (roles === "any" || role === "exclusive") ahead.push(ref);',
      planted:
        'if (roles === "any" || (role === "exclusive" && (at === 0 || others.every((o) => o.role === role)))) ahead.push(ref);',
    },
    {
      bug: "a writer waits for writers only",
      file: `${SRC}/core/admission.ts`,
      original: 'return role === "shared" ? NEAREST_WRITER : NEAREST_CONTENDER;',
      planted: "return NEAREST_WRITER;",
    },
    {
      bug: "semaphore: one permit too many is granted",
      file: `${SRC}/core/admission.ts`,
      original: "if (taken > total) return index;",
      planted: "if (taken > total + 1) return index;",
    },
    {
      bug: "a cancelled wait leaves its contender in the queue",
      file: `${SRC}/core/acquisition-core.ts`,
      original: ': this.#leave({ kind: "cancelled" });',
      planted: ': this.#finish({ kind: "cancelled" });',
    },
    {
      bug: "a failed leave is not retried",
      file: `${SRC}/session/driven-session.ts`,
      original: "    while (!ended.aborted) {\n      try {\n        await limits.leave.run(",
      planted:
        "    for (let once = 0; once < 1; once++) {\n      try {\n        await limits.leave.run(",
    },
    {
      bug: "several names are acquired in the caller's order",
      file: `${SRC}/recipes/queue-mutexes.ts`,
      original: "checkedName).toSorted())",
      planted: "checkedName))",
    },
    {
      bug: "a failed wait for several names does not release the earlier ones",
      file: `${SRC}/acquire/acquirer.ts`,
      original: "releaseAll(holds, false, LEAVE_TIMEOUT_MS)",
      planted: "releaseAll([], false, LEAVE_TIMEOUT_MS)",
    },
    {
      bug: "a name that was lost during the wait for the next one is granted",
      file: `${SRC}/acquire/acquirer.ts`,
      original: "if (!holds.every(({ isValid }) => isValid))",
      planted: "if (!hold.isValid)",
    },
    {
      bug: "a try counts undecided tries as holders",
      file: `${SRC}/acquire/try-reader.ts`,
      original: "if (!fitsBehind(real, wanted))",
      planted: "if (!fitsBehind(ahead, wanted))",
    },
    {
      bug: "a try ignores undecided tries, and is granted beside them",
      file: `${SRC}/acquire/try-reader.ts`,
      original: "if (own === -1) limit *= 8;",
      planted: "if (own !== -1) return [];\n      if (own === -1) limit *= 8;",
    },
    {
      bug: "a failed try leaves its notice behind",
      file: `${SRC}/acquire/attempt.ts`,
      original: "return (await this.#leave(this.#notices)) ?? bug;",
      planted: "return bug;",
    },
    {
      bug: "several names are admitted if one is free",
      file: `${SRC}/core/store-state.ts`,
      original: "if (!queues.every(",
      planted: "if (!queues.some(",
    },
    {
      bug: "a fenced resource accepts the token before the newest",
      file: `${SRC}/fenced-resource.ts`,
      original:
        "if (token < largestSeen) return ref !== undefined && this.#alongsideNewest.has(ref);",
      planted:
        "if (token < largestSeen - 1n) return ref !== undefined && this.#alongsideNewest.has(ref);",
    },
    {
      bug: "invariant: a session retains a contender that has left its queue",
      file: `${SRC}/core/store-state.ts`,
      original: "session.contenders.delete(key);",
      planted: "",
    },
  ],
};

export default mutants;
