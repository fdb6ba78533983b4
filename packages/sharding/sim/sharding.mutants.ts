import type { MutantsOfTarget } from "@quorate/sim";

const SRC = "packages/sharding/src";

const mutants: MutantsOfTarget = {
  target: "sharding",
  maxSeeds: 100,
  mutants: [
    {
      bug: "what is written while a range is copied does not come along",
      file: `${SRC}/move.ts`,
      original: "await copy.follow(await turn(claimed, frozen));",
      planted: "await turn(claimed, frozen);",
    },
    {
      bug: "a change to the page that is being read does not come along",
      file: `${SRC}/copy.ts`,
      original: "this.#takeNews({ start, end });",
      planted: "this.#takeNews({ start: more ? keyOf(kvs[0]!.key) : end, end });",
    },
    {
      bug: "a key that is made behind the last one does not come along",
      firstSeed: 170,
      file: `${SRC}/copy.ts`,
      original: "!isWithin(key, unread.start, unread.end)",
      planted: "key < unread.start",
    },
    {
      bug: "a key that is deleted while its range is copied comes back",
      file: `${SRC}/copy.ts`,
      original: "if (!isWithin(key, this.#start || FIRST, end)) continue;",
      planted: 'if (!isWithin(key, this.#start || FIRST, end) || kind === "delete") continue;',
    },
    {
      bug: "a range is not frozen for the last changes",
      file: `${SRC}/move.ts`,
      original: '{ ...claimed, state: "frozen", to }',
      planted: "{ ...claimed, to }",
    },
    {
      bug: "two moves import ranges that overlap",
      file: `${SRC}/groups.ts`,
      original: '[isLast, version(key, "=", 0)]',
      planted: '[version(key, "=", 0)]',
    },
    {
      bug: "a move that was overtaken removes what the newer one has copied",
      firstSeed: 30,
      file: `${SRC}/copy.ts`,
      original: "const asked = { compares: [claim], success: [], failure: [] };",
      planted: "const asked = { compares: [], success: [], failure: [] };",
    },
    {
      bug: "a move imports under what somebody else has only begun to remove",
      firstSeed: 50,
      file: `${SRC}/copy.ts`,
      original: "if (!(await discard(target, start, record))) return false;",
      planted: "await discard(target, start, record);",
    },
    {
      bug: "a late write of a move stays behind when its keys were removed",
      file: `${SRC}/discard.ts`,
      original: 'const dropped: Ownership = { state: "dropped", end, id: timeOrderedId() };',
      planted: "const dropped: Ownership = decodeOwnership(record);",
    },
    {
      bug: "reads do not ask whether the range has moved",
      file: `${SRC}/sharded-kv.ts`,
      original: "const read = await group.read({ compares, success, failure: [] });",
      planted: "const read = await group.read({ compares: [], success, failure: [] });",
    },
    {
      bug: "writes do not ask whether the range has moved",
      file: `${SRC}/sharded-kv.ts`,
      original: "const compares = owned.map(({ guard }) => guard);",
      planted: "const compares = owned.slice(1).map(({ guard }) => guard);",
    },
    {
      bug: "writes that go together do not ask whether the range has moved",
      file: `${SRC}/shared-writes.ts`,
      original: "compares: [owned.guard]",
      planted: "compares: []",
    },
    {
      bug: "a move that died before its decision is never given up",
      firstSeed: 40,
      file: `${SRC}/directory.ts`,
      original: "if (this.#clock.now() - sinceMs < FROZEN_MS) continue;",
      planted: "if (sinceMs >= 0) continue;",
    },
    {
      bug: "a move that died after its decision is never ended",
      file: `${SRC}/directory.ts`,
      original: 'if (state === "moved" && to !== undefined) {',
      planted: 'if (state === "moved" && to === "") {',
    },
  ],
};

export default mutants;
