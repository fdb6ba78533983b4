import { ByteReader, ByteWriter } from "@quorate/replication/internal";
import { setImmediate } from "node:timers/promises";
import { FileSystemError, type Random, seededRandom } from "@quorate/runtime";
import { MemoryFileSystem, VirtualClock } from "@quorate/runtime/testing";
import { createMemoryNetwork, type MemoryNetwork, type Transport } from "@quorate/transport";
import { afterEach, describe, expect, it } from "vitest";
import { decodeFrame } from "../src/register/core/codec/frame-codec.ts";
import {
  createRegisterNode,
  LogRegisterStorage,
  type PaxosError,
  type RegisterNode,
  type RegisterOptions,
  type RegisterOutcome,
} from "../src/register/index.ts";

const INVALID = { code: "invalid-option" };
const NAMES = ["n1", "n2", "n3"];
const TEA = new TextEncoder().encode("tea");
const NOODLES = new TextEncoder().encode("noodles");

interface Member {
  readonly node: RegisterNode;
  readonly disk: MemoryFileSystem;
  readonly transport: Transport;
}

/** Nodes with a virtual clock, an in-memory network and in-memory disks. */
class VirtualRegister {
  readonly clock = new VirtualClock();
  readonly network: MemoryNetwork;
  readonly members = new Map<string, Member>();
  /** If set, every boot uses this stream, as all nodes of one process do by default. */
  sharedRandom: Random | undefined;
  #boots = 0;

  constructor() {
    this.network = createMemoryNetwork({}, { clock: this.clock, random: seededRandom("network") });
  }

  async boot(
    name: string,
    disk = new MemoryFileSystem(),
    options: Partial<RegisterOptions> = {},
  ): Promise<RegisterNode> {
    const transport = this.network.transport(name);
    await transport.start();
    const random = this.sharedRandom ?? seededRandom(`boot ${this.#boots++}`);
    const base = { members: NAMES, directory: `/${name}`, bootstrap: true, retransmitMs: 20 };
    const all = { ...base, ...options };
    const { directory, bootstrap, members } = all;
    const storage = new LogRegisterStorage(
      { directory, nodeId: name, bootstrap, members, segmentBytes: 64 * 1024 },
      disk,
      random,
    );
    const node = createRegisterNode(all, { transport, storage, clock: this.clock, random });
    this.members.set(name, { node, disk, transport });
    await node.start();
    return node;
  }

  async bootAll(): Promise<[RegisterNode, RegisterNode, RegisterNode]> {
    const all: RegisterNode[] = [];
    for (const name of NAMES) all.push(await this.boot(name));
    return all as [RegisterNode, RegisterNode, RegisterNode];
  }

  node(name: string): RegisterNode {
    return this.members.get(name)!.node;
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

let register: VirtualRegister;

/** Advances the clock until `outcome` settles, for at most two minutes. */
async function advanceUntil<T>(outcome: Promise<T>): Promise<T> {
  const settled = new AbortController();
  const end = (): void => settled.abort();
  void outcome.then(end, end);
  for (let ms = 0; ms < 120_000 && !settled.signal.aborted; ms += 20) {
    await register.clock.advance(20);
    await setImmediate();
  }
  expect(settled.signal.aborted, "the promise did not settle in two minutes").toBe(true);
  return outcome;
}

async function committed<R>(outcome: Promise<RegisterOutcome<R>>): Promise<R> {
  const ended = await advanceUntil(outcome);
  if (ended.kind === "committed") return ended.result;
  throw new Error(`${ended.kind}: ${ended.reason}`);
}

async function valueAt(node: RegisterNode, key: string): Promise<string | undefined> {
  const found = await committed(node.get(key));
  return found && new TextDecoder().decode(found.value);
}

afterEach(() => register.stop());

describe("RegisterNode", () => {
  it("a node with a slow disk buffers at most `maxPendingBytes`, and recovers", async () => {
    register = new VirtualRegister();
    const [first] = await register.bootAll();
    const disk = await register.halt("n3");
    const behind = await register.boot("n3", disk, { maxPendingBytes: 100_000 });
    await committed(first.set("before", TEA));
    let recover = (): void => {};
    const hangs = new Promise<void>((resolve) => (recover = resolve));
    disk.onOperation = ({ operation }) => (operation === "writeDurably" ? hangs : undefined);
    for (let at = 0; at < 30; at++) await committed(first.set(`key ${at}`, new Uint8Array(10_000)));
    expect(behind.metrics().framesDropped).toBeGreaterThan(0);
    expect(await behind.set("more", TEA)).toEqual({ kind: "rejected", reason: "overloaded" });
    disk.onOperation = () => {};
    recover();
    await advanceUntil(register.clock.advance(100));
    const version = await committed(behind.set("more", TEA));
    expect(await committed(first.get("more"))).toEqual({ value: TEA, version });
  });

  it("get, set, compareAndSet, update and delete, from any node", async () => {
    register = new VirtualRegister();
    const [a, b, c] = await register.bootAll();
    expect(await committed(a.get("k"))).toBeUndefined();
    const version = await committed(a.set("k", TEA));
    expect(await committed(b.get("k"))).toEqual({ value: TEA, version });
    expect(await committed(c.compareAndSet("k", { value: NOODLES }, TEA))).toEqual({
      matched: false,
      current: { value: TEA, version },
    });
    expect(await committed(c.compareAndSet("k", { version }, NOODLES))).toMatchObject({
      matched: true,
    });
    expect(await committed(b.compareAndSet("k", { version }, TEA))).toMatchObject({
      matched: false,
    });
    expect(await committed(b.update("k", (value) => value))).toMatchObject({ value: NOODLES });
    expect(await committed(b.update("k", (value) => value?.slice(0, 4)))).toMatchObject({
      value: NOODLES.slice(0, 4),
    });
    expect(await committed(a.delete("k"))).toBe(true);
    expect(await committed(a.delete("k"))).toBe(false);
    expect(await committed(c.get("k"))).toBeUndefined();
    expect(await committed(c.compareAndSet("k", { value: undefined }, TEA))).toMatchObject({
      matched: true,
    });
    expect(a.explain()).toEqual([]);
    expect(a.status()).toMatchObject({ isRunning: true, votes: true, epoch: 0, members: NAMES });
  });

  it("a compareAndSet by version that is retried after `unknown` matches once", async () => {
    register = new VirtualRegister();
    const [a, b] = await register.bootAll();
    const version = await committed(a.set("k", TEA));
    register.network.partition("n1", "n2");
    register.network.partition("n1", "n3");
    const lost = await advanceUntil(a.compareAndSet("k", { version }, NOODLES, { timeoutMs: 200 }));
    expect(lost).toEqual({ kind: "unknown", reason: "timeout" });
    register.network.heal();
    const again = await committed(b.compareAndSet("k", { version }, NOODLES));
    const thrice = await committed(a.compareAndSet("k", { version }, NOODLES));
    expect([again.matched, thrice.matched].filter(Boolean).length).toBeLessThanOrEqual(1);
    expect(await valueAt(b, "k")).toBe("noodles");
  });

  it("committed writes survive a crash of all nodes", async () => {
    register = new VirtualRegister();
    const [a] = await register.bootAll();
    for (let at = 0; at < 50; at++) await committed(a.set(`k${at}`, TEA));
    for (const name of NAMES) {
      const disk = await register.halt(name);
      disk.crash();
      await register.boot(name, disk, { bootstrap: false });
    }
    expect(await valueAt(register.node("n3"), "k17")).toBe("tea");
  });

  it("an exception from the change function rejects the call and changes nothing", async () => {
    register = new VirtualRegister();
    const [a, b] = await register.bootAll();
    await committed(a.set("k", TEA));
    const failing = b.update("k", () => {
      throw new Error("out of noodles");
    });
    await expect(advanceUntil(failing)).rejects.toThrow("out of noodles");
    expect(await valueAt(a, "k")).toBe("tea");
  });

  it("deleted keys are removed from all disks and do not reappear", async () => {
    register = new VirtualRegister();
    const [a, b] = await register.bootAll();
    for (let at = 0; at < 30; at++) await committed(a.set(`k${at}`, TEA));
    for (let at = 0; at < 30; at++) await committed(b.delete(`k${at}`));
    await register.clock.advance(30_000);
    for (const name of NAMES) {
      expect(register.node(name).metrics()).toMatchObject({ keysOnDisk: 0, keysToCollect: 0 });
    }
    expect(await valueAt(a, "k3")).toBeUndefined();
  });

  it("a failed write stops the node and is reported", async () => {
    register = new VirtualRegister();
    const [a, b] = await register.bootAll();
    const failures: PaxosError[] = [];
    b.onFailure((error) => failures.push(error));
    register.members.get("n2")!.disk.onOperation = ({ operation }) => {
      if (operation === "sync") throw new FileSystemError("io-error", "/n2", "the disk is gone");
    };
    await committed(a.set("k", TEA));
    await register.clock.advance(1_000);
    expect(failures).toMatchObject([{ code: "storage-failed" }]);
    expect(b.status().isRunning).toBe(false);
    expect(b.explain().join()).toMatch(/the node has stopped/);
    expect(await b.get("k")).toEqual({ kind: "rejected", reason: "stopped" });
    expect(await valueAt(a, "k")).toBe("tea");
  });

  it("without a majority, the outcome reports whether the operation may take effect", async () => {
    register = new VirtualRegister();
    const [a] = await register.bootAll();
    await committed(a.set("k", TEA));
    await register.halt("n2");
    await register.halt("n3");
    expect(await advanceUntil(a.get("k"))).toEqual({ kind: "rejected", reason: "unavailable" });
    const writing = a.set("k", NOODLES, { timeoutMs: 300 });
    expect(a.explain().join()).toMatch(/wait for a majority/);
    expect(await advanceUntil(writing)).toEqual({ kind: "unknown", reason: "timeout" });
    const abort = new AbortController();
    const aborted = a.set("new", TEA, { signal: abort.signal });
    abort.abort();
    expect(await advanceUntil(aborted)).toEqual({ kind: "rejected", reason: "aborted" });
    const stopped = a.set("new", TEA);
    await register.halt("n1");
    expect(await stopped).toEqual({ kind: "rejected", reason: "stopped" });
  });

  it("invalid keys, values and options are rejected with their code", async () => {
    register = new VirtualRegister();
    const node = await register.boot("n1", undefined, { maxValueBytes: 10, maxOperations: 1 });
    for (const key of ["", "k".repeat(1_025), "ü".repeat(600), "\ud800"]) {
      await expect(node.get(key)).rejects.toMatchObject({ code: "invalid-option" });
    }
    const large = new Uint8Array(11);
    const tooLarge = { kind: "rejected", reason: "too-large" };
    expect(await node.set("k", large)).toEqual(tooLarge);
    expect(await node.compareAndSet("k", { value: undefined }, large)).toEqual(tooLarge);
    await expect(node.compareAndSet("k", { version: "?" }, TEA)).rejects.toMatchObject({
      code: "invalid-option",
    });
    const waiting = node.get("k");
    expect(await node.get("k")).toEqual({ kind: "rejected", reason: "overloaded" });
    await register.halt("n1");
    await waiting;
    const transport = register.network.transport("n9");
    const idle = createRegisterNode({ members: NAMES, directory: "/n9" }, { transport });
    await expect(idle.get("k")).rejects.toMatchObject({ code: "not-started" });
    for (const wrong of [
      { retransmitMs: 0 },
      { members: [] },
      { name: "a/b" },
      { directory: "" },
    ]) {
      const options = { members: NAMES, directory: "/n9", ...wrong };
      expect(() => createRegisterNode(options, { transport })).toThrow(
        expect.objectContaining({ code: "invalid-option" }),
      );
    }
  });

  it("malformed frames are counted and ignored", async () => {
    register = new VirtualRegister();
    const [a] = await register.bootAll();
    const { transport } = register.members.get("n2")!;
    for (const bytes of [[], [1, 0, 7], [99, 0], [1, 9], [1, 0, 0, 0, 0, 0, 0, 0, 0, 0, 77]]) {
      transport.send("n1", "quorate/paxos/register/register", new Uint8Array(bytes));
    }
    await register.clock.advance(10);
    expect(a.metrics().framesRefused).toBe(5);
    await committed(a.set("k", TEA));
  });
});

describe("arguments", () => {
  it("values that are not bytes are rejected, and the key and the cluster are unaffected", async () => {
    register = new VirtualRegister();
    const [a, b] = await register.bootAll();
    await committed(a.set("k", TEA));
    for (const wrong of ["text", { length: 1 }, [1], null, Promise.resolve(TEA)] as never[]) {
      for (const call of [
        () => a.set("k", wrong),
        () => a.compareAndSet("k", { value: TEA }, wrong),
        () => a.compareAndSet("k", { value: wrong }, TEA),
        () => a.compareAndSet("k", wrong, TEA),
        () => a.update("k", wrong),
        () => a.update("k", () => wrong ?? (0 as never)),
      ]) {
        await expect(advanceUntil<unknown>(call())).rejects.toMatchObject(INVALID);
      }
    }
    await expect(a.get(7 as never)).rejects.toThrow("key must be a string, not 7");
    await expect(a.get("k", { timeoutMs: "300" as never })).rejects.toMatchObject(INVALID);
    await expect(a.changeMembers("n1" as never)).rejects.toMatchObject(INVALID);
    await expect(a.changeMembers(NAMES, { timeoutMs: NaN })).rejects.toMatchObject(INVALID);
    expect(await valueAt(b, "k")).toBe("tea");
  });

  it("undefined options mean their defaults, and mistyped or misspelled ones throw", () => {
    register = new VirtualRegister();
    const transport = register.network.transport("n1");
    const create = (options: object) => () =>
      createRegisterNode({ members: NAMES, directory: "/n1", ...options }, { transport });
    expect(create({ name: undefined, maxValueBytes: undefined })).not.toThrow();
    expect(create({ bootstrap: "false" })).toThrow(/bootstrap must be true or false/);
    expect(create({ timeoutMs: "3000" })).toThrow(/timeoutMs must be an integer/);
    expect(create({ directory: undefined, dir: "/n1" })).toThrow(/unknown option "dir"/);
  });

  it("a buffer that is reused after the call does not change the stored value", async () => {
    register = new VirtualRegister();
    const [a, b] = await register.bootAll();
    const buffer = TEA.slice();
    const writing = a.set("k", buffer);
    buffer.fill(0);
    await committed(writing);
    expect(await valueAt(b, "k")).toBe("tea");
  });

  it("a change function may modify its argument: each update counts once and has a version", async () => {
    register = new VirtualRegister();
    const nodes = await register.bootAll();
    const first = await committed(nodes[0].set("k", Uint8Array.of(0)));
    const increment = (value: Uint8Array | undefined) => value?.fill(value[0]! + 1);
    const results = [];
    for (const update of nodes.map((node) => node.update("k", increment))) {
      results.push(await committed(update));
    }
    expect(new Set([first, ...results.map((result) => result?.version)]).size).toBe(4);
    expect((await committed(nodes[0].get("k")))?.value).toEqual(Uint8Array.of(3));
  });
});

describe("stopping and restarting", () => {
  it("stop lets operations in flight finish, up to drainTimeoutMs", async () => {
    register = new VirtualRegister();
    const a = await register.boot("n1", undefined, { drainTimeoutMs: 500 });
    const b = await register.boot("n2", undefined, { drainTimeoutMs: 500 });
    const writing = a.set("k", TEA);
    const stopping = a.stop();
    expect(await a.get("k")).toEqual({ kind: "rejected", reason: "stopped" });
    await committed(writing);
    await stopping;

    const stuck = b.get("k");
    await advanceUntil(b.stop());
    expect(await stuck).toEqual({ kind: "rejected", reason: "stopped" });
  });

  it("a start that fails because the name is in use releases the directory", async () => {
    register = new VirtualRegister();
    await register.boot("n1");
    const { transport, disk } = register.members.get("n1")!;
    const options = { members: NAMES, directory: "/second" };
    const open = () => new LogRegisterStorage({ ...options, nodeId: "n1" }, disk);
    const second = createRegisterNode(options, { transport, storage: open() });
    await expect(second.start()).rejects.toMatchObject({ code: "already-handled" });
    const storage = open();
    await storage.load();
    await storage.close();
  });

  it("a node that restarts in the same process ignores replies to its earlier reads", async () => {
    register = new VirtualRegister();
    register.sharedRandom = seededRandom("one process");
    await register.boot("n1");
    const peer = register.network.transport("n2");
    await peer.start();
    // A node with data sends frames only to a peer that has responded to its greeting.
    const admission = "quorate/paxos/register/register/admission";
    peer.onMessage(admission, (from, bytes) => {
      const response = new ByteWriter().number(1).number(new ByteReader(bytes).number());
      peer.send(from, admission, response.byte(1).byte(0).finish());
    });
    const ids = new Set<number>();
    peer.onMessage("quorate/paxos/register/register", (_, bytes) => {
      const frame = decodeFrame(bytes);
      if (frame.kind === "items") for (const { id } of frame.items) ids.add(id);
    });
    const read = () => advanceUntil(register.node("n1").get("k", { timeoutMs: 100 }));
    await read();
    await register.boot("n1", await register.halt("n1"));
    await read();
    await register.halt("n1");
    await register.boot("n1", new MemoryFileSystem(), { bootstrap: false });
    await read();
    expect(ids.size).toBe(3);
    await peer.stop();
  });
});

it("an update deletes a key only by returning null", async () => {
  register = new VirtualRegister();
  const [a] = await register.bootAll();
  await committed(a.set("k", TEA));
  const forgetful = a.update("k", (value) => void value!.fill(0));
  await expect(advanceUntil(forgetful)).rejects.toMatchObject({
    code: "invalid-option",
    message: expect.stringContaining("null to delete"),
  });
  expect(await committed(a.get("k"))).toMatchObject({ value: TEA });
  expect(await committed(a.update("k", () => null))).toBeUndefined();
  expect(await valueAt(a, "k")).toBeUndefined();
  expect(await committed(a.update("k", (value) => value))).toBeUndefined();
});

describe("changeMembers (CASPaxos §2.3)", () => {
  it("removing a live member while another is down is rejected, and the cluster keeps working", async () => {
    register = new VirtualRegister();
    const [a] = await register.bootAll();
    await register.halt("n3");
    const changing = a.changeMembers(["n1", "n3"]);
    expect(await advanceUntil(changing)).toEqual({ kind: "rejected", reason: "unavailable" });
    expect(a.status()).toMatchObject({ epoch: 0, nextMembers: undefined });
    await committed(a.set("k", TEA));
    expect(await committed(a.changeMembers(["n1", "n2"]))).toEqual(["n1", "n2"]);
  });

  it.each([false, true])(
    "a node of another cluster is not added, and keeps its data (later epoch: %s)",
    async (hasLaterEpoch) => {
      register = new VirtualRegister();
      const [a] = await register.bootAll();
      const foreign = await register.boot("n4", undefined, { members: ["n4"] });
      await committed(foreign.set("k", NOODLES));
      if (hasLaterEpoch) {
        await register.boot("n5", undefined, { members: ["n4"], bootstrap: false });
        await committed(foreign.changeMembers(["n4", "n5"]));
      }
      await expect(advanceUntil(a.changeMembers([...NAMES, "n4"]))).rejects.toMatchObject({
        code: "wrong-directory",
      });
      expect(a.status()).toMatchObject({ epoch: 0, members: NAMES });
      expect(await valueAt(foreign, "k")).toBe("noodles");
    },
  );

  it("a change that involves more than 31 nodes throws, and the cluster keeps working", async () => {
    register = new VirtualRegister();
    const a = await register.boot("n1", undefined, { members: ["n1"] });
    const added = Array.from({ length: 31 }, (_, at) => `m${at}`);
    for (const name of added) {
      await register.boot(name, undefined, { members: ["n1"], bootstrap: false });
    }
    await expect(advanceUntil(a.changeMembers(added))).rejects.toThrow(/32 nodes, more than 31/);
    await committed(a.set("k", TEA));
  });

  it("an added node has all keys and counts toward a quorum", async () => {
    register = new VirtualRegister();
    const [a] = await register.bootAll();
    for (let at = 0; at < 300; at++) await committed(a.set(`k${at}`, TEA));
    const d = await register.boot("n4", undefined, { bootstrap: false });
    expect(d.status().votes).toBe(false);
    expect(await committed(a.changeMembers([...NAMES, "n4"]))).toEqual([...NAMES, "n4"]);
    expect(d.status()).toMatchObject({ votes: true, epoch: 2 });
    expect(d.metrics().keysOnDisk).toBe(301); // Includes the configuration.
    await register.halt("n1");
    expect(await valueAt(d, "k123")).toBe("tea");
  });

  it("replacing all members in two changes loses no key", async () => {
    register = new VirtualRegister();
    await register.bootAll();
    for (let at = 0; at < 40; at++) await committed(register.node("n1").set(`k${at}`, TEA));
    for (const name of ["n4", "n5", "n6"]) {
      await register.boot(name, undefined, { bootstrap: false });
    }
    await committed(register.node("n2").changeMembers(["n2", "n4", "n5"]));
    await committed(register.node("n4").changeMembers(["n4", "n5", "n6"]));
    for (const name of NAMES) await register.halt(name);
    expect(await valueAt(register.node("n6"), "k39")).toBe("tea");
    expect(register.node("n6").status()).toMatchObject({ epoch: 4, members: ["n4", "n5", "n6"] });
  });

  it("a node that lost its disk does not vote until it is added again", async () => {
    register = new VirtualRegister();
    const [a] = await register.bootAll();
    await committed(a.set("k", TEA));
    await register.halt("n3");
    const c = await register.boot("n3", new MemoryFileSystem(), { bootstrap: false });
    expect(c.status().votes).toBe(false);
    expect(c.explain().join()).toMatch(/data was lost/);
    expect(await committed(c.changeMembers(NAMES))).toEqual(NAMES);
    expect(c.status()).toMatchObject({ votes: true, epoch: 4 });
    await register.halt("n1");
    expect(await valueAt(c, "k")).toBe("tea");
  });

  it("another node resumes the change of a crashed coordinator", async () => {
    register = new VirtualRegister();
    const [a, b] = await register.bootAll();
    for (let at = 0; at < 20; at++) await committed(a.set(`k${at}`, TEA));
    await register.boot("n4", undefined, { bootstrap: false });
    const begun = a.changeMembers(["n1", "n2", "n4"]);
    void begun.catch(() => {});
    while (a.status().nextMembers === undefined) await register.clock.advance(1);
    await register.halt("n1");
    await begun;
    expect(b.status().members).toEqual(NAMES);
    const finished = b.changeMembers(["n2", "n3", "n4"]);
    expect(await committed(finished)).toEqual(["n2", "n3", "n4"]);
    expect(await valueAt(register.node("n4"), "k7")).toBe("tea");
  });

  it("a node that was down during the change learns of it, and its operation completes", async () => {
    register = new VirtualRegister();
    const [a, , c] = await register.bootAll();
    await committed(a.set("k", TEA));
    const disk = await register.halt("n3");
    await register.boot("n4", undefined, { bootstrap: false });
    await committed(a.changeMembers(["n1", "n2", "n4"]));
    expect(c.status().isRunning).toBe(false);
    const again = await register.boot("n3", disk, { bootstrap: false });
    expect(again.status()).toMatchObject({ epoch: 0, votes: true });
    expect(await valueAt(again, "k")).toBe("tea");
    expect(again.status()).toMatchObject({ epoch: 2, votes: false });
  });

  it("two concurrent changes both complete", async () => {
    register = new VirtualRegister();
    const [a, b] = await register.bootAll();
    await committed(a.set("k", TEA));
    const both = [a.changeMembers(["n1", "n2"]), b.changeMembers(["n2", "n3"])];
    const outcomes = await advanceUntil(Promise.all(both));
    expect(outcomes.map(({ kind }) => kind)).toEqual(["committed", "committed"]);
    const { members, nextMembers } = b.status();
    expect(nextMembers).toBeUndefined();
    expect([
      ["n1", "n2"],
      ["n2", "n3"],
    ]).toContainEqual(members);
    expect(await valueAt(b, "k")).toBe("tea");
  });

  it("a former member discards its keys when it rejoins", async () => {
    register = new VirtualRegister();
    const [a, b, c] = await register.bootAll();
    await committed(a.set("k", TEA));
    await committed(a.changeMembers(["n1", "n2"]));
    await committed(a.delete("k"));
    await register.clock.advance(5_000);
    expect(a.metrics().keysOnDisk).toBe(1); // the configuration
    expect(c.metrics().keysOnDisk).toBe(2); // The removed node still has the key.
    await committed(b.changeMembers(NAMES));
    expect(c.metrics().keysOnDisk).toBe(1);
    register.network.partition("n1", "n3");
    register.network.partition("n1", "n2");
    expect(await valueAt(c, "k")).toBeUndefined();
  });

  it("a change with an unreachable new member times out without effect", async () => {
    register = new VirtualRegister();
    const [a] = await register.bootAll();
    const outcome = await advanceUntil(a.changeMembers(["n1", "n2", "n9"], { timeoutMs: 3_000 }));
    expect(outcome).toEqual({ kind: "unknown", reason: "timeout" });
    expect(a.status()).toMatchObject({ epoch: 0, members: NAMES });
  });
});
