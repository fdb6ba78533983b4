import type { MutantsOfTarget } from "@quorate/sim";

const CORE = "packages/raft/src/core";

const mutants: MutantsOfTarget = {
  target: "raft-late",
  maxSeeds: 40_000,
  mutants: [
    {
      bug: "a durable machine applies an entry while its node's disk still has another one there",
      file: `${CORE}/follower.ts`,
      original: "persistence.guard(index);",
      planted: "",
    },
    {
      bug: "a durable machine passes a configuration that is not on its node's disk",
      file: `${CORE}/raft-core.ts`,
      original: "persistence.guard(log.configured?.index ?? 0);",
      planted: "",
    },
    {
      bug: "a reply of an earlier term counts in the current one",
      file: `${CORE}/raft-core.ts`,
      original: "} else if (message.term < this.#server.term) {",
      planted: `} else if (message.term < this.#server.term && message.type !== "append-accepted") {`,
    },
    {
      bug: "a vote of an earlier term counts in the current one",
      file: `${CORE}/raft-core.ts`,
      original: "} else if (message.term < this.#server.term) {",
      planted: `} else if (message.term < this.#server.term && message.type !== "vote-granted") {`,
    },
    {
      bug: "a heartbeat reply of an earlier term confirms a read",
      file: `${CORE}/raft-core.ts`,
      original: "} else if (message.term < this.#server.term) {",
      planted:
        '} else if (message.term < this.#server.term && message.type !== "heartbeat-reply") {',
    },
    {
      bug: "a restart forgets the lease that the node has granted",
      file: `${CORE}/server.ts`,
      original: "if (this.term > 0) this.lease();",
      planted: "",
    },
    {
      bug: "a read during a transfer renews the lease",
      file: "packages/replication/src/driver/read/read-lease.ts",
      original: "asked.term <= this.#revokedTerm",
      planted: "asked.term < this.#revokedTerm",
    },
    {
      bug: "a snapshot lists the latest members instead of those at its index",
      file: `${CORE}/raft-core.ts`,
      original: "log.membersAt(index);",
      planted: "log.membersAt(Infinity);",
    },
    {
      bug: "the joint configuration is left before it is committed",
      file: "packages/replication/src/core/joint/reconfiguration.ts",
      original: "if (index > commitIndex) return;",
      planted: "if (index > commitIndex && !voters.isJoint) return;",
    },
    {
      bug: "the entries of a write can be stored before its term",
      file: "packages/raft/src/storage/wal-storage.ts",
      original: "      await written;\n",
      planted: "      if (write.entries.length === 0) await written;\n",
    },
    {
      bug: "a node grants a lease before its first term is on disk",
      file: `${CORE}/follower.ts`,
      original: "if (this.#server.wouldForgetLease) readRound = 0;",
      planted: "",
    },
  ],
};

export default mutants;
