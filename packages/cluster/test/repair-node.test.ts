import { mkdir, mkdtemp, readdir, readFile, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createMemoryNetwork } from "@quorate/transport";
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import type { ClusterDirectory } from "../src/nodes/cluster-directory.ts";
import { MemberChanges } from "../src/nodes/member-changes.ts";
import type { NodeDamage } from "../src/nodes/node-parts.ts";
import { serveVotes, type VotingLog } from "../src/nodes/node-votes.ts";

const SHARD = "shard-1";
const NODES = ["n1", "n2", "n3"];

/** Three nodes with one shard, which n2 leads. The shard's directory on n1 is corrupt. */
class TestNodes {
  directory: ClusterDirectory;
  voters: readonly string[] = NODES;
  /** The records, reconfigurations and restarts, in order. */
  readonly events: string[] = [];
  /** Awaited before the leader adds a node. */
  beforeAdding = async (_signal: AbortSignal): Promise<void> => {};
  readonly #network = createMemoryNetwork();
  readonly processes = NODES.map((id) => ({
    id,
    isUp: id !== "n1",
    halted: id === "n1" ? [damage(SHARD)] : undefined,
    startAgain: async () => {
      this.events.push(`restart ${id}`);
      Object.assign(this.processes[0]!, { isUp: true, halted: undefined });
    },
  }));

  constructor(path: string) {
    const members = { nodeIds: NODES, founders: NODES, formerIds: [], change: undefined };
    this.directory = { path, clusterId: "test", hasStarted: true, settings: {}, ...members };
  }

  async serve(): Promise<void> {
    for (const id of NODES) {
      const transport = this.#network.transport(id);
      const status = () => ({
        leader: "n2",
        term: 1,
        voters: this.voters,
        isVoter: this.voters.includes(id),
      });
      const log = { status, reconfigure: this.#reconfigure(id) } as VotingLog;
      const admitted = async () => ({ votes: true }) as const;
      const config = { votes: true, changeMembers: admitted };
      serveVotes(new Map([[SHARD, log]]), config, transport, { shards: [SHARD] });
      await transport.start();
    }
  }

  async gateway(name: string): Promise<MemberChanges> {
    const transport = this.#network.transport(name);
    await transport.start();
    return new MemberChanges({ nodes: this, transport, stores: new Map([[SHARD, {}]]) });
  }

  /** Resolves when the leader is asked to add a node, and leaves that request waiting. */
  holdAddition(): Promise<void> {
    return new Promise((resolve) => {
      this.beforeAdding = (signal) => {
        this.beforeAdding = async () => {};
        resolve();
        return new Promise((aborted) => signal.addEventListener("abort", () => aborted()));
      };
    });
  }

  #reconfigure(id: string): VotingLog["reconfigure"] {
    return async (change, options) => {
      if (id !== "n2") return { kind: "rejected", reason: "not-leader" };
      if ("add" in change) await this.beforeAdding(options!.signal as AbortSignal);
      if (options?.signal?.aborted) return { kind: "unknown", reason: "aborted" };
      if ("voters" in change) this.voters = change.voters;
      if ("remove" in change) this.voters = this.voters.filter((voter) => voter !== change.remove);
      if ("add" in change) this.voters = [...this.voters, change.add];
      this.events.push(`voters ${this.voters.join()}`);
      return { kind: "committed", index: 1, result: this.voters };
    };
  }

  async keep(changed: Partial<ClusterDirectory>): Promise<void> {
    this.directory = { ...this.directory, ...changed };
    this.events.push(`record ${JSON.stringify(this.directory.change)}`);
  }

  directoryOf(id: string): string {
    return join(this.directory.path, id);
  }

  async start(): Promise<void> {}
  async end(): Promise<void> {}
}

function damage(part: string): NodeDamage {
  return { part, folder: SHARD, file: "a file", reason: "a bit" };
}

describe("repairing a corrupt voter", () => {
  let nodes: TestNodes;
  let changes: MemberChanges;
  let own: string;

  beforeEach(async () => {
    nodes = new TestNodes(await mkdtemp(join(tmpdir(), "quorate-repair-")));
    own = nodes.directoryOf("n1");
    await mkdir(join(own, SHARD, "log"), { recursive: true });
    await nodes.serve();
    changes = await nodes.gateway("g1");
  });

  afterEach(() => rm(nodes.directory.path, { recursive: true }));

  it("removes it before it restarts without its corrupt data, and adds it again", async () => {
    const setAside = [join(own, `${SHARD}.damaged-1`)];
    expect(await changes.repair("n1")).toEqual({ nodeId: "n1", setAside, admitted: [SHARD] });
    expect(nodes.events).toEqual([
      'record {"repairs":"n1"}',
      "voters n2,n3",
      "restart n1",
      "voters n2,n3,n1",
      "record undefined",
    ]);
    expect(await readdir(join(own, SHARD))).toEqual([]);
    expect(JSON.parse(await readFile(join(own, "joined.json"), "utf8"))).toEqual({
      parts: [SHARD],
    });
    await expect(changes.repair("n1")).rejects.toThrow("n1 is not damaged, and votes everywhere");
  });

  it("needs no other node for a leaderless store", async () => {
    nodes.processes[0]!.halted = [damage("carts")];
    nodes.processes[2]!.isUp = false;
    expect(await changes.repair("n1")).toMatchObject({ setAside: [expect.any(String)] });
    expect(nodes.events).toEqual(["restart n1"]);
  });

  it("retains earlier quarantined data", async () => {
    await mkdir(join(own, `${SHARD}.damaged-1`));
    const setAside = [join(own, `${SHARD}.damaged-2`)];
    expect(await changes.repair("n1")).toMatchObject({ setAside });
  });

  it("changes nothing unless the other nodes are a majority", async () => {
    nodes.processes[2]!.isUp = false;
    await expect(changes.repair("n1")).rejects.toMatchObject({
      code: "not-ready",
      message: expect.stringContaining("n3 is down"),
    });
    expect([await readdir(own), nodes.events]).toEqual([[SHARD], []]);
  });

  it("excludes changes through another gateway, which can resume it", async () => {
    const other = await nodes.gateway("g2");
    const held = nodes.holdAddition();
    const interrupted = changes.repair("n1").catch((error: Error) => error.message);
    await held;
    await expect(other.add()).rejects.toThrow("n1 is being repaired");
    await changes.stop();
    expect(await interrupted).toContain("resumes at the next start");
    expect(await other.repair("n1")).toEqual({ nodeId: "n1", setAside: [], admitted: [SHARD] });
    expect(nodes.directory.change).toBeUndefined();
  });

  it("gives way to a removal that is requested before it has been recorded", async () => {
    const cancelled = changes.repair("n1").catch((error: Error) => error.message);
    expect(await changes.remove("n1")).toMatchObject({ nodeIds: ["n2", "n3"] });
    expect(await cancelled).toContain("removed");
  });

  it("is cancelled by removing the node", async () => {
    const held = nodes.holdAddition();
    const cancelled = changes.repair("n1").catch((error: Error) => error.message);
    await held;
    expect(await changes.remove("n1")).toMatchObject({ nodeIds: ["n2", "n3"] });
    expect([await cancelled, nodes.voters]).toEqual([
      expect.stringContaining("removed"),
      ["n2", "n3"],
    ]);
  });
});
