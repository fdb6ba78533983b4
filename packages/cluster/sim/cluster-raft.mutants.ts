import type { MutantsOfTarget } from "@quorate/sim";

const NODES = "packages/cluster/src/nodes";
const DIAGNOSIS = "packages/cluster/src/gateway/core";

const mutants: MutantsOfTarget = {
  target: "cluster-raft",
  maxSeeds: 60,
  mutants: [
    {
      bug: "a repaired node waits for initial voters that have been replaced",
      file: `${NODES}/joined-parts.ts`,
      original: "[ABSENT_VOTER], bootstrap: true }",
      planted: "[ABSENT_VOTER] }",
    },
    {
      bug: "a repaired node is never added to the logs, so their leaders send it nothing",
      file: `${NODES}/repair-node.ts`,
      original: "const obstacle = await this.#add(part);",
      planted: "const obstacle = part === CONFIG ? await this.#add(part) : undefined;",
    },
    {
      bug: "a repaired node restarts without having been removed",
      file: `${NODES}/repair-node.ts`,
      original: "const obstacle = await this.#remove(part);",
      planted: "const obstacle = undefined;",
    },
    {
      bug: "a repaired node votes as an initial voter with an empty log",
      file: `${NODES}/joined-parts.ts`,
      original: "initialVoters.filter((voter) => voter !== nodeId)",
      planted: "initialVoters",
    },
    {
      bug: "a gateway does not resume a recorded repair",
      file: `${NODES}/repair-node.ts`,
      original: "if (this.#isRecorded || (await this.#begin()))",
      planted: "if (await this.#begin())",
    },
    {
      bug: "a repair readmits only the register's current members, which omit the node",
      file: `${NODES}/repair-node.ts`,
      original: "requestMembers(transport, voter, part, nodes.directory.nodeIds, signal)",
      planted: "requestAdmission(transport, voter, part, this.#nodeId, signal)",
    },
    {
      bug: "a running node reads the member list only from other nodes, which may all have left",
      file: `${NODES}/machines/machine-node.ts`,
      original: "others.length > 0 && !this.#state.isUp",
      planted: "others.length > 0",
    },
    {
      bug: "a cancelled replacement waits for the dead node to catch up",
      file: `${NODES}/member-changes.ts`,
      original: "part !== CONFIG && this.#mayAwaitDeadNode(change)",
      planted: "false",
    },
    {
      bug: "a node whose join is being cancelled cannot be reached, although it leads a log",
      file: `${NODES}/plan-change.ts`,
      original: "change?.leaves ?? [], ",
      planted: "",
    },
    {
      bug: "a node that has yet to join counts against the majority",
      file: `${DIAGNOSIS}/diagnosis.ts`,
      original:
        "const logs = votesOfLogs(status.nodes);\n  const nodes = status.nodes.filter((node) => !isAbsentAsPlanned(node, status, logs));",
      planted: "const logs: Votes[] = [];\n  const { nodes } = status;",
    },
    {
      bug: "the leader of an idle log reports a removed node forever",
      file: "packages/raft/src/core/leader.ts",
      original: "of the quorum.\n      this.#dropRemoved();",
      planted: "of the quorum.",
    },
    {
      bug: "a replica that has no leader shows that its log has a majority",
      file: `${DIAGNOSIS}/majority.ts`,
      original: "logs.some(({ leader }) => leader !== undefined)",
      planted: "logs.length > 0",
    },
  ],
};

export default mutants;
