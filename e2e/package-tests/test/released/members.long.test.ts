import { rm } from "node:fs/promises";
import { join } from "node:path";
import { createPaxosLog } from "@quorate/paxos/log";
import { createRaftNode } from "@quorate/raft";
import { Ledger } from "@quorate/replication/compliance";
import { createMemoryNetwork } from "@quorate/transport";
import { describe, expect, it, onTestFinished } from "vitest";
import { releases, unpacked } from "./releases.ts";

const LINES = Array.from({ length: 40 }, (_, at) => `line ${at} ${"x".repeat(20)}`);

describe.each(releases("members"))(
  "the last voter after membership changes by $release",
  (recording) => {
    it.each(["raft-alone", "raft-recovered", "paxos-alone", "paxos-recovered"])(
      "%s: elects itself, restores every entry, and accepts more",
      async (kind) => {
        const folder = await unpacked(recording, ["logs"]);
        onTestFinished(() => rm(folder, { recursive: true }));
        const expected = [...LINES];
        for (const more of ["once", "twice"]) {
          const transport = createMemoryNetwork().transport("ada");
          await transport.start();
          const create = kind.startsWith("raft") ? createRaftNode : createPaxosLog;
          const options = {
            voters: ["ada", "bob", "cyd"],
            directory: join(folder, "logs", kind, "ada"),
          };
          await using node = create(options, { transport, machine: new Ledger() });
          await node.start();
          const outcome = await node.propose(new TextEncoder().encode(more), { forward: true });
          expect(outcome.kind).toBe("committed");
          expected.push(more);
          expect(node.machine.lines).toEqual(expected);
          expect(node.status().voters).toEqual(["ada"]);
        }
      },
    );
  },
);
