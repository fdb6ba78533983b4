import type { MutantsOfTarget } from "@quorate/sim";

const REPLICATE = "packages/replication/src/replicate";

const mutants: MutantsOfTarget = {
  target: "paxos-history",
  maxSeeds: 60,
  mutants: [
    {
      bug: "a stored state counts as the one before its last call",
      file: `${REPLICATE}/archive/timeline.ts`,
      original: "return this.states.findLast(({ to }) => placeOf(to) <= place);",
      planted: "return this.states.findLast(({ to }) => to <= place);",
    },
    {
      bug: "a snapshot does not wait for the history",
      file: `${REPLICATE}/archive/stored-history.ts`,
      original: "replica.observe({ snapshotting: () => this.#local.flush() });",
      planted: "",
    },
  ],
};

export default mutants;
