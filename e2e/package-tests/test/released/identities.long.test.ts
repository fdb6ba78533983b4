import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { createPaxosLog } from "@quorate/paxos/log";
import { createRaftNode } from "@quorate/raft";
import { Ledger } from "@quorate/replication/compliance";
import { createMemoryNetwork } from "@quorate/transport";
import { describe, expect, it } from "vitest";
import { releases, storedData } from "./releases.ts";

describe.each(releases("identities"))("a log with identities written by $release", (recording) => {
  it.each(["raft", "paxos"])("%s: retains its cluster ID, sessions and nonces", async (kind) => {
    const directory = join(await storedData(recording), kind);
    const { clusterId, sessionIds } = JSON.parse(await readFile(`${directory}.json`, "utf8")) as {
      readonly clusterId: string;
      readonly sessionIds: readonly number[];
    };
    const transport = createMemoryNetwork().transport("ada");
    await transport.start();
    const create = kind === "raft" ? createRaftNode : createPaxosLog;
    // Recorded limits override the node's own, which would evict the first session.
    const sessions = recording.release === "c2232d9" ? {} : { maxSessions: 1 };
    const options = { voters: ["ada"], directory, sessions };
    await using node = create(options, { transport, machine: new Ledger() });
    await node.start();
    for (const [at, sessionId] of sessionIds.entries()) {
      const opened = await node.openSession({ nonce: at + 1, forward: true });
      expect(opened).toMatchObject({ kind: "committed", result: sessionId });
      const session = { sessionId, sequence: 1, answeredBelow: 1 };
      const retried = await node.propose(Buffer.from("retry"), { session });
      expect(retried.kind).toBe("committed");
    }
    expect(node.machine.lines).toEqual(["line 1", "line 2"]);
    expect(node.status().clusterId).toBe(clusterId);
  });
});
