import type { MutantsOfTarget } from "@quorate/sim";

const CORE = "packages/raft/src/core";

const mutants: MutantsOfTarget = {
  target: "raft-members",
  maxSeeds: 10_000,
  mutants: [
    {
      bug: "during a change a majority of the new voters commits alone",
      file: "packages/replication/src/core/joint/configuration.ts",
      original: "return this.#outgoing ? Math.min(reached, ",
      planted: "return this.#outgoing ? Math.max(reached, ",
    },
    {
      bug: "during a change a majority of the new voters elects alone",
      file: "packages/replication/src/core/joint/configuration.ts",
      original: "(this.#outgoing?.isQuorum(ids) ?? true)",
      planted: "true",
    },
    {
      bug: "there is no joint configuration",
      file: "packages/replication/src/core/joint/reconfiguration.ts",
      original: "const joint = { ...change.target, outgoing: voters.ids };",
      planted: "const joint = change.target;",
    },
    {
      bug: "a configuration stays in use when its entry is replaced",
      file: "packages/replication/src/core/joint/configured-log.ts",
      original: "while ((this.configured?.index ?? 0) > index) this.#configured.pop();",
      planted: "",
    },
    {
      bug: "a follower ignores the membership in a snapshot",
      file: `${CORE}/follower.ts`,
      original: "server.log.resetTo(last, members);",
      planted: "server.log.resetTo(last, members?.outgoing && members);",
    },
    {
      bug: "a voter that is being removed never campaigns, even if no other node can win",
      file: `${CORE}/server.ts`,
      original: "this.isVoter || this.log.isRemoving(this.id, this.commitIndex)",
      planted: "this.isVoter",
    },
    {
      bug: "a change is left in its joint configuration",
      file: "packages/replication/src/core/joint/reconfiguration.ts",
      original: "if (voters.isJoint) return this.#replication.append(voters.incoming);",
      planted: "if (voters.isJoint) return;",
    },
  ],
};

export default mutants;
