import type { MutantsOfTarget } from "@quorate/sim";
import { specification } from "../test/peers/peers.ts";
import raftCore from "./raft-core.mutants.ts";
import raftMembers from "./raft-members.mutants.ts";

/** The core's planted bugs in behavior that the specification covers. */
const BUGS = [
  "quorum minus one",
  "figure 8: replicas of an entry of an earlier term are counted",
  "a vote is not persisted",
  "a longer log counts as more up-to-date",
  "entries are appended without checking the previous entry",
  "replies are sent one write too early",
  "a voter gives a second vote in a term",
  "during a change a majority of the new voters commits alone",
  "during a change a majority of the new voters elects alone",
];

const mutants: MutantsOfTarget = {
  target: "raft-spec",
  maxSeeds: 50,
  missing: specification.missing,
  mutants: [...raftCore.mutants, ...raftMembers.mutants]
    .filter(({ bug }) => BUGS.includes(bug))
    .map(({ bug, file, original, planted }) => ({ bug, file, original, planted })),
};

export default mutants;
