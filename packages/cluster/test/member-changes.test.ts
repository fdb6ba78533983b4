import type { PaxosLogNode } from "@quorate/paxos/log";
import type { KvStateMachine } from "@quorate/kv";
import { createMemoryNetwork, type Transport } from "@quorate/transport";
import { beforeEach, describe, expect, it } from "vitest";
import { ClusterError } from "../src/cluster-error.ts";
import { MemberChanges } from "../src/nodes/member-changes.ts";
import type { ClusterDirectory } from "../src/nodes/cluster-directory.ts";
import type { WantedChange } from "../src/nodes/plan-change.ts";
import type { RepairedNodes } from "../src/nodes/repair-node.ts";
import { serveVotes } from "../src/nodes/node-votes.ts";

const SHARD = "shard-1";
const ADD: WantedChange = { joins: true };
const add = (id: string) => ({ joins: true, newNode: { id, address: { host: id, port: 1 } } });
const remove = (leaves: string): WantedChange => ({ joins: false, leaves });
const replace = (leaves: string): WantedChange => ({ joins: true, leaves });

const startAgain = async (): Promise<void> => {};
const KV = { delete: async () => ({ kind: "rejected", reason: "unused" }) as never };

type Reconfigure = PaxosLogNode<KvStateMachine>["reconfigure"];

/** An in-memory cluster with one shard, led by its first voter. */
class TestNodes {
  directory: ClusterDirectory = {
    path: "/data",
    clusterId: "test",
    hasStarted: true,
    settings: {},
    nodeIds: ["n1", "n2", "n3"],
    founders: ["n1", "n2", "n3"],
    formerIds: [],
    change: undefined,
  };
  voters: readonly string[] = ["n1", "n2", "n3"];
  processes: RepairedNodes["processes"] = [];
  readonly network = createMemoryNetwork();
  readonly broken = new Set<string>();
  /** The persisted changes and the node starts and stops, in order. */
  readonly events: string[] = [];
  /** Reconfigurations wait for this promise. */
  gate: Promise<void> | undefined;
  #note!: () => void;
  /** Resolves when the membership is persisted. */
  readonly noted = new Promise<void>((resolve) => (this.#note = resolve));

  async start(id: string): Promise<void> {
    if (this.processes.some((node) => node.id === id)) return;
    if (this.broken.has(id))
      throw new ClusterError("node-failed", `${id} could not start: no space`);
    this.events.push(`start ${id}`);
    this.processes = [...this.processes, { id, isUp: true, halted: undefined, startAgain }];
    const transport = this.network.transport(id);
    const status = (): object => {
      const [leader] = this.voters;
      return { leader, term: 1, voters: this.voters, isVoter: this.voters.includes(id) };
    };
    const log = { status, reconfigure: this.#reconfigure(id) };
    const admitted = async () => ({ votes: true }) as const;
    const config = { votes: true, changeMembers: admitted };
    serveVotes(new Map([[SHARD, log as never]]), config, transport, { shards: [SHARD] });
    await transport.start();
  }

  #reconfigure(id: string): Reconfigure {
    return async (change, { signal } = {}) => {
      if (id !== this.voters[0]) return { kind: "rejected", reason: "not-leader" };
      const aborted = new Promise((resolve) => signal?.addEventListener("abort", resolve));
      await Promise.race([this.gate, aborted]);
      if (signal?.aborted) return { kind: "unknown", reason: "aborted" };
      if ("voters" in change) this.voters = change.voters;
      if ("remove" in change) this.voters = this.voters.filter((voter) => voter !== change.remove);
      return { kind: "committed", index: 1, result: this.voters };
    };
  }

  async end(id: string): Promise<void> {
    this.events.push(`end ${id}`);
    this.processes = this.processes.filter((node) => node.id !== id);
  }

  async keep(settings: Partial<ClusterDirectory>): Promise<void> {
    this.directory = { ...this.directory, ...settings };
    this.#note();
    this.events.push(`keep ${JSON.stringify(this.directory.change ?? this.directory.nodeIds)}`);
  }

  directoryOf(id: string): string {
    return `/data/${id}`;
  }
}

describe("a membership change", () => {
  let nodes: TestNodes;
  let transport: Transport;
  let changes: MemberChanges;

  const begin = (): MemberChanges =>
    new MemberChanges({ nodes, transport, stores: new Map([[SHARD, KV]]) });

  beforeEach(async () => {
    nodes = new TestNodes();
    for (const id of nodes.directory.nodeIds) await nodes.start(id);
    nodes.events.length = 0;
    transport = nodes.network.transport("gateway");
    await transport.start();
    changes = begin();
  });

  /** Blocks requests to the shard's leader until the returned function is called. */
  function hold(): () => void {
    let open!: () => void;
    nodes.gate = new Promise((resolve) => (open = resolve));
    return open;
  }

  it("is persisted before it starts, and never reuses a name", async () => {
    expect(await changes.change(replace("n2"))).toMatchObject({
      joins: "n4",
      leaves: "n2",
      nodeIds: ["n1", "n3", "n4"],
      tolerates: 1,
      leftBehind: "/data/n2",
    });
    expect(nodes.events).toEqual([
      'keep {"joins":"n4","leaves":"n2"}',
      "start n4",
      "end n2",
      'keep ["n1","n3","n4"]',
    ]);
    await changes.change(remove("n4"));
    expect(await changes.change(ADD)).toMatchObject({ joins: "n5", nodeIds: ["n1", "n3", "n5"] });
  });

  it.each<[string, WantedChange, Partial<ClusterDirectory>, readonly string[], string]>([
    ["an unknown node", remove("n9"), {}, [], "n9 is not a member; the members are n1"],
    ["one that has left", replace("n0"), { formerIds: ["n0"] }, [], "n0 was already removed"],
    ["the last node", remove("n1"), { nodeIds: ["n1"] }, [], "n1 is the last node: add another"],
    [
      "a node without which nothing could be committed",
      remove("n2"),
      {},
      ["n3"],
      "after the change: of n1, n3, n3 is down",
    ],
    ["any change without a majority", ADD, {}, ["n2", "n3"], "no change can be decided"],
    [
      "more nodes than a log may have",
      ADD,
      { nodeIds: Array.from({ length: 15 }, (_, at) => `n${at + 1}`) },
      [],
      "a cluster has 15 nodes at most",
    ],
  ])("refuses %s, and has changed nothing", async (_, wanted, directory, down, reason) => {
    nodes.directory = { ...nodes.directory, ...directory };
    nodes.processes = nodes.processes.filter(({ id }) => !down.includes(id));
    await expect(changes.change(wanted)).rejects.toThrow(reason);
    expect(nodes.events).toEqual([]);
  });

  it("in progress is awaited by an identical request, and named in the rejection of others", async () => {
    const open = hold();
    const first = changes.change(replace("n2"));
    await nodes.noted;
    const second = changes.change(replace("n2"));
    await expect(changes.change(ADD)).rejects.toThrow(
      "n4 is replacing n2: wait until that is done",
    );
    await expect(changes.repair("n3")).rejects.toThrow("n4 is replacing n2");
    open();
    expect(await second).toBe(await first);
  });

  it("is cancelled by removing the joining node, which restores the previous members", async () => {
    hold();
    const added = changes.change(ADD);
    await nodes.noted;
    const removed = changes.change(remove("n4"));
    nodes.gate = undefined;
    await expect(added).rejects.toThrow("n4 was removed before it had joined");
    expect(await removed).toMatchObject({ leaves: "n4", nodeIds: ["n1", "n2", "n3"] });
    expect([nodes.voters, nodes.processes.length]).toEqual([["n1", "n2", "n3"], 3]);
  });

  it("does not add a dead node back when its replacement is cancelled", async () => {
    nodes.voters = ["n1", "n2"];
    nodes.processes = nodes.processes.map((node) => ({ ...node, isUp: node.id !== "n3" }));
    hold();
    const replaced = changes.change(replace("n3"));
    await nodes.noted;
    const removed = changes.change(remove("n4"));
    nodes.gate = undefined;
    await expect(replaced).rejects.toThrow("n4 was removed before it had joined");
    expect(await removed).toMatchObject({ leaves: "n4", nodeIds: ["n1", "n2", "n3"] });
    expect(nodes.voters).toEqual(["n1", "n2"]);
  });

  it("changes nothing if the new node cannot start", async () => {
    nodes.broken.add("n4");
    await expect(changes.change(ADD)).rejects.toThrow("n4 could not start: no space");
    expect([nodes.directory.change, nodes.voters]).toEqual([undefined, ["n1", "n2", "n3"]]);
    expect(await changes.change(ADD)).toMatchObject({ joins: "n5" });
  });

  it("resumes at the next start if the cluster stops halfway", async () => {
    const open = hold();
    const added = changes.change(ADD);
    await nodes.noted;
    const stopped = changes.stop();
    await expect(added).rejects.toThrow("the change resumes at the next start");
    await stopped;
    expect(changes.pending?.failure).toContain("the cluster is stopping");
    expect(nodes.directory).toMatchObject({ nodeIds: ["n1", "n2", "n3"], change: { joins: "n4" } });
    open();
    const next = begin();
    next.resume();
    expect(await next.change(ADD)).toMatchObject({
      joins: "n4",
      nodeIds: ["n1", "n2", "n3", "n4"],
    });
    expect(next.pending).toBeUndefined();
  });

  it("is not taken for a request that names another new node, on any gateway", async () => {
    const release = hold();
    const [first, early] = [changes.change(add("n4")), changes.change(add("n5"))];
    const rejected = [early.catch((error: Error) => error.message)];
    await nodes.noted;
    for (const gateway of [changes, begin()])
      rejected.push(gateway.change(add("n5")).catch((error: Error) => error.message));
    const repeated = changes.change(add("n4"));
    release();
    const conflict = "n4 is joining: wait until that is done, or remove n4 to cancel it";
    expect(await Promise.all(rejected)).toEqual([
      "another change is starting: wait until that is done",
      conflict,
      conflict,
    ]);
    expect(await repeated).toBe(await first);
    expect((await changes.change(add("n5"))).nodeIds).toEqual(["n1", "n2", "n3", "n4", "n5"]);
  });

  it("that was resumed, and that another gateway has finished, is not taken for the next one", async () => {
    await nodes.keep({ change: { joins: "n4" } });
    const release = hold();
    changes.resume();
    await nodes.keep({ change: undefined, nodeIds: ["n1", "n2", "n3", "n4"] });
    const next = changes.change(add("n5"));
    release();
    await expect(next).rejects.toMatchObject({ code: "not-ready" });
    await changes.stop();
  });
});
