import { mkdir, mkdtemp, readdir, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { RaftStatus } from "@quorate/raft";
import { createMemoryNetwork } from "@quorate/transport";
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import { serveVotes } from "../src/nodes/node-votes.ts";
import { repairNode } from "../src/nodes/repair-node.ts";

const SHARD = "shard-1";
const WRITTEN = { kind: "committed", index: 9, result: { revision: 1, deleted: 0 } } as const;

/** The states that the shard's leader, n2, and its follower, n3, report. */
interface Others {
  readonly leader?: Partial<RaftStatus>;
  readonly follower?: Partial<RaftStatus>;
  readonly isUp?: boolean;
  readonly written?: object;
  /** Called when n2 transfers leadership to n3. */
  readonly handOver?: () => void;
}

describe("repairing a corrupt voter", () => {
  let folder: string;
  let started: number;

  beforeEach(async () => {
    folder = await mkdtemp(join(tmpdir(), "quorate-repair-"));
    await mkdir(join(folder, "n1", SHARD), { recursive: true });
    started = 0;
  });

  afterEach(() => rm(folder, { recursive: true }));

  async function repair(
    { leader, follower, isUp = true, written = WRITTEN, handOver }: Others,
    part = SHARD,
  ) {
    const network = createMemoryNetwork();
    const known = { leader: "n2", term: 4 };
    let now: Partial<RaftStatus> = {};
    const transferLeadership = async (): Promise<string> => {
      handOver?.();
      if (handOver) now = { leader: "n3", term: 5, followers: {} };
      return "n3";
    };
    const statuses = {
      n1: known,
      n2: { ...known, followers: { n1: { matchIndex: 0 }, n3: { matchIndex: 9 } }, ...leader },
      n3: { ...known, ...follower },
    };
    for (const [id, status] of Object.entries(statuses)) {
      const transport = network.transport(id);
      const log = {
        status: () => ({ isVoter: true, votedFor: undefined, ...status, ...now }) as RaftStatus,
        transferLeadership,
      };
      const admitted = async () => ({ votes: true }) as const;
      const config = { votes: true, admitAll: admitted, changeMembers: admitted };
      serveVotes(new Map([[SHARD, log]]), config, transport);
      await transport.start();
    }
    const gateway = network.transport("gateway");
    await gateway.start();
    const damages = [{ part, folder: SHARD, file: "a file", reason: "a bit" }];
    const startAgain = async (): Promise<void> => void started++;
    return repairNode("n1", {
      nodes: {
        directoryOf: (id) => join(folder, id),
        processes: [
          { id: "n1", isUp: false, halted: damages, startAgain },
          { id: "n2", isUp: true, halted: undefined, startAgain },
          { id: "n3", isUp, halted: undefined, startAgain },
        ],
      },
      transport: gateway,
      stores: new Map([[SHARD, { delete: async () => written as typeof WRITTEN }]]),
    });
  }

  it("quarantines its corrupt data and restarts it", async () => {
    const aside = join(folder, "n1", `${SHARD}.damaged-1`);
    expect(await repair({})).toEqual({ nodeId: "n1", setAside: [aside], admitted: [] });
    expect([await readdir(join(folder, "n1")), started]).toEqual([[`${SHARD}.damaged-1`], 1]);
  });

  it("needs no other node for a leaderless store", async () => {
    const noLeader = { leader: { leader: undefined }, isUp: false };
    expect(await repair(noLeader, "carts")).toMatchObject({ setAside: [expect.any(String)] });
    expect(started).toBe(1);
  });

  it("transfers leadership first if the leader assumes that the node has entries", async () => {
    let handedOver = 0;
    const followers = {
      n1: { matchIndex: 7, state: "probe", active: false, isVoter: true },
    } as const;
    await repair({ leader: { followers }, handOver: () => void handedOver++ });
    expect([handedOver, started]).toEqual([1, 1]);
  });

  it("retains earlier quarantined data, and resumes an interrupted repair", async () => {
    const own = join(folder, "n1");
    await mkdir(join(own, `${SHARD}.damaged-1`));
    expect(await repair({})).toMatchObject({ setAside: [join(own, `${SHARD}.damaged-2`)] });
    expect(await repair({})).toMatchObject({ setAside: [] });
    expect(started).toBe(2);
  });

  it.each<[string, Others, string]>([
    ["another node is down", { isUp: false }, "n3 is down"],
    [
      "no majority without it takes a write",
      { written: { kind: "unknown", reason: "timeout" } },
      "shard-1 takes no writes at the moment: timeout",
    ],
    ["another node may hold its vote in a later term", { follower: { term: 5 } }, "is electing"],
    ["there is no leader", { leader: { leader: undefined } }, "is electing"],
    [
      "the leader assumes that it has entries, and remains leader",
      { leader: { followers: { n1: { matchIndex: 7, state: "probe", active: false } } } },
      "try again, or replace n1 by another node",
    ],
  ])("waits, and changes nothing, while %s", async (_, others, reason) => {
    await expect(repair(others)).rejects.toMatchObject({
      code: "not-ready",
      message: expect.stringContaining(reason),
    });
    expect([await readdir(join(folder, "n1")), started]).toEqual([[SHARD], 0]);
  });
});
