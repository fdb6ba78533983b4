import { Ledger } from "@quorate/replication/compliance";
import { createEntry, Entries, nextEra } from "@quorate/replication/internal";
import { seededRandom } from "@quorate/runtime";
import { MemoryFileSystem } from "@quorate/runtime/testing";
import { crashAtEachStep, recoveryCases } from "@quorate/test-kit/log-cases";
import { describe, expect, it } from "vitest";
import type { Ballot } from "../src/index.ts";
import { Write } from "../src/core/persistence.ts";
import type { AcceptedRecord } from "../src/log/core/log-record.ts";
import type { Message as LogMessage } from "../src/log/core/message.ts";
import { LogWalStorage, recoverPaxosLog } from "../src/log/index.ts";
import { LogCoreCluster } from "../sim/scripted-log.ts";
import { VirtualPaxosCluster } from "./log-virtual-cluster.ts";

recoveryCases({
  newCluster: (options) => new VirtualPaxosCluster(3, () => new Ledger(), options),
  recover: recoverPaxosLog,
  votersOfJoiner: () => ["n1", "n2", "n3"],
});

const N1 = {
  directory: "/n1",
  nodeId: "n1",
  voters: ["n1", "n2", "n3"],
  window: 8,
  bootstrap: true,
  segmentBytes: 4_096,
};
const OLD: Ballot = { round: 2, node: "n2", incarnation: 5 };
const NEW: Ballot = { ...OLD, round: nextEra(OLD.round, seededRandom("era")) + 1 };

function accepted(first: number, ...texts: string[]): AcceptedRecord {
  const entries = texts.map((text) => createEntry(2, "command", new TextEncoder().encode(text)));
  return { kind: "accepted", ballot: OLD, first, entries: Entries.of(entries), decided: 0 };
}

/** Returns the disk of a node that has accepted three slots, and one more after a gap. */
async function diskOfN1(): Promise<MemoryFileSystem> {
  const disk = new MemoryFileSystem();
  const storage = new LogWalStorage(N1, disk, seededRandom("n1"));
  await storage.load();
  await storage.persist(new Write(1, [accepted(1, "a", "b", "c"), accepted(5, "e")]));
  await storage.close();
  return disk;
}

describe("recoverPaxosLog", () => {
  it("is atomic under crashes, and drops the slots after a gap", async () => {
    await crashAtEachStep(
      diskOfN1,
      (fileSystem) => recoverPaxosLog({ directory: "/n1", nodeId: "n1" }, { fileSystem }),
      async (disk) => {
        const storage = new LogWalStorage(N1, disk, seededRandom("again"));
        const { log, decided, survivor, identity, promised } = await storage.load();
        const slots = log.accepted(1).map(({ slot }) => slot);
        if (!survivor) {
          expect({ slots, decided, promised }).toEqual({
            slots: [1, 2, 3, 5],
            decided: 0,
            promised: OLD,
          });
          return false;
        }
        expect({ slots, decided }).toEqual({ slots: [1, 2, 3], decided: 3 });
        expect(survivor).toEqual({ node: "n1", storageId: identity.storageId });
        return true;
      },
    );
  });

  it("rejects another node's data or an empty directory, and changes nothing", async () => {
    const disk = await diskOfN1();
    const options = { directory: "/n1", nodeId: "n1" };
    const dependencies = { fileSystem: disk };
    for (const wrong of [{ nodeId: "n2" }, { directory: "/n9" }]) {
      const recovery = recoverPaxosLog({ ...options, ...wrong }, dependencies);
      await expect(recovery).rejects.toMatchObject({ code: "wrong-directory" });
    }
    expect(await recoverPaxosLog(options, dependencies)).toEqual({
      last: { index: 3, term: 2 },
      voters: N1.voters,
      isChanged: true,
    });
  });
});

describe("an acceptor in a recovered cluster", () => {
  const heartbeat: LogMessage = { type: "heartbeat", ballot: NEW, decided: 0, readRound: 0 };

  it("neither promises nor accepts if its data predates the recovery", () => {
    const cluster = new LogCoreCluster(3).allowForgery();
    cluster.disk("n1").promised = OLD;
    cluster.boot("n1");
    const messages: readonly LogMessage[] = [
      heartbeat,
      { type: "prepare", ballot: NEW, from: 1 },
      { type: "canvass", round: NEW.round, decided: 0 },
    ];
    for (const message of messages) {
      expect(() => cluster.core("n1").receive("n2", message)).toThrow("from before the cluster");
      expect(cluster.acceptor("n1").promised).toEqual(OLD);
    }
  });

  it("loses its initial vote if it has no data", () => {
    const core = new LogCoreCluster(3).core("n1");
    expect(core.server.isVoter).toBe(true);
    core.receive("n2", heartbeat);
    expect(core.server).toMatchObject({ isVoter: false, term: NEW.round });
  });

  it("reports the recovery to an outdated node, without sending it entries", () => {
    const cluster = new LogCoreCluster(3).allowForgery();
    const disk = cluster.disk("n1");
    const [entry] = accepted(1, "a").entries;
    disk.promised = NEW;
    disk.accepted.set(1, { slot: 1, ballot: OLD, entry: entry! });
    disk.decided = 1;
    cluster.boot("n1");
    const core = cluster.core("n1");
    core.receive("n2", { type: "canvass", round: 3, decided: 0 });
    core.receive("n2", { type: "prepare", ballot: OLD, from: 1 });
    core.receive("n2", { type: "heartbeat", ballot: OLD, decided: 9, readRound: 0 });
    expect(core.ready().messages.map(({ message }) => message)).toMatchObject([
      { type: "canvass-reply", granted: false, promised: NEW },
      { type: "nack", promised: NEW },
      { type: "nack", promised: NEW },
    ]);
  });
});
