import { seededRandom } from "@quorate/runtime";
import { MemoryFileSystem, VirtualClock } from "@quorate/runtime/testing";
import { createMemoryNetwork } from "@quorate/transport";
import { describe, expect, it, onTestFinished } from "vitest";
import { createSynodNode, majorityQuorums, WalSynodStorage } from "../src/index.ts";
import { createRegisterNode, LogRegisterStorage } from "../src/register/index.ts";

const NAMES = ["a", "b", "c"];
const VALUE = Uint8Array.of(1);
const BOOTSTRAP = { bootstrap: true };

describe.each(["synod", "register"])("the admission of a %s node", (kind) => {
  function createCluster() {
    const clock = new VirtualClock();
    const random = seededRandom("admission");
    const network = createMemoryNetwork({}, { clock, random });
    const disks = new Map();
    const running = new Map();
    const node = (name) => running.get(name).node;

    /** Starts or restarts nodes. `prepare` may alter their storage. */
    async function start(names, { bootstrap, members = NAMES, prepare } = {}) {
      await stop(names);
      for (const nodeId of names) {
        const transport = network.transport(nodeId);
        await transport.start();
        const disk = disks.get(nodeId) ?? new MemoryFileSystem();
        disks.set(nodeId, disk);
        const options = { directory: "/data", bootstrap };
        const storage =
          kind === "synod"
            ? new WalSynodStorage({ ...options, nodeId }, disk, random)
            : new LogRegisterStorage(
                { ...options, nodeId, members, segmentBytes: 8_192 },
                disk,
                random,
              );
        await prepare?.(storage);
        const dependencies = { transport, storage, clock, random };
        const created =
          kind === "synod"
            ? createSynodNode({ ...options, quorums: majorityQuorums(members) }, dependencies)
            : createRegisterNode({ ...options, members }, dependencies);
        running.set(nodeId, { node: created, transport });
        await created.start();
      }
    }

    async function stop(names) {
      for (const name of names) {
        await running.get(name)?.node.stop();
        await running.get(name)?.transport.stop();
        running.delete(name);
      }
    }

    async function voters() {
      await clock.advance(1_000);
      return [...running.keys()]
        .filter((name) => node(name).status().votes)
        .toSorted((a, b) => a.localeCompare(b));
    }

    async function canWrite(name, withinMs = 1_000) {
      const written =
        kind === "synod"
          ? node(name)
              .propose(VALUE)
              .then(() => true)
          : node(name)
              .set("k", VALUE)
              .then((outcome) => outcome.kind === "committed");
      await clock.advance(withinMs);
      return Promise.race([written, Promise.resolve(false)]);
    }

    onTestFinished(() => stop([...running.keys()]));
    return { start, stop, voters, canWrite, node, disks };
  }

  it("a new cluster forms without options once all nodes run, and then needs a majority", async () => {
    const { start, stop, voters, canWrite, node } = createCluster();
    await start(["a", "b"]);
    expect(await voters()).toEqual([]);
    expect(node("a").explain()[0]).toMatch(/does not vote yet: c must say/);
    await start(["c"]);
    expect(await voters()).toEqual(NAMES);
    await stop(NAMES);
    await start(["b", "c"]);
    expect(await canWrite("b")).toBe(true);
  });

  it("bootstrap: true starts a bare majority, also if it is set at a later start", async () => {
    const { start, voters, canWrite } = createCluster();
    await start(["a", "b"]);
    await start(["a", "b"], BOOTSTRAP);
    expect(await canWrite("a")).toBe(true);
    await start(["c"]);
    expect(await voters()).toEqual(NAMES);
  });

  it("the first write needs no retransmission", async () => {
    const { start, canWrite } = createCluster();
    await start(NAMES);
    expect(await canWrite("c", 50)).toBe(true);
  });

  it.each([undefined, true, false])(
    "a wiped node never votes (bootstrap: %s)",
    async (bootstrap) => {
      const { start, stop, voters, canWrite, node, disks } = createCluster();
      await start(NAMES);
      await voters();
      await stop(NAMES);
      disks.delete("b");
      await start(["c", "b"], { bootstrap });
      expect(await canWrite("b")).toBe(false);
      expect(node("b").explain()[0]).toMatch(/data was lost/);
      await start(NAMES, BOOTSTRAP);
      expect(await voters()).toEqual(["a", "c"]);
    },
  );

  it.each([
    [undefined, []],
    [true, ["b", "c"]],
  ])("a wiped majority yields to the node with data (bootstrap: %s)", async (bootstrap, alone) => {
    const { start, stop, voters, disks } = createCluster();
    await start(NAMES);
    await voters();
    await stop(NAMES);
    for (const name of ["b", "c"]) disks.delete(name);
    await start(["b", "c"], { bootstrap });
    expect(await voters()).toEqual(alone);
    await start(["a"]);
    expect(await voters()).toEqual(["a"]);
  });

  it("nodes whose data predates storage IDs keep their votes, and vouch for no empty node", async () => {
    const { start, voters } = createCluster();
    async function prepare(storage) {
      const { identity } = await storage.load();
      await storage.saveIdentity({ ...identity, votes: true, admission: undefined });
      await storage.close();
    }
    await start(["a", "b"], { prepare });
    await start(["c"]);
    expect(await voters()).toEqual(["a", "b"]);
  });

  it("a node cannot get a vote by listing itself as an acceptor", async () => {
    const { start, voters } = createCluster();
    await start(NAMES);
    await start(["d"], { members: [...NAMES, "d"] });
    expect(await voters()).toEqual(NAMES);
  });

  it("a storage without saveIdentity is refused, because it could not detect a loss", async () => {
    const { start } = createCluster();
    const custom = { prepare: (storage) => (storage.saveIdentity = undefined) };
    await expect(start(["a"], custom)).rejects.toThrow("saveIdentity");
  });
});
