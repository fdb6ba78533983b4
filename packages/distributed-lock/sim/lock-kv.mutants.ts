import type { MutantsOfTarget } from "@quorate/sim";

const STORE = "packages/distributed-lock/src/quorate/quorate-store.ts";

const mutants: MutantsOfTarget = {
  target: "lock-kv",
  maxSeeds: 30,
  mutants: [
    {
      bug: "the read of the nearest contenders does not count the caller itself",
      file: STORE,
      original: "this.#nearest(queue, blockers, blockers.limit + 1),",
      planted: "this.#nearest(queue, blockers, Math.max(1, blockers.limit)),",
    },
    {
      bug: "the token is the key's version instead of its create revision",
      file: STORE,
      original: "const standing = { token: BigInt(own.createRevision),",
      planted: "const standing = { token: BigInt(own.version),",
    },
    {
      bug: "a failed renewal counts as acknowledged",
      file: STORE,
      original: "isGone(error)) return this.#ended(sessionId, call);\n      throw error;",
      planted:
        "isGone(error)) return this.#ended(sessionId, call);\n      return { ttlMs: lease.ttlSeconds * 1_000 };",
    },
    {
      bug: "contenders are put without the session's lease, and outlive it",
      file: STORE,
      original: "put(key, metadata, { lease: leaseOf(sessionId) }),",
      planted: "put(key, metadata),",
    },
    {
      bug: "standing also returns contenders that joined later",
      file: STORE,
      original: "const before = { maxCreateRevision: own.createRevision - 1, revision };",
      planted: "const before = { revision };",
    },
  ],
};

export default mutants;
