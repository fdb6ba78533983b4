import type { MutantsOfTarget } from "@quorate/sim";

const SRC = "packages/sharding/src";

const mutants: MutantsOfTarget = {
  target: "sharding",
  maxSeeds: 100,
  mutants: [
    {
      bug: "writes during the copy of a range are not copied",
      file: `${SRC}/core/move.ts`,
      original: 'yield* perform("finishCopy", frozenRevision)',
      planted: '{ kind: "copied", keys: 0 }',
    },
    {
      bug: "a change to the page that is being read is not copied",
      file: `${SRC}/copy.ts`,
      original: "this.#queueChanges({ start, end });",
      planted: "this.#queueChanges({ start: more ? keyOf(kvs[0]!.key) : end, end });",
    },
    {
      bug: "a key that is created after the last page is not copied",
      file: `${SRC}/copy.ts`,
      original: "!contains(unread, key)",
      planted: "key < unread.start",
    },
    {
      bug: "a key that is deleted during the copy comes back",
      file: `${SRC}/copy.ts`,
      original: "!contains(importing, key)) continue;",
      planted: '!contains(importing, key) || kind === "delete") continue;',
    },
    {
      bug: "a range is not frozen for the last changes",
      file: `${SRC}/core/move.ts`,
      original: '{ ...claim, state: "frozen", to }',
      planted: "{ ...claim, to }",
    },
    {
      bug: "an overtaken move deletes the copy of a newer one",
      file: `${SRC}/core/move.ts`,
      original: "!source.records.some(({ id }) => id === claim.id) || ",
      planted: "",
    },
    {
      bug: "a move imports under a range that is still being deleted",
      file: `${SRC}/core/move.ts`,
      original: "if (!isClear) continue;",
      planted: "",
    },
    {
      bug: "a late write of a move survives the deletion of its copy",
      file: `${SRC}/core/recovery.ts`,
      original: '{ group, start, end, state: "dropped", id: yield* perform("newId") }',
      planted: "leftover",
    },
    {
      bug: "a late purge deletes a range that has moved back in",
      file: `${SRC}/executor.ts`,
      original: "[recordExists(dropped)],",
      planted: "[],",
    },
    {
      bug: "an import covers keys that were not adopted",
      file: `${SRC}/executor.ts`,
      original: 'if (isImport) compares.push(version(userKeys(record), "=", 0));',
      planted: "",
    },
    {
      bug: "tidy deletes an import whose source it does not know",
      file: `${SRC}/core/tidy.ts`,
      original: 'if (source?.state === "moved")',
      planted:
        'if (!source) yield* discard(leftover, "never-decided");\n    if (source?.state === "moved")',
    },
    {
      bug: "tidy takes the claim of a running move for a newer owner",
      file: `${SRC}/core/recovery.ts`,
      original: " && witness.id !== leftover.id",
      planted: "",
    },
    {
      bug: "drain overlooks the ranges that are not serving",
      file: `${SRC}/core/drain.ts`,
      original: "records.length > 0; round++",
      planted: 'records.some(({ state }) => state === "serving"); round++',
    },
    {
      bug: "adopt deletes a range that moves in concurrently",
      file: `${SRC}/core/adopt.ts`,
      original: "adoptGap(group, gap, lastAdmission, progress)",
      planted: 'adoptGap(group, gap, (yield* perform("read", group)).lastAdmission, progress)',
    },
    {
      bug: "adopt deletes a key that its owner does not hold",
      file: `${SRC}/core/adopt.ts`,
      original: '"deleteStrays", group, stored,',
      planted: '"deleteStrays", group, page,',
    },
    {
      bug: "two groups are initialized at the same time",
      file: `${SRC}/core/ranges.ts`,
      original: "if (initial === group) continue;",
      planted: "if (initial) continue;",
    },
    {
      bug: "a move strips the lease from a key",
      file: `${SRC}/copy.ts`,
      original: "if (lease !== 0) throw",
      planted: "if (lease < 0) throw",
    },
    {
      bug: "a full store cannot record a move",
      file: `${SRC}/groups.ts`,
      original: "&& mayExceedQuota &&",
      planted: "&& !mayExceedQuota &&",
    },
    {
      bug: "a user's range delete reaches the ownership records",
      file: `${SRC}/user-operations.ts`,
      original: "return mayBeClamped ? { ...part, ...userKeys(extent) } : part;",
      planted: "return part;",
    },
    {
      bug: "reads do not check whether the range has moved",
      file: `${SRC}/sharded-kv.ts`,
      original: "compares: [served.guard]",
      planted: "compares: []",
    },
    {
      bug: "writes do not check whether the range has moved",
      file: `${SRC}/sharded-kv.ts`,
      original: "const compares = ranges.map(",
      planted: "const compares = ranges.slice(1).map(",
    },
    {
      bug: "batched writes do not check whether the range has moved",
      file: `${SRC}/write-batcher.ts`,
      original: "compares: [range.guard]",
      planted: "compares: []",
    },
    {
      bug: "a move that crashed after its decision is never completed",
      file: `${SRC}/directory.ts`,
      original: 'if (record.state === "moved") await execute(activate(record), options);',
      planted: "",
    },
  ],
};

export default mutants;
