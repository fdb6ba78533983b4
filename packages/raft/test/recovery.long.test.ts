import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Ledger } from "@quorate/replication/compliance";
import { Entries, nextEra } from "@quorate/replication/internal";
import { seededRandom } from "@quorate/runtime";
import { lockDirectory } from "@quorate/runtime/directory-lock";
import { MemoryFileSystem } from "@quorate/runtime/testing";
import { crashAtEachStep, recoveryCases } from "@quorate/test-kit/log-cases";
import { bytes } from "@quorate/test-kit/explorer";
import { describe, expect, it } from "vitest";
import { createEntry } from "@quorate/replication/internal";
import type { Message } from "../src/core/message.ts";
import { type Recovery, recoverRaft, WalStorage } from "../src/index.ts";
import { Write } from "../src/core/persistence.ts";
import { CoreCluster } from "../sim/scripted-raft.ts";
import { VirtualRaftCluster } from "./virtual-raft-cluster.ts";

recoveryCases({
  newCluster: (options) => new VirtualRaftCluster(3, () => new Ledger(), options),
  recover: recoverRaft,
  votersOfJoiner: (recovered) => [recovered],
});

const N1 = {
  directory: "/n1",
  nodeId: "n1",
  voters: ["n1", "n2", "n3"],
  segmentBytes: 4_096,
};
const COMMANDS = ["a", "b", "c"].map((text) => createEntry(2, "command", bytes(text)));

/** Creates the data of a node that voted for another node and received three commands from it. */
async function survive(storage: WalStorage): Promise<void> {
  await storage.load();
  const hardState = { term: 2, votedFor: "n2" };
  const entries = { firstIndex: 1, entries: Entries.of(COMMANDS), resetTo: undefined };
  await storage.persist(new Write({ sequence: 1, hardState, ...entries }));
  await storage.close();
}

async function diskOfN1(): Promise<MemoryFileSystem> {
  const disk = new MemoryFileSystem();
  await survive(new WalStorage(N1, disk));
  return disk;
}

describe("recoverRaft", () => {
  it("leaves the old state or the new one after a crash at any step", async () => {
    await crashAtEachStep(
      diskOfN1,
      (fileSystem) => recoverRaft({ directory: "/n1", nodeId: "n1" }, { fileSystem }),
      async (disk) => {
        const { log, hardState } = await new WalStorage(N1, disk).load();
        expect(log.slice(1, 3)).toEqual(COMMANDS);
        if (log.lastIndex === 3) {
          expect(hardState).toMatchObject({ term: 2, votedFor: "n2" });
          return false;
        }
        expect(log.configured?.configuration.ids).toEqual(["n1"]);
        expect(hardState).toMatchObject({ term: log.last.term, votedFor: undefined });
        return true;
      },
    );
  });

  it("rejects another node's data and corrupt data, and changes nothing", async () => {
    const disk = await diskOfN1();
    const from = (directory: string, nodeId: string): Promise<Recovery> =>
      recoverRaft({ directory, nodeId }, { fileSystem: disk });
    await expect(from("/n1", "n2")).rejects.toMatchObject({ code: "wrong-directory" });
    await expect(from("/n9", "n9")).rejects.toMatchObject({ code: "wrong-directory" });
    await expect(disk.list("/n9")).rejects.toMatchObject({ code: "not-found" });
    for (const log of ["log", "hard-state"]) {
      const [segment] = await disk.list(`/n1/${log}`);
      const file = disk.file(`/n1/${log}/${segment}`);
      const original = new Uint8Array(file.size);
      file.read(original, 0);
      file.write(new Uint8Array(8), 20);
      const recovery = from("/n1", "n1");
      await expect(recovery).rejects.toMatchObject({ name: "ReplicationError", code: "damaged" });
      file.write(original, 0);
    }
    expect(await from("/n1", "n1")).toMatchObject({ last: { index: 3, term: 2 }, isChanged: true });
  });

  it("rejects a locked directory", async () => {
    const directory = await mkdtemp(join(tmpdir(), "recover-"));
    await survive(new WalStorage({ ...N1, directory }));
    const lock = await lockDirectory(directory);
    const options = { directory, nodeId: "n1" };
    await expect(recoverRaft(options)).rejects.toMatchObject({ code: "in-use" });
    await lock[Symbol.asyncDispose]();
    expect(await recoverRaft(options)).toMatchObject({ isChanged: true });
    await rm(directory, { recursive: true });
  });
});

describe("a core with data from before a recovery", () => {
  it("neither votes nor accepts entries, whichever message arrives first", () => {
    const cluster = new CoreCluster(3);
    cluster.install("n1", { term: 2, log: [[2, "a"]] });
    const term = nextEra(2, seededRandom("era"));
    const last = { index: 9, term };
    const previous = { index: 1, term: 2 };
    const messages: readonly Message[] = [
      { type: "vote-request", term: term + 1, last },
      { type: "pre-vote-request", term: term + 1, last },
      { type: "append-request", term, previous, commitIndex: 1, entries: Entries.NONE },
    ];
    for (const message of messages) {
      expect(() => cluster.core("n1").receive("n2", message)).toThrow("from before the cluster");
      expect(cluster.core("n1").server).toMatchObject({ term: 2, votedFor: undefined });
    }
  });
});
