import type { Ledger } from "@quorate/replication/compliance";
import type { ReconfigurableNode } from "@quorate/replication/driver";
import { describe, expect, it, onTestFinished, vi } from "vitest";
import { copyParts } from "../ledger/lost-files.ts";
import { smallDisk, type VirtualCluster } from "../virtual-cluster.ts";

type Cluster = VirtualCluster<Ledger, ReconfigurableNode<Ledger>>;
type CreateCluster = (size: number, options: object, delayMs: number) => Cluster;

const OPTIONS = { electionTimeoutMs: 200, heartbeatMs: 40, catchUpEntries: 1 };
const COMMAND_BYTES = 5_000;
const IDLE_MS = 600;
/** Allows for the heartbeats of `IDLE_MS`. */
const HEARTBEAT_BYTES = 20_000;

interface Loss {
  /** Number of commands that the follower acknowledges and then loses. */
  readonly lost: number;
  readonly isCompacted?: boolean;
  /** The follower returns to when it led an earlier term, with entries that no other node has. */
  readonly wasLeader?: boolean;
  readonly isLearner?: boolean;
  readonly delayMs?: number;
}

const LOSSES: readonly Loss[] = [
  { lost: 0 },
  { lost: 1 },
  { lost: 20 },
  { lost: 5, delayMs: 40 },
  { lost: 5, isCompacted: true },
  { lost: 2, wasLeader: true },
  { lost: 5, isLearner: true },
];

/** Declares the cases in which a follower returns with an earlier copy of its disk. */
export function lostWritesCases(create: CreateCluster): void {
  describe.each([0, 3])("a rolled-back follower that has also missed %i commands", (missed) => {
    it.each(LOSSES)("catches up in bounded bytes, and any loss is reported: %j", async (loss) => {
      const warn = vi.spyOn(process, "emitWarning").mockImplementation(() => {});
      onTestFinished(() => warn.mockRestore());
      const cluster = await create(3, OPTIONS, loss.delayMs ?? 4).start(smallDisk);
      await write(cluster, 2);
      const { name, disk } = await stopVictim(cluster, loss);
      const copy = smallDisk();
      await copyParts(disk, copy, `/${name}`);
      if (loss.wasLeader) await write(cluster, 1);
      const restarted = await cluster.boot(name, disk);
      await write(cluster, loss.lost);
      await cluster.settled(restarted.stop());
      await write(cluster, missed);
      const { log, transport, machine } = await cluster.leader();
      if (loss.isCompacted) await cluster.settled(log.takeSnapshot());

      const send = vi.spyOn(transport, "send");
      const victim = await cluster.boot(name, copy);
      const report = `${name} has lost acknowledged entries`;
      let isExplained = false;
      for (let ms = 0; ms < IDLE_MS; ms += 4) {
        await cluster.pass(4);
        isExplained ||= log.explain().join().includes(report);
      }

      const bytes = send.mock.calls.reduce((sum, call) => sum + call[2].length, 0);
      // A probe is repeated with each heartbeat until its reply arrives.
      const copies = 3 + (4 * (loss.delayMs ?? 0)) / OPTIONS.heartbeatMs;
      expect(bytes).toBeLessThan(HEARTBEAT_BYTES + copies * (loss.lost + missed) * COMMAND_BYTES);
      expect(victim.machine.lines.join() === machine.lines.join()).toBe(true);
      const warnings = warn.mock.calls.filter(([text]) => String(text).includes(report));
      expect(warnings).toHaveLength(loss.lost > 0 && !loss.isLearner ? 1 : 0);
      expect(isExplained).toBe(loss.lost > 0);
      expect(log.explain()).toEqual([]);
      await cluster.settled(cluster.stop());
    });
  });
}

/** Commits commands, and gives every running node the time to acknowledge them. */
async function write(cluster: Cluster, count: number): Promise<void> {
  const { log } = await cluster.leader();
  const command = Buffer.alloc(COMMAND_BYTES, "a");
  await cluster.settled(Promise.all(Array.from({ length: count }, () => log.propose(command))));
  await cluster.pass(OPTIONS.electionTimeoutMs);
}

async function stopVictim(cluster: Cluster, loss: Loss): Promise<Cluster["members"][number]> {
  const leader = await cluster.leader();
  let victim = cluster.members.find((member) => member !== leader)!;
  if (loss.isLearner) {
    victim = await cluster.boot("n4", smallDisk());
    await cluster.settled(leader.log.reconfigure({ addLearner: victim.name }));
    await write(cluster, 1);
  } else if (loss.wasLeader) {
    victim = leader;
    cluster.isolate(leader.name);
    for (let count = 0; count < 20; count++) void leader.log.propose(Buffer.from("uncommitted"));
    await cluster.pass(OPTIONS.heartbeatMs);
  }
  await cluster.settled(victim.stop());
  cluster.heal();
  return victim;
}
