import type { MutantsOfTarget } from "@quorate/sim";

const SRC = "packages/distributed-lock/src";

const mutants: MutantsOfTarget = {
  target: "lock-failover",
  maxSeeds: 200,
  mutants: [
    {
      bug: "a contender whose release was lost is renewed with its session",
      file: `${SRC}/session/driven-session.ts`,
      original: "for (const orphan of orphans) void this.leave(orphan, undefined);",
      planted: "void orphans;",
    },
    {
      bug: "a renewal extends a lock that the store has lost",
      file: `${SRC}/acquire/hold.ts`,
      original: "if (missing.has(this.place.id)) return this.#removed();",
      planted: "void missing;",
    },
    {
      bug: "a waiter that the store has lost does not join again",
      file: `${SRC}/acquire/acquisition.ts`,
      original: 'if (missing.has(this.place.id)) this.#perform(this.#core.lost("gone"));',
      planted: "void missing;",
    },
    {
      bug: "a contender ID is reused after its release",
      file: `${SRC}/core/session-places.ts`,
      original: "const number = this.#taken++;",
      planted:
        "let number = 1 + 100 * this.#retired;\n    while (this.#inUse.has(`${sessionId}.${number}`)) number++;",
    },
    {
      bug: "a read-only server is a permanent error",
      file: `${SRC}/store/read-only-period.ts`,
      original: "return nowMs - this.#firstErrorAtMs >= this.#limitMs;",
      planted: "return true;",
    },
    {
      bug: "a store that has worked retries a read-only server no longer than a new one",
      file: `${SRC}/store/backend-calls.ts`,
      original: "this.#readOnly.succeeded();",
      planted: "",
    },
  ],
};

export default mutants;
