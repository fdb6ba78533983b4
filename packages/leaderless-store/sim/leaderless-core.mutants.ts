import type { MutantsOfTarget } from "@quorate/sim";

const SOURCE = "packages/leaderless-store/src";

const mutants: MutantsOfTarget = {
  target: "leaderless-core",
  maxSeeds: 1_000,
  mutants: [
    {
      bug: "a deleted key comes back from a node that still has it",
      file: `${SOURCE}/core/replica.ts`,
      original: "return { siblings, context: this.#withClock(context, this.clock) };",
      planted: "return { siblings, context };",
    },
    {
      bug: "a write replaces values that its writer has not read",
      file: `${SOURCE}/core/replica.ts`,
      original: "before.siblings.filter((sibling) => !covers(context, sibling.dot));",
      planted: "before.siblings.slice(0, 0);",
    },
    {
      bug: "a peer that is missing forgotten writes gets no full copy",
      file: `${SOURCE}/core/replica.ts`,
      original: "if (!coversAll(seen.upTo, this.#recent.forgotten)) return undefined;",
      planted: "",
    },
    {
      bug: "a full copy does not drop the keys that the source had deleted",
      file: `${SOURCE}/core/replica.ts`,
      original: "yield keys.filter((key) => this.#dropIfDeleted(key, copy));",
      planted: "yield keys;",
    },
    {
      bug: "a full copy drops values that the source had not seen",
      file: `${SOURCE}/core/replica.ts`,
      original: "const newer = siblings.filter(({ dot }) => !covers(copy.upTo, dot));",
      planted: "const newer = siblings.slice(0, 0);",
    },
    {
      bug: "a deleted key is dropped before the clock covers its context",
      file: `${SOURCE}/core/replica.ts`,
      original: "if (siblings.length === 0 && context === NO_CONTEXT)",
      planted: "if (siblings.length === 0)",
    },
    {
      bug: "a full copy continues after its source has restarted",
      file: `${SOURCE}/core/full-copy.ts`,
      original: "if (incarnation !== this.#source.incarnation) return false;",
      planted: "",
    },
    {
      bug: "a full copy skips the empty key",
      file: `${SOURCE}/core/key-table.ts`,
      original: "if (after === undefined || bucket > first || key > after)",
      planted: 'if (bucket > first || key > (after ?? ""))',
    },
    {
      bug: "a write after a gap counts as all writes before it",
      file: `${SOURCE}/core/seen.ts`,
      original: "this.#advance(actor, this.#upTo[actor] ?? 0);",
      planted: "this.#advance(actor, counter);",
    },
    {
      bug: "a merge drops a concurrent value",
      file: `${SOURCE}/core/versions.ts`,
      original:
        "...other.siblings.filter(({ dot }) => !covers(one.context, dot) && !find(one, dot)),",
      planted: "",
    },
    {
      bug: "a source evicts deleted keys during a full copy, unnoticed",
      file: `${SOURCE}/core/replica.ts`,
      original: "if (!this.isBeingCopied) {\n      this.#evictions++;",
      planted: "{",
    },
  ],
};

export default mutants;
