import type { SessionOptions } from "@quorate/replication";
import { Ledger } from "@quorate/replication/compliance";
import { describe, expect, it, onTestFinished } from "vitest";
import { type Member, VirtualRaftCluster } from "./virtual-raft-cluster.ts";

async function startCluster(size: number) {
  const options: { sessions?: SessionOptions } = {};
  const cluster = await new VirtualRaftCluster(size, () => new Ledger(), options).start();
  onTestFinished(() => cluster.stop());
  const open = async (): Promise<number> => {
    const opened = await cluster.settled((await cluster.leader()).log.openSession());
    if (opened.kind !== "committed") throw new Error(`no session: ${opened.reason}`);
    return opened.result;
  };
  const write = async (sessionId: number, sequence: number) => {
    const session = { sessionId, sequence, answeredBelow: 1 };
    const { log } = await cluster.leader();
    return cluster.settled(log.propose(Buffer.from(`${sequence}`), { session }));
  };
  /** Needs two sessions, three results, and a session that outlasts a pause. */
  const writeAll = async (sessionId: number): Promise<void> => {
    await open();
    await cluster.pass(500);
    for (const sequence of [2, 3, 1]) await write(sessionId, sequence);
  };
  const restart = async (member: Member<Ledger>, sessions: SessionOptions) => {
    await member.stop();
    options.sessions = sessions;
    return cluster.boot(member.name, member.disk);
  };
  return { cluster, open, write, writeAll, restart };
}

describe.each([{ sessionTtlMs: 100 }, { maxSessions: 1 }, { maxResultsPerSession: 1 }])(
  "a node that restarts with %o",
  (sessions) => {
    it.each(["log", "snapshot"])("retains every acknowledged command (%s)", async (from) => {
      const { cluster, open, write, writeAll, restart } = await startCluster(1);
      const leader = await cluster.leader();
      const sessionId = await open();
      if (from === "log") await writeAll(sessionId);
      else {
        await open();
        await cluster.settled(leader.log.takeSnapshot());
        await cluster.pass(500);
        for (const sequence of [2, 3, 1]) await write(sessionId, sequence);
      }
      const { machine } = await restart(leader, sessions);
      await cluster.leader();
      await cluster.pass(100);
      expect(machine.lines).toEqual(["2", "3", "1"]);
    });

    it("applies the same commands as its leader", async () => {
      const { cluster, open, writeAll, restart } = await startCluster(3);
      const leader = await cluster.leader();
      await cluster.pass(100);
      const follower = cluster.members.find((member) => member !== leader)!;
      const { machine } = await restart(follower, sessions);
      await writeAll(await open());
      await cluster.pass(100);
      expect(machine.lines).toEqual(["2", "3", "1"]);
    });
  },
);

it("new limits take effect when a leader that has them opens a session", async () => {
  const { cluster, open, write, restart } = await startCluster(1);
  const sessionId = await open();
  await restart(await cluster.leader(), { maxSessions: 1 });
  await open();
  expect(await write(sessionId, 1)).toMatchObject({ kind: "rejected", reason: "session-expired" });
});
