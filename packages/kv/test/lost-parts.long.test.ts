import { paxosConsensus, recoverPaxosLog } from "@quorate/paxos/log";
import { recoverZab, zabConsensus } from "@quorate/zab";
import { raftConsensus, recoverRaft } from "@quorate/raft";
import { type Member, type MemberOptions, startMember } from "@quorate/replication/member";
import { replaceFile } from "@quorate/runtime/internal";
import { seededRandom } from "@quorate/runtime";
import { BackgroundLedger, loseParts, type StateVolume } from "@quorate/test-kit/ledger";
import { describe, expect, it } from "vitest";
import { MemberCluster } from "./member-cluster.ts";

const PEERS = ["a:1", "b:1", "c:1"];
const LOG_PARTS = ["log", "hard-state", "snapshots"];
const REFUSAL = {
  code: "wrong-directory",
  message: expect.stringContaining("empty both /data and /state"),
};

describe.each([
  { consensus: raftConsensus, recover: recoverRaft },
  { consensus: paxosConsensus, recover: recoverPaxosLog },
  { consensus: zabConsensus, recover: recoverZab },
])("members of $consensus.name", ({ consensus, recover }) => {
  /** A cluster whose members have a durable state, which survives `wipe`. */
  class DurableCluster extends MemberCluster {
    readonly states = new Map<string, StateVolume>();
    #starts = 0;

    override async launch(address: string, options: Partial<MemberOptions> = {}) {
      if (!this.states.has(address)) this.states.set(address, {});
      const member: Member<BackgroundLedger> = await startMember(
        { directory: "/data", listen: address, ...options },
        {
          consensus,
          machine: new BackgroundLedger(this.states.get(address)!, this.clock, 0),
          clock: this.clock,
          random: seededRandom(`start ${this.#starts++}`),
          fileSystem: this.disk(address),
          createTransport: (name) => this.network.transport(name),
        },
      );
      this.running.set(address, member);
      return member;
    }

    /** Stops a node once its state includes every line. */
    async stopCaughtUp(address: string): Promise<void> {
      await this.read(address);
      await this.clock.advance(1);
      await this.stop(address);
    }

    async recover(nodeId: string): Promise<void> {
      const dependencies = { fileSystem: this.disk(nodeId), random: seededRandom("recovery") };
      await recover({ directory: "/data", nodeId }, dependencies);
    }

    /** Reads the files of a stopped node's log and hard state. */
    async copyOf(address: string): Promise<Map<string, Uint8Array>> {
      const disk = this.disk(address);
      const copy = new Map<string, Uint8Array>();
      for (const part of (await disk.list("/data")).filter((name) => LOG_PARTS.includes(name))) {
        for (const name of await disk.list(`/data/${part}`)) {
          const file = await disk.open(`/data/${part}/${name}`, { readOnly: true });
          const bytes = new Uint8Array(await file.size());
          await file.read(bytes, 0);
          await file.close();
          copy.set(`/data/${part}/${name}`, bytes);
        }
      }
      return copy;
    }

    async putBack(address: string, copy: Map<string, Uint8Array>): Promise<void> {
      await loseParts(this.disk(address), "/data", LOG_PARTS);
      for (const [path, bytes] of copy) await replaceFile(this.disk(address), path, [bytes]);
    }
  }

  it("rejoin their cluster with their state after losing their directory", async () => {
    const cluster = new DurableCluster(consensus);
    await cluster.create(PEERS);
    await cluster.stopCaughtUp("c:1");
    cluster.wipe("c:1");
    await cluster.write("a:1", "second");
    await cluster.start("c:1", { peers: PEERS });
    expect(await cluster.read("c:1")).toEqual(["first", "second"]);
  });

  it("rebuild a lost state from a complete log", async () => {
    const cluster = new DurableCluster(consensus);
    await cluster.create(["a:1"]);
    await cluster.stopCaughtUp("a:1");
    cluster.states.clear();
    await cluster.start("a:1");
    expect(await cluster.read("a:1")).toEqual(["first"]);
  });

  it.each([[LOG_PARTS], [[...LOG_PARTS, "member.json"]]])(
    "do not create a cluster from a state after losing %j",
    async (lost) => {
      const cluster = new DurableCluster(consensus);
      await cluster.create(["a:1"]);
      await cluster.stopCaughtUp("a:1");
      await loseParts(cluster.disk("a:1"), "/data", lost);
      await expect(cluster.start("a:1")).rejects.toMatchObject(REFUSAL);
      await expect(cluster.start("a:1")).rejects.toMatchObject(REFUSAL);
    },
  );

  it("do not join with the state of another cluster, and do once it is emptied", async () => {
    const cluster = new DurableCluster(consensus);
    await cluster.create(["a:1"]);
    await cluster.start("b:1");
    await cluster.write("b:1", "stray");
    await cluster.stopCaughtUp("b:1");
    cluster.wipe("b:1");
    await expect(cluster.start("b:1", { join: "a:1" })).rejects.toMatchObject(REFUSAL);
    await expect(cluster.start("b:1", { join: "a:1" })).rejects.toMatchObject(REFUSAL);
    cluster.states.delete("b:1");
    await cluster.start("b:1", { join: "a:1" });
    expect(await cluster.read("b:1")).toEqual(["first"]);
  });

  it("do not join with a state from before a recovery", async () => {
    const cluster = new DurableCluster(consensus);
    await cluster.create(PEERS);
    await cluster.stopCaughtUp("a:1");
    await cluster.write("b:1", "unknown to the survivor");
    await cluster.stopCaughtUp("b:1");
    await cluster.stop("c:1");
    await cluster.recover("a:1");
    await cluster.start("a:1");
    cluster.wipe("b:1");
    await expect(cluster.start("b:1", { join: "a:1" })).rejects.toMatchObject(REFUSAL);
  });

  it("do not start with the state of a recovery that was undone only in their log", async () => {
    const cluster = new DurableCluster(consensus);
    await cluster.create(PEERS);
    await cluster.stopCaughtUp("a:1");
    for (const address of ["b:1", "c:1"]) await cluster.stop(address);
    const copy = await cluster.copyOf("a:1");
    await cluster.recover("a:1");
    await cluster.start("a:1");
    await cluster.write("a:1", "undone");
    await cluster.stopCaughtUp("a:1");
    await cluster.putBack("a:1", copy);
    await expect(cluster.start("a:1", { peers: PEERS })).rejects.toMatchObject(REFUSAL);
  });

  it("do not start with a state that is ahead of their recovered log", async () => {
    const cluster = new DurableCluster(consensus);
    await cluster.create(PEERS);
    await cluster.stopCaughtUp("a:1");
    const shorter = await cluster.copyOf("a:1");
    await cluster.start("a:1", { peers: PEERS });
    for (const line of ["second", "third"]) await cluster.write("a:1", line);
    await cluster.stopCaughtUp("a:1");
    for (const address of ["b:1", "c:1"]) await cluster.stop(address);
    await cluster.putBack("a:1", shorter); // As after a crash with a slow log.
    await cluster.recover("a:1");
    await expect(cluster.start("a:1")).rejects.toThrow("its log was recovered without");
  });

  it("wait for the last copy if a majority has only member.json left", async () => {
    const cluster = new MemberCluster(consensus);
    await cluster.create(PEERS);
    await cluster.read("c:1");
    for (const address of PEERS) await cluster.stop(address);
    for (const address of ["a:1", "b:1"]) {
      await loseParts(cluster.disk(address), "/data", LOG_PARTS);
      await cluster.start(address, { peers: PEERS });
    }
    await cluster.clock.advance(10_000);
    expect(cluster.node("a:1").log.status().leader).toBeUndefined();
    expect(cluster.node("a:1").explain().join()).toContain("waiting for c:1");
  });
});
