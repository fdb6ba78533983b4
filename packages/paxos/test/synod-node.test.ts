import { FileSystemError, seededRandom } from "@quorate/runtime";
import { MemoryFileSystem, VirtualClock } from "@quorate/runtime/testing";
import { createMemoryNetwork, type MemoryNetwork, type Transport } from "@quorate/transport";
import { afterEach, describe, expect, it } from "vitest";
import {
  createSynodNode,
  majorityQuorums,
  PaxosError,
  type SynodNode,
  type SynodOptions,
  WalSynodStorage,
} from "../src/index.ts";
import { encodeMessage } from "../src/core/synod/message-codec.ts";

const NAMES = ["n1", "n2", "n3"];
const NOODLES = new TextEncoder().encode("noodles");
const TEA = new TextEncoder().encode("tea");

interface Member {
  readonly node: SynodNode;
  readonly disk: MemoryFileSystem;
  readonly transport: Transport;
}

/** Nodes with a virtual clock, an in-memory network and in-memory disks. */
class VirtualSynod {
  readonly clock = new VirtualClock();
  readonly network: MemoryNetwork;
  readonly members = new Map<string, Member>();
  #boots = 0;

  constructor() {
    this.network = createMemoryNetwork({}, { clock: this.clock, random: seededRandom("network") });
  }

  async boot(
    name: string,
    disk = new MemoryFileSystem(),
    options: Partial<SynodOptions> = {},
  ): Promise<Member> {
    const transport = this.network.transport(name);
    await transport.start();
    const random = seededRandom(`boot ${this.#boots++}`);
    const all = {
      quorums: majorityQuorums(NAMES),
      directory: `/${name}`,
      bootstrap: true,
      ...options,
    };
    const { directory, bootstrap } = all;
    const storage = new WalSynodStorage({ directory, nodeId: name, bootstrap }, disk, random);
    const node = createSynodNode(all, { transport, storage, clock: this.clock, random });
    const member = { node, disk, transport };
    this.members.set(name, member);
    await node.start();
    return member;
  }

  async bootAll(): Promise<Member[]> {
    const all: Member[] = [];
    for (const name of NAMES) all.push(await this.boot(name));
    return all;
  }

  async halt(name: string): Promise<MemoryFileSystem> {
    const { node, transport, disk } = this.members.get(name)!;
    await node.stop();
    await transport.stop();
    this.members.delete(name);
    return disk;
  }

  async stop(): Promise<void> {
    for (const name of this.members.keys()) await this.halt(name);
  }
}

let synod: VirtualSynod;

/** Advances the clock until `outcome` settles, for at most a minute. */
async function advanceUntil<T>(outcome: Promise<T>): Promise<T> {
  const settled = new AbortController();
  const end = (): void => settled.abort();
  void outcome.then(end, end);
  for (let ms = 0; ms < 60_000 && !settled.signal.aborted; ms += 20) await synod.clock.advance(20);
  expect(settled.signal.aborted, "the promise did not settle in a minute").toBe(true);
  return outcome;
}

afterEach(() => synod.stop());

describe("SynodNode", () => {
  it("competing proposers and a learner all get the same value", async () => {
    synod = new VirtualSynod();
    const [a, b, c] = await synod.bootAll();
    const values = await advanceUntil(
      Promise.all([a!.node.propose(NOODLES), b!.node.propose(TEA), c!.node.whenChosen()]),
    );
    expect(values[1]).toEqual(values[0]);
    expect(values[2]).toEqual(values[0]);
    expect(c!.node.chosen).toEqual(values[0]);
    expect(await a!.node.propose(TEA)).toEqual(values[0]);
    expect(a!.node.explain()).toEqual([]);
  });

  it("a value that is not bytes is rejected, and a later one can still be chosen", async () => {
    synod = new VirtualSynod();
    const [a] = await synod.bootAll();
    for (const wrong of ["text", { dish: "tea" }, undefined] as never[]) {
      await expect(a!.node.propose(wrong)).rejects.toThrow(/value must be a Uint8Array/);
    }
    expect(await advanceUntil(a!.node.propose(TEA))).toEqual(TEA);
  });

  it("modifying the proposed or the returned buffer does not change the chosen value", async () => {
    synod = new VirtualSynod();
    const { node } = await synod.boot("n1");
    await synod.boot("n2");
    const buffer = TEA.slice();
    const proposed = node.propose(buffer);
    buffer.fill(0);
    (await advanceUntil(proposed)).fill(1);
    await synod.halt("n2");
    const late = await synod.boot("n3");
    expect(await advanceUntil(late.node.whenChosen())).toEqual(TEA);
  });

  it("the value survives a crash of all nodes", async () => {
    synod = new VirtualSynod();
    const [a] = await synod.bootAll();
    await advanceUntil(a!.node.propose(NOODLES));
    for (const name of NAMES) {
      const disk = await synod.halt(name);
      disk.crash();
      await synod.boot(name, disk, { bootstrap: false });
    }
    expect(await advanceUntil(synod.members.get("n3")!.node.propose(TEA))).toEqual(NOODLES);
  });

  it("a wiped node does not help a second majority choose another value", async () => {
    synod = new VirtualSynod();
    const [a] = await synod.bootAll();
    synod.network.partition("n1", "n3");
    synod.network.partition("n2", "n3");
    await advanceUntil(a!.node.propose(NOODLES));
    // n1 and n2 chose noodles. With n1 down and n2 wiped, n2 and n3 must not choose tea.
    await synod.halt("n1");
    await synod.halt("n2");
    const { node } = await synod.boot("n2", new MemoryFileSystem(), { bootstrap: false });
    synod.network.heal();
    const abort = new AbortController();
    const proposed = synod.members.get("n3")!.node.propose(TEA, { signal: abort.signal });
    proposed.catch(() => {});
    await synod.clock.advance(20_000);
    expect(synod.members.get("n3")!.node.chosen).toBeUndefined();
    expect(node.status().votes).toBe(false);
    expect(node.explain().join()).toMatch(/n2 does not vote/);
    expect(synod.members.get("n3")!.node.explain().join()).toMatch(/waits for a phase-1 quorum/);
    abort.abort(new Error("enough"));
    await expect(proposed).rejects.toThrow("enough");
  });

  it("any majority learns the chosen value without a proposal", async () => {
    synod = new VirtualSynod();
    const { node } = await synod.boot("n1");
    await synod.boot("n2");
    await advanceUntil(node.propose(NOODLES));
    await synod.halt("n1");
    await synod.boot("n2", await synod.halt("n2"));
    const late = await synod.boot("n3");
    expect(await advanceUntil(late.node.whenChosen())).toEqual(NOODLES);
  });

  it("a failed write stops the node and is reported", async () => {
    synod = new VirtualSynod();
    const [a, b] = await synod.bootAll();
    const failures: PaxosError[] = [];
    b!.node.onFailure((error) => failures.push(error));
    b!.disk.onOperation = ({ operation }) => {
      if (operation !== "sync") return;
      throw new FileSystemError("io-error", "/n2", "the disk is gone");
    };
    const waiting = b!.node.whenChosen();
    waiting.catch(() => {});
    await advanceUntil(a!.node.propose(NOODLES));
    await expect(waiting).rejects.toMatchObject({ code: "stopped" });
    expect(failures).toMatchObject([{ code: "storage-failed" }]);
    expect(b!.node.status().phase).toBe("stopped");
    expect(b!.node.explain().join()).toMatch(/the node has stopped/);
    await expect(b!.node.propose(TEA)).rejects.toMatchObject({ code: "stopped" });
  });

  it("malformed messages are counted and ignored", async () => {
    synod = new VirtualSynod();
    const [a, b] = await synod.bootAll();
    const protocol = "quorate/paxos/synod";
    const future = encodeMessage({ type: "learn" }).slice();
    future[0] = 99;
    for (const bytes of [new Uint8Array(), new Uint8Array([1, 0, 7]), future]) {
      b!.transport.send("n1", protocol, bytes);
    }
    await synod.clock.advance(10);
    expect(a!.node.metrics().messagesRefused).toBe(3);
    expect(await advanceUntil(a!.node.propose(NOODLES))).toEqual(NOODLES);
  });

  it("several synods share a transport, each with a name and a directory", async () => {
    synod = new VirtualSynod();
    const members = await synod.bootAll();
    const seconds: SynodNode[] = [];
    for (const { transport, disk } of members) {
      const { nodeId } = transport;
      const directory = `/${nodeId}-dessert`;
      const storage = new WalSynodStorage({ directory, nodeId, bootstrap: true }, disk);
      const options = {
        quorums: majorityQuorums(NAMES),
        directory,
        bootstrap: true,
        name: "dessert",
      };
      const node = createSynodNode(options, { transport, storage, clock: synod.clock });
      await node.start();
      seconds.push(node);
    }
    const dessert = await advanceUntil(seconds[0]!.propose(TEA));
    expect(dessert).toEqual(TEA);
    expect(members[0]!.node.chosen).toBeUndefined();
    for (const node of seconds) await node.stop();
  });

  it("too-large, overloaded, early and late proposals are rejected with their code", async () => {
    synod = new VirtualSynod();
    const { node } = await synod.boot("n1", new MemoryFileSystem(), {
      maxValueBytes: 10,
      maxWaiting: 1,
    });
    await expect(node.propose(new Uint8Array(11))).rejects.toMatchObject({ code: "too-large" });
    const waiting = node.whenChosen();
    waiting.catch(() => {});
    await expect(node.propose(NOODLES)).rejects.toMatchObject({ code: "overloaded" });
    expect(node.status().phase).toBe("idle");
    await node.stop();
    await expect(waiting).rejects.toMatchObject({ code: "stopped" });
    await expect(node.propose(NOODLES)).rejects.toMatchObject({ code: "stopped" });
    const transport = synod.network.transport("n9");
    const idle = createSynodNode(
      { quorums: majorityQuorums(NAMES), directory: "/n9" },
      { transport },
    );
    await expect(idle.propose(NOODLES)).rejects.toMatchObject({ code: "not-started" });
  });

  it.each([
    ["retransmitMs", { retransmitMs: 0 }],
    ["minBackoffMs", { minBackoffMs: 500, maxBackoffMs: 100 }],
    ["maxValueBytes", { maxValueBytes: 1024 * 1024 * 1024 }],
    ["directory", { directory: "" }],
    ["name", { name: "a/b" }],
    ["bootstrap as a string", { bootstrap: "false" as never }],
    ["quorums as a list of names", { quorums: NAMES as never }],
    [
      "quorums that do not intersect",
      {
        quorums: { nodes: NAMES, isPhase1Quorum: () => true, isPhase2Quorum: () => true },
      },
    ],
  ])("an invalid option is rejected: %s", (_, options) => {
    synod = new VirtualSynod();
    const transport = synod.network.transport("n1");
    const all = { quorums: majorityQuorums(NAMES), directory: "/n1", ...options };
    expect(() => createSynodNode(all, { transport })).toThrow(
      expect.objectContaining({ code: "invalid-option" }),
    );
  });
});
