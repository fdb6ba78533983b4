import type { MutantsOfTarget } from "@quorate/sim";

const SRC = "packages/keeper/src";

const mutants: MutantsOfTarget = {
  target: "keeper-raft",
  maxSeeds: 60,
  mutants: [
    {
      bug: "a batch that is proposed again is applied twice",
      file: `${SRC}/core/keeper-machine.ts`,
      original: "if (number !== (origins.get(origin)?.batches ?? 0)) return;",
      planted: "",
    },
    {
      bug: "a session's previous connection may still write",
      file: `${SRC}/core/keeper-machine.ts`,
      original: "if (current.connection !== connection)",
      planted: "if (current.connection < 0)",
    },
    {
      bug: "an expiry leaves the ephemeral znodes",
      file: `${SRC}/core/keeper-machine.ts`,
      original: "transaction.remove(path);\n    });",
      planted: "void [transaction, path];\n    });",
    },
    {
      bug: "a failed multi fires its watches",
      file: `${SRC}/core/writes.ts`,
      original: "this.events.length = 0;",
      planted: "",
    },
    {
      bug: "a deleted znode still counts towards the tree's size",
      file: `${SRC}/core/tree.ts`,
      original: "sizeOf(path, node) - sizeOf(path, previous)",
      planted: "node ? sizeOf(path, node) - sizeOf(path, previous) : 0",
    },
    {
      bug: "a read overtakes an earlier write",
      file: `${SRC}/server/connection.ts`,
      original: 'if (read) this.#push({ kind: "read", xid, bytes, readAtMs, read, identities });',
      planted: 'if (read) this.#serve({ kind: "read", xid, bytes, readAtMs, read, identities });',
    },
    {
      bug: "an event follows the response that reveals its change",
      file: `${SRC}/server/keeper-server.ts`,
      original: "events.forEach((event) => this.watches.fire(event, zxid))",
      planted:
        "void env.clock.setTimer(50, () => events.forEach((event) => this.watches.fire(event, zxid)))",
    },
    {
      bug: "a change during a reconnection fires no watch",
      file: `${SRC}/server/reads.ts`,
      original: "<= zxid)",
      planted: "<= zxid + Infinity)",
    },
    {
      bug: "a node without a quorum keeps responding",
      file: `${SRC}/server/liveness.ts`,
      original: "nowMs - this.#renewedAtMs < this.timeoutMs / 3",
      planted: "nowMs - this.#renewedAtMs < Infinity",
    },
    {
      bug: "a node without a quorum keeps its clients",
      file: `${SRC}/server/liveness.ts`,
      original: "MIN_WAIT_MS) || unexplainedMs > MAX_WAIT_MS",
      planted: "MIN_WAIT_MS) * 100",
    },
  ],
};

export default mutants;
