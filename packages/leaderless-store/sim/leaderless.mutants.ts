import type { MutantsOfTarget } from "@quorate/sim";

const CORE = "packages/leaderless-store/src/core";

const mutants: MutantsOfTarget = {
  target: "leaderless",
  maxSeeds: 1_000,
  mutants: [
    {
      bug: "a deleted key comes back from a node that still has it",
      file: `${CORE}/replica.ts`,
      original: "return { siblings, context: joined(context, this.#seen.upTo) };",
      planted: "return { siblings, context };",
    },
    {
      bug: "the last write wins: what others wrote meanwhile is lost",
      file: `${CORE}/replica.ts`,
      original: "const left = before.siblings.filter((sibling) => !covers(context, sibling.dot));",
      planted: "const left: Versions['siblings'] = [];",
    },
    {
      bug: "a node that lacks what nobody knows by number is told that it has all",
      file: `${CORE}/replica.ts`,
      original: "if (lacks) return undefined;",
      planted: "",
    },
    {
      bug: "who has got a copy does not know what was deleted",
      firstSeed: 16,
      file: `${CORE}/replica.ts`,
      original: "this.#set(key, merged(this.get(key), { siblings: [], context: upTo }));",
      planted: "",
    },
    {
      bug: "a change with a gap before it counts as all before it",
      file: `${CORE}/seen.ts`,
      original: "while (beyond.delete(upTo + 1)) upTo++;",
      planted: "upTo = number;",
    },
    {
      bug: "of two values one is kept, though neither writer knew the other",
      file: `${CORE}/versions.ts`,
      original:
        "...other.siblings.filter((each) => !has(one, each) && !covers(one.context, each.dot)),",
      planted: "",
    },
  ],
};

export default mutants;
