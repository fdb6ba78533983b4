import { rm } from "node:fs/promises";
import { join } from "node:path";
import { RaftHost } from "@quorate/raft";
import { Ledger } from "@quorate/replication/compliance";
import { createMemoryNetwork } from "@quorate/transport";
import { describe, expect, it, onTestFinished } from "vitest";
import { releases, unpacked } from "./releases.ts";

const GROUPS = ["blue", "green", "red"];

describe.each(releases("groups"))("a shared Raft log written by $release", (recording) => {
  it("restores every entry of every group, and accepts more", async () => {
    const folder = await unpacked(recording, ["groups"]);
    onTestFinished(() => rm(folder, { recursive: true }));
    const lines = GROUPS.map((group) => Array.from({ length: 20 }, (_, at) => `${group} ${at}`));
    for (const more of ["once", "twice"]) {
      const transport = createMemoryNetwork().transport("ada");
      await transport.start();
      const directory = join(folder, "groups");
      await using host = await RaftHost.open({ directory }, { transport });
      expect([...host.groups].sort()).toEqual(GROUPS);
      for (const [at, group] of GROUPS.entries()) {
        const node = host.createNode({ group, voters: ["ada"] }, new Ledger());
        await node.start();
        const outcome = await node.propose(new TextEncoder().encode(more), { forward: true });
        expect(outcome.kind).toBe("committed");
        lines[at]!.push(more);
        expect(node.machine.lines).toEqual(lines[at]);
      }
    }
  });
});
