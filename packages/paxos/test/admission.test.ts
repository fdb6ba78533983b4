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
    const failures = new Map();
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
        created.onFailure((error) => failures.set(nodeId, error));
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
    return { start, stop, voters, canWrite, node, disks, failures, clock };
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

  /** Creates two clusters with the same names in turn, and returns the disks of the first. */
  async function replaceCluster({ start, stop, voters, canWrite, disks }) {
    await start(NAMES);
    await canWrite("a");
    await stop(NAMES);
    const earlier = new Map(disks);
    disks.clear();
    await start(NAMES);
    await voters();
    return earlier;
  }

  async function dropClusterId(storage) {
    const { identity } = await storage.load();
    const admission = { ...identity.admission, clusterId: undefined };
    await storage.saveIdentity({ ...identity, admission });
    await storage.close();
  }

  it.each([
    ["with a cluster ID", undefined, /a \(\w{13}\) belongs to another cluster than that of b \(/],
    ["without one", dropClusterId, /a belongs to another cluster than that of b \(\w{13}\), c/],
  ])(
    "another cluster's directory %s stops its node, and costs no vote",
    async (_, prepare, message) => {
      const cluster = createCluster();
      const { start, stop, voters, disks, failures } = cluster;
      const earlier = await replaceCluster(cluster);
      const own = disks.get("a");
      await stop(["a", "c"]);
      disks.set("a", earlier.get("a"));
      await start(["a"], { prepare });
      await start(["b"]);
      expect(await cluster.canWrite("b")).toBe(false);
      expect(cluster.node("b").explain()[0]).toMatch(/another cluster than that of a/);
      await start(["c"]);
      await voters();
      expect([...failures.keys()]).toEqual(["a"]);
      expect(failures.get("a")).toMatchObject({
        code: "wrong-directory",
        message: expect.stringMatching(message),
      });

      disks.set("a", own);
      await start(["a"]);
      await stop(["c"]);
      expect(await cluster.canWrite("a")).toBe(true);
      await stop(NAMES);
      for (const name of NAMES) disks.set(name, earlier.get(name));
      await start(NAMES);
      expect(await voters()).toEqual(NAMES);
    },
  );

  it("nodes that recognize each other's disks agree on one cluster ID", async () => {
    const { start, stop, voters, canWrite } = createCluster();
    await start(NAMES);
    await voters();
    const ids = [];
    async function prepare(storage) {
      const { identity } = await storage.load();
      const clusterId = ids.push(identity.admission.clusterId);
      await storage.saveIdentity({ ...identity, admission: { ...identity.admission, clusterId } });
      await storage.close();
    }
    await start(NAMES, { prepare });
    expect(new Set(ids).size).toBe(1);
    expect(await canWrite("c")).toBe(true);
    await stop(NAMES);
    await start(NAMES, { prepare });
    expect(ids.slice(NAMES.length)).toEqual([1, 1, 1]);
  });

  it("the first write after a restart needs no retransmission", async () => {
    const { start, voters, canWrite } = createCluster();
    await start(NAMES);
    await voters();
    await start(["c"]);
    expect(await canWrite("c", 50)).toBe(true);
  });

  /** A node without a vote keeps running beside another cluster. */
  async function forgetVote(storage) {
    const { identity } = await storage.load();
    await storage.saveIdentity({
      ...identity,
      votes: false,
      admission: { ...identity.admission, stage: "fixed" },
    });
    await storage.close();
  }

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

  // A Synod has fixed members.
  if (kind === "synod") return;

  it("members that joined at different times create one cluster ID, and accept a wiped one", async () => {
    const { start, stop, voters, node, disks, clock } = createCluster();
    const members = ["a", "b", "d"];
    await start([...NAMES, "d"]);
    await clock.until(node("a").changeMembers(members));
    await stop([...NAMES, "d"]);
    /** Only the initial members know the removed one, whose storage ID is the lowest. */
    async function prepare(storage) {
      const { identity } = await storage.load();
      const peers = new Map(identity.admission.peers);
      if (identity.node !== "d") peers.set("c", 1);
      const admission = { ...identity.admission, peers, clusterId: undefined };
      await storage.saveIdentity({ ...identity, admission });
      await storage.close();
    }
    await start(members, { prepare });
    await voters();
    disks.delete("b");
    await start(["b"], { members });
    await voters();
    for (const name of members) expect(node(name).explain().join()).not.toMatch(/another cluster/);
    expect(await clock.until(node("d").changeMembers(members))).toMatchObject({
      kind: "committed",
    });
  });

  it("changeMembers rejects a node of another cluster with the same names", async () => {
    const cluster = createCluster();
    const { start, stop, node, disks, clock } = cluster;
    const earlier = await replaceCluster(cluster);
    await clock.until(node("a").changeMembers(["a", "b"]));
    await stop(["c"]);
    disks.set("c", earlier.get("c"));
    await start(["c"], { prepare: forgetVote });
    await expect(clock.until(node("a").changeMembers(NAMES))).rejects.toMatchObject({
      code: "wrong-directory",
    });
  });
});
