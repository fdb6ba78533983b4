import type { MutantsOfTarget } from "@quorate/sim";

const CORE = "packages/raft/src/core";

const mutants: MutantsOfTarget = {
  target: "raft-changes",
  maxSeeds: 100,
  mutants: [
    {
      bug: "a leader keeps its lease during a transfer",
      file: "packages/replication/src/driver/leadership-transfer.ts",
      original: "lease?.giveUp(term);",
      planted: "",
    },
    {
      bug: "a snapshot is taken without the membership",
      file: "packages/replication/src/driver/snapshot/snapshot-keeper.ts",
      original: "const members = this.#engine.core.membersAt?.(position.index);",
      planted: "const members = this.#engine.core.membersAt?.(-1);",
    },
    {
      bug: "an old heartbeat reply counts as proof that the new quorum is reachable",
      file: `${CORE}/leader.ts`,
      original: "this.#confirmedRound(configuration) >= round,",
      planted: "this.#confirmedRound(configuration) >= round - 1,",
    },
    {
      bug: "a wiped node becomes a voter because of what it acknowledged before the wipe",
      file: `${CORE}/leader.ts`,
      original: 'if (hasNewVoters) this.#catchUpIndex = this.append("noop");',
      planted: "",
    },
    {
      bug: "a learner campaigns",
      file: `${CORE}/follower.ts`,
      original: "if (this.#server.isLearner) this.#findLeader();",
      planted: "if (this.#server.isLearner) this.#server.become.preCampaign();",
    },
    {
      bug: "a change of voters drops the learners",
      file: "packages/replication/src/core/joint/configuration.ts",
      original: "return { voters: this.members.voters, learners: this.learners };",
      planted: "return { voters: this.members.voters };",
    },
  ],
};

export default mutants;
