import type { MutantsOfTarget } from "@quorate/sim";

const mutants: MutantsOfTarget = {
  target: "raft-slow-links",
  maxSeeds: 140,
  mutants: [
    {
      bug: "an arriving frame is no contact",
      file: "packages/replication/src/driver/running.ts",
      original: "engine.input(() => core.arriving?.(from, forMs));",
      planted: "",
    },
    {
      bug: "the quorum check ignores an arriving frame",
      file: "packages/replication/src/core/follower-set.ts",
      original: "progress.active = true;",
      planted: "",
    },
    {
      bug: "other traffic keeps a stopped leader in office",
      file: "packages/replication/src/core/silence.ts",
      original: "this.#excusedMs = silentMs;",
      planted: "",
    },
    {
      bug: "a large probe is repeated at each heartbeat",
      file: "packages/replication/src/core/progress.ts",
      original: "if (this.#isProbeLarge) return isStalled;",
      planted: "",
    },
    {
      bug: "replicate() proposes a large batch again while it is in transit",
      file: "packages/replication/src/replicate/rounds/entry-writer.ts",
      original: "command.length > SMALL_ENTRY_BYTES",
      planted: "false",
    },
    {
      bug: "a member does not explain that its leader confirms no read",
      file: "packages/replication/src/driver/driven-log.ts",
      original: "...reads.explain(status.leader, nowMs),",
      planted: "",
    },
    {
      bug: "a client's large batch is proposed again while it is in transit",
      file: "packages/replication/src/replicate/server/client-server.ts",
      original: "length > SMALL_ENTRY_BYTES",
      planted: "false",
    },
    {
      bug: "a client tries every follower with a large batch",
      file: "packages/replication/src/replicate/server/client-server.ts",
      original: "{ leader: log.status().leader }",
      planted: "{}",
    },
    {
      bug: "a follower with a broken link holds a client's large batch",
      file: "packages/replication/src/replicate/server/client-server.ts",
      original: 'log.status().role === "leader"',
      planted: "true",
    },
    {
      bug: "a part of a state is proposed again while it is in transit",
      file: "packages/replication/src/replicate/transfer/state-sender.ts",
      original: "encoded.length > SMALL_ENTRY_BYTES",
      planted: "false",
    },
    {
      bug: "a frame counts as contact for any length of time",
      file: "packages/replication/src/core/patience.ts",
      original: "return debtMs <= allowanceMs;",
      planted: "return true;",
    },
    {
      bug: "the allowance applies to each frame instead of their total",
      file: "packages/replication/src/core/patience.ts",
      original: "debtMs += busyMs;",
      planted: "debtMs = forMs;",
    },
    {
      bug: "the allowance does not back off when all links are slow",
      file: "packages/replication/src/core/patience.ts",
      original: "this.#hasRunOut || wasLoaded ? BACK_OFF_FACTOR : 1;",
      planted: "1;",
    },
    {
      bug: "a debt drains as fast as it grows",
      file: "packages/replication/src/core/patience.ts",
      original: "const DRAIN_RATE = 0.1;",
      planted: "const DRAIN_RATE = 1;",
    },
    {
      bug: "a replaced leader holds up the others to repeat its round",
      file: "packages/replication/src/replicate/rounds/runner.ts",
      original: "else if (this.#belongsToNewLeader(waiting))",
      planted: "else if (false)",
    },
  ],
};

export default mutants;
