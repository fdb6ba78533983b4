import { Ledger } from "@quorate/replication/compliance";
import { type FileSystem, seededRandom } from "@quorate/runtime";
import { MemoryFileSystem, VirtualClock } from "@quorate/runtime/testing";
import { loseParts } from "@quorate/test-kit/ledger";
import { createMemoryNetwork, type MemoryNetwork, type Transport } from "@quorate/transport";
import { bytes } from "@quorate/test-kit/explorer";
import { beforeEach, describe, expect, it, vi } from "vitest";
import { RaftHost, type RaftNode, recoverRaftHost } from "../src/index.ts";

const PROCESSES = ["n1", "n2", "n3"];
const GROUPS = Array.from({ length: 20 }, (_, at) => `group-${at}`);

/** One process, with a node of each group. */
interface Process {
  readonly transport: Transport;
  readonly host: RaftHost;
  readonly nodes: ReadonlyMap<string, RaftNode<Ledger>>;
}

describe("many groups in a process", () => {
  let clock: VirtualClock;
  let network: MemoryNetwork;
  let disks: Map<string, MemoryFileSystem>;
  let processes: Map<string, Process>;
  let messages = 0;

  beforeEach(async () => {
    clock = new VirtualClock();
    network = createMemoryNetwork({}, { clock, random: seededRandom("hosts") });
    disks = new Map(PROCESSES.map((name) => [name, new MemoryFileSystem()]));
    processes = new Map();
    for (const name of PROCESSES) await start(name);
  });

  async function start(name: string): Promise<void> {
    const transport = network.transport(name);
    await transport.start();
    const random = seededRandom(`${name} ${clock.now()}`);
    const send = transport.send.bind(transport);
    transport.send = (...message) => {
      messages++;
      return send(...message);
    };
    const host = await RaftHost.open(
      { directory: `/${name}` },
      { transport, clock, random, fileSystem: disks.get(name)! },
    );
    const nodes = new Map(
      GROUPS.map((group) => [group, host.createNode({ group, voters: PROCESSES }, new Ledger())]),
    );
    processes.set(name, { transport, host, nodes });
    await Promise.all([...nodes.values()].map((node) => node.start()));
  }

  async function until(holds: () => boolean): Promise<void> {
    for (let step = 0; !holds(); step++) {
      if (step > 2_000) throw new Error(`timed out waiting for ${String(holds)}`);
      await clock.advance(20);
    }
  }

  const leaderOf = (group: string): RaftNode<Ledger> | undefined =>
    [...processes.values()]
      .map(({ nodes }) => nodes.get(group)!)
      .find((node) => node.status().role === "leader");

  const haveLeaders = (): boolean => GROUPS.every((group) => leaderOf(group));

  async function commitInAll(text: string): Promise<void> {
    await until(haveLeaders);
    const kinds: string[] = [];
    for (const group of GROUPS) {
      void leaderOf(group)!
        .propose(bytes(`${text} in ${group}`))
        .then(({ kind }) => kinds.push(kind));
    }
    await until(() => kinds.length === GROUPS.length);
    expect(new Set(kinds)).toEqual(new Set(["committed"]));
  }

  async function stop(): Promise<void> {
    await Promise.all([...processes.values()].map(({ host }) => host.stop()));
    await Promise.all([...processes.values()].map(({ transport }) => transport.stop()));
  }

  it("exchange only a few messages per second in total while idle", async () => {
    await commitInAll("first");
    await clock.advance(5_000);
    messages = 0;
    await clock.advance(10_000);
    // Each process pings the other two ten times per second, and replies to their pings.
    expect(messages).toBeLessThanOrEqual(3 * 2 * 2 * 100);
    expect(haveLeaders()).toBe(true);
    await commitInAll("second");
    await stop();
  });

  it("elect new leaders when a process fails", async () => {
    await commitInAll("first");
    await clock.advance(5_000);
    const [name, gone] = [...processes].find(([, { nodes }]) =>
      [...nodes.values()].some((node) => node.status().role === "leader"),
    )!;
    await gone.transport.stop();
    processes.delete(name);
    await commitInAll("second");
    await stop();
    await gone.host.stop();
  });

  it("spread their leaders over the processes, at the start and after one falls silent", async () => {
    const ledBy = (name: string): number => processes.get(name)!.host.metrics().ledGroups;
    await commitInAll("first");
    await clock.advance(5_000);
    const before = PROCESSES.map(ledBy);
    expect(Math.min(...before)).toBeGreaterThanOrEqual(GROUPS.length / 5);
    for (const other of ["n2", "n3"]) network.partition("n1", other);
    await clock.advance(1_300);
    expect(ledBy("n2") + ledBy("n3")).toBe(GROUPS.length);
    expect(ledBy("n2")).toBeGreaterThan(before[1]!);
    expect(ledBy("n3")).toBeGreaterThan(before[2]!);
    await stop();
  });

  it("keep an idle leader whose followers restart together", async () => {
    await commitInAll("first");
    await clock.advance(5_000);
    const group = GROUPS[0]!;
    const leader = leaderOf(group)!;
    const { term } = leader.status();
    const followers = [...processes.values()].filter(({ nodes }) => nodes.get(group) !== leader);
    for (const { nodes } of followers) await nodes.get(group)!.stop();
    for (const { host } of followers)
      await host.createNode({ group, voters: PROCESSES }, new Ledger()).start();
    await clock.advance(3_000);
    expect(leader.status()).toMatchObject({ role: "leader", term });
    await stop();
  });

  it("keep their committed commands when all processes stop", async () => {
    await commitInAll("first");
    await stop();
    for (const disk of disks.values()) disk.crash();
    for (const name of PROCESSES) await start(name);
    await commitInAll("second");
    for (const group of GROUPS) {
      expect(leaderOf(group)!.machine.lines).toEqual([`first in ${group}`, `second in ${group}`]);
    }
    expect([...processes.get("n1")!.host.groups].sort()).toEqual([...GROUPS].sort());
    await stop();
  });

  it("can be recovered on one process when the other disks are lost", async () => {
    await commitInAll("first");
    await clock.advance(500);
    await stop();
    const fileSystem = disks.get("n2")!;
    const survivor = { directory: "/n2", nodeId: "n2" };
    const seen = await recoverRaftHost({ ...survivor, dryRun: true }, { fileSystem });
    expect([...seen.values()].every(({ isChanged }) => !isChanged)).toBe(true);
    const recovered = await recoverRaftHost(survivor, { fileSystem });
    expect([...recovered.keys()].sort()).toEqual([...GROUPS].sort());
    expect([...recovered.values()].every(({ isChanged }) => isChanged)).toBe(true);
    processes.clear();
    await start("n2");
    await commitInAll("second");
    for (const group of GROUPS) {
      expect(leaderOf(group)!.machine.lines).toEqual([`first in ${group}`, `second in ${group}`]);
    }
    await stop();
  });

  it("can be stopped and restarted individually", async () => {
    await commitInAll("first");
    const { host, nodes } = processes.get("n1")!;
    await nodes.get("group-7")!.stop();
    const again = host.createNode({ group: "group-7", voters: PROCESSES }, new Ledger());
    await again.start();
    await until(() => again.machine.lines.length === 1);
    expect(again.machine.lines).toEqual(["first in group-7"]);
    await stop();
  });
});

describe("deleting a group", () => {
  const SNAPSHOTS = "/n1/snapshots/gone";

  /** Opens a host whose groups have one voter. */
  async function open(fileSystem: FileSystem): Promise<{
    host: RaftHost;
    write: (group: string, text: string) => Promise<RaftNode<Ledger>>;
  }> {
    const clock = new VirtualClock();
    const transport = createMemoryNetwork({}, { clock }).transport("n1");
    await transport.start();
    const host = await RaftHost.open({ directory: "/n1" }, { transport, clock, fileSystem });
    const write = async (group: string, text: string): Promise<RaftNode<Ledger>> => {
      const node = host.createNode({ group, voters: ["n1"] }, new Ledger());
      await node.start();
      const outcome = node.propose(bytes(text), { forward: true });
      await clock.advance(300);
      expect(await outcome).toMatchObject({ kind: "committed" });
      return node;
    };
    return { host, write };
  }

  it("stops its node, removes its data durably and frees its name", async () => {
    const disk = new MemoryFileSystem();
    const first = await open(disk);
    await first.write("kept", "a");
    const old = await first.write("gone", "old");
    await old.takeSnapshot();
    await first.host.deleteGroup("gone");
    await first.host.deleteGroup("never-existed");
    expect(old.status().role).toBe("stopped");
    expect(first.host.groups).toEqual(["kept"]);
    await first.host.stop();
    disk.crash();
    expect(await disk.list(SNAPSHOTS)).toEqual([]);
    const second = await open(disk);
    expect(second.host.groups).toEqual(["kept"]);
    expect((await second.write("kept", "b")).machine.lines).toEqual(["a", "b"]);
    expect((await second.write("gone", "new")).machine.lines).toEqual(["new"]);
    const deleted = second.host.deleteGroup("gone");
    expect((await second.write("gone", "newer")).machine.lines).toEqual(["newer"]);
    await deleted;
    await second.host.stop();
    const third = await open(disk);
    expect((await third.write("gone", "last")).machine.lines).toEqual(["newer", "last"]);
    await third.host.stop();
  });

  it.each(["a restart", "the next node"])("is finished by %s if it was interrupted", async (by) => {
    const disk = new MemoryFileSystem();
    let opened = await open(disk);
    await (await opened.write("gone", "old")).takeSnapshot();
    vi.spyOn(disk, "remove").mockRejectedValueOnce(new Error("I/O error"));
    await expect(opened.host.deleteGroup("gone")).rejects.toMatchObject({ code: "storage-failed" });
    if (by === "a restart") {
      await opened.host.stop();
      disk.crash();
      opened = await open(disk);
      expect(await disk.list(SNAPSHOTS)).toEqual([]);
    }
    expect((await opened.write("gone", "new")).machine.lines).toEqual(["new"]);
    await opened.host.stop();
  });

  it("rejects a name that is a path, a second running node, and use after a stop", async () => {
    const { host, write } = await open(new MemoryFileSystem());
    for (const name of ["..", "a/b", ""])
      await expect(host.deleteGroup(name)).rejects.toThrow("group");
    await write("kept", "a");
    await expect(write("kept", "b")).rejects.toThrow("already has a running node");
    await host.stop();
    await expect(host.deleteGroup("kept")).rejects.toMatchObject({ code: "stopped" });
  });
});

it.each([
  ["distinguishes", (path: string) => path, undefined],
  ["ignores", (path: string) => path.toLowerCase(), "invalid-option"],
])("groups never share snapshots on a file system that %s case", async (_, fold, code) => {
  const fileSystem = new MemoryFileSystem();
  const makeDirectory = fileSystem.makeDirectory.bind(fileSystem);
  fileSystem.makeDirectory = (path) => makeDirectory(fold(path));
  await using transport = createMemoryNetwork().transport("n1");
  await transport.start();
  await using host = await RaftHost.open({ directory: "/n1" }, { transport, fileSystem });
  const start = (group: string): Promise<void> =>
    host.createNode({ group, voters: ["n1"] }, new Ledger()).start();
  await start("eu");
  expect(await start("EU").catch((error: { code: string }) => error.code)).toBe(code);
});

it("a group with a snapshot does not start after the shared log is lost, until it is deleted", async () => {
  const clock = new VirtualClock();
  const fileSystem = new MemoryFileSystem();
  await using transport = createMemoryNetwork({}, { clock }).transport("n1");
  await transport.start();
  const open = () => RaftHost.open({ directory: "/host" }, { transport, clock, fileSystem });
  const start = async (host: RaftHost): Promise<RaftNode<Ledger>> => {
    const node = host.createNode({ group: "g", voters: ["n1"] }, new Ledger());
    await node.start();
    return node;
  };
  const first = await open();
  const node = await start(first);
  await clock.until(node.propose(bytes("a"), { forward: true }));
  await clock.until(node.takeSnapshot());
  await first.stop();
  await loseParts(fileSystem, "/host", ["log"]);

  await using host = await open();
  await expect(start(host)).rejects.toMatchObject({
    code: "damaged",
    message: expect.stringContaining("empty /host (or only the group g, with deleteGroup)"),
  });
  await host.deleteGroup("g");
  expect((await start(host)).machine.lines).toEqual([]);
});
