import { recoverPaxosLog } from "@quorate/paxos/log";
import { zabConsensus } from "@quorate/zab";
import { raftConsensus, recoverRaft } from "@quorate/raft";
import { describe, expect, it } from "vitest";
import { A, createStore, wipeCases } from "./wiped-node-cases.ts";

describe("a Raft store with wiped nodes", () => {
  wipeCases(raftConsensus, recoverRaft);
});

it("a recovery rejects the data of another algorithm, and names the right function", async () => {
  const { stop, disks } = await createStore(zabConsensus, "peers");
  await stop(A);
  const fileSystem = disks.get(A)!;
  const before = await fileSystem.list("/data/hard-state");
  for (const recover of [recoverRaft, recoverPaxosLog]) {
    await expect(recover({ directory: "/data", nodeId: A }, { fileSystem })).rejects.toMatchObject({
      code: "wrong-directory",
      message: expect.stringMatching(/created with zab.*Use recoverZab/) as string,
    });
  }
  expect(await fileSystem.list("/data/hard-state")).toEqual(before);
});
