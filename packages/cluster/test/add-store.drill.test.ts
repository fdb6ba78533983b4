import { rm } from "node:fs/promises";
import { join } from "node:path";
import { describe, expect, it } from "vitest";
import { Inn, SOON } from "./inn.ts";

const BOTH = ["rooms", "guests"];

describe("a store that is added to an application", { timeout: 600_000 }, () => {
  it("works on one machine after a membership change, and keeps its data in a rollback", async () => {
    const inn = await Inn.create();
    await inn.up("data", "--keys", join(inn.directory, "keys"), "--nodes", "1");
    const restart = async (stores: string): Promise<void> => {
      await inn.stop("up");
      inn.stores = stores;
      await inn.up("data", "--keys", join(inn.directory, "keys"));
    };
    expect(await inn.put("rooms/1")).toBe(200);
    expect(await inn.run("nodes", "replace", "n1", ...inn.gateway)).toContain("n2");

    await restart("rooms,guests");
    expect(await inn.put("guests/ada")).toBe(200);

    await restart("rooms");
    expect(inn.output("up")).toContain("does not declare: guests");
    expect(await inn.run("nodes", "replace", "n2", ...inn.gateway)).toContain("n3");
    expect(await inn.backup("create", [])).toContain("the cluster is encrypted");
    expect(await inn.backup("create")).toContain("guests: everything");

    await restart("rooms,guests");
    await inn.untilReplicated(BOTH, ["n3"]);
    expect([await inn.get("rooms/1"), await inn.get("guests/ada")]).toEqual(["1", "ada"]);
  });

  it("is refused while a store with keys is omitted, on one machine and on several", async () => {
    const inn = await Inn.create();
    const refusal = "adds suites and omits rooms";
    await inn.up("local", "--nodes", "1");
    expect(await inn.put("rooms/1")).toBe(200);
    for (const stores of ["rooms,unused", "rooms,guests"]) {
      await inn.stop("up");
      inn.stores = stores;
      await inn.up("local");
    }
    expect(await inn.put("guests/ada")).toBe(200);
    await inn.stop("up");
    inn.stores = "suites,guests";
    expect(await inn.run("up", ...inn.gateway)).toContain(refusal);

    inn.stores = "rooms";
    await inn.listNodes(1);
    await inn.start("n1", "g1", "d1");
    await expect.poll(() => inn.put("rooms/1"), SOON).toBe(200);
    await inn.stop("d1");
    inn.stores = "suites";
    expect(await inn.run("desk", "--id", "d1", ...inn.gateway)).toContain(refusal);
    await inn.untilReplicated(["rooms"], ["n1"]);
    inn.stores = "rooms,suites";
    await inn.start("d1");
    await expect.poll(() => inn.put("suites/1"), SOON).toBe(200);
  });

  it("is rolled out on several machines without a failed request, and survives the loss of nodes", async () => {
    const inn = await Inn.create();
    await inn.start("n1", "n2", "n3", "d1", "d2", "g1");
    await expect.poll(() => inn.put("rooms/1"), SOON).toBe(200);
    const replace = async (leaves: string, joins: string): Promise<void> => {
      await inn.start(joins);
      // On a busy machine, the change may be rejected while a node is slow to respond.
      await expect.poll(() => inn.nodes("replace", leaves, joins), SOON).toContain("has 3 nodes");
    };
    await inn.listNodes(2, 3, 4);
    await replace("n1", "n4");
    expect(await inn.backup("create")).not.toContain("guests");

    const failures: string[] = [];
    const rollout = new AbortController();
    const traffic = (async () => {
      for (let key = 0; !rollout.signal.aborted; key++) {
        const status = await inn.put(`rooms/${key}`);
        if (status !== 200) failures.push(`PUT: ${status}`);
      }
    })();
    inn.stores = "rooms,guests";
    for (const id of ["n2", "n3", "n4"]) {
      await inn.stop(id);
      await inn.start(id);
      // The nodes that still run the old version replicate the new store too.
      await inn.untilReplicated(BOTH, ["n2", "n3", "n4"]);
    }
    rollout.abort();
    await traffic;
    expect(failures).toEqual([]);
    for (const id of ["d1", "d2"]) await inn.stop(id);
    await inn.start("d1");
    await expect.poll(() => inn.put("guests/ada"), SOON).toBe(200);

    // The gateway still runs the old version, and now the nodes return to it.
    inn.stores = "rooms";
    await inn.stop("n3", "SIGKILL");
    await rm(join(inn.directory, "data", "n3"), { recursive: true });
    await expect.poll(() => inn.put("guests/bob"), SOON).toBe(200);
    await inn.start("n3");
    await expect.poll(() => inn.output("g1"), SOON).toContain("was restored from the other nodes");
    await inn.untilReplicated(BOTH, ["n2", "n3", "n4"]);
    await inn.stop("n2", "SIGKILL");
    await inn.listNodes(3, 4, 5);
    await replace("n2", "n5");
    await inn.untilReplicated(BOTH, ["n3", "n4", "n5"]);
    expect(await inn.backup("create")).toContain("guests: everything");
    expect(await inn.run("backup", "verify", join(inn.directory, "backups"))).toContain(
      "can be restored",
    );

    // After a power failure, the repaired node and the newest one are enough.
    await inn.stopAll();
    inn.stores = "rooms,guests";
    await inn.start("n3", "n5", "d1", "g1");
    for (const name of ["ada", "bob"])
      await expect.poll(() => inn.get(`guests/${name}`), SOON).toBe(name);
  });

  it("reaches late and repaired nodes after one of its first voters has been replaced", async () => {
    const inn = await Inn.create();
    await inn.start("n1", "n2", "n3", "g1");
    await inn.untilReplicated(["rooms"], ["n1", "n2", "n3"]);
    await inn.stop("n3", "SIGKILL");
    inn.stores = "rooms,guests";
    await inn.start("d1");
    await expect.poll(() => inn.put("guests/ada"), SOON).toBe(200);
    await inn.listNodes(2, 3, 4);
    await inn.start("n4");
    await expect.poll(() => inn.nodes("replace", "n1", "n4"), SOON).toContain("has 3 nodes");
    await inn.start("n3");
    await inn.untilReplicated(BOTH, ["n2", "n3", "n4"]);

    // This node is not among the first voters of any store.
    await inn.stop("n4", "SIGKILL");
    await rm(join(inn.directory, "data", "n4"), { recursive: true });
    await inn.start("n4");
    await expect.poll(() => inn.output("g1"), SOON).toContain("was restored from the other nodes");
    await inn.untilReplicated(BOTH, ["n2", "n3", "n4"]);
  });
});
