import { readFile, rm, rmdir, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { describe, expect, it } from "vitest";
import { Inn, SOON } from "./inn.ts";

const ALL = ["queue", "files", "carts"];

async function create(form: string): Promise<Inn> {
  return Object.assign(await Inn.create(), { program: "parts-program.ts", form });
}

async function write(inn: Inn, parts: readonly string[], value = "ada"): Promise<void> {
  for (const part of parts) {
    await expect.poll(() => inn.put(`${part}/${value}`), { ...SOON, message: part }).toBe(200);
  }
}

async function expectWritten(inn: Inn, parts: readonly string[]): Promise<void> {
  for (const part of parts) {
    await expect
      .poll(() => inn.get(part), { ...SOON, message: part })
      .toBe(part === "queue" ? 1 : "ada");
  }
}

describe("every part keeps its data", { timeout: 600_000 }, () => {
  it.each([
    ["option", "option", ["queue"], []],
    ["list", "option", [], ["queue"]],
    ["hook", "option", ["queue"], []],
    ["function", "option", ["queue"], []],
    ["function", "function", ALL, []],
    ["hook", "hook", ALL, []],
    ["function beside a hook", "function beside a hook", ALL, []],
    ["function and hook", "function and hook", ALL, []],
  ])(
    "through a new store, new nodes and a restore: %s, then %s",
    async (first, second, initial, added) => {
      const inn = await create(first);
      // A leaderless store needs a replica that stays, so it is written after the replacements.
      const late = initial.filter((part) => part === "carts");
      const early = ["rooms", ...initial.filter((part) => part !== "carts")];
      await inn.up("data", "--nodes", "1");
      await write(inn, early);
      expect(await inn.run("nodes", "replace", "n1", ...inn.gateway)).toContain("n2 vote");
      await expectWritten(inn, early);

      await inn.stop("up");
      Object.assign(inn, { form: second, stores: "rooms,guests" });
      await inn.up("data");
      await write(inn, ["guests", ...added]);
      expect(await inn.run("nodes", "replace", "n2", ...inn.gateway)).toContain("n3 vote");
      await write(inn, late);
      const token = (await inn.get("locks")) as number;
      expect(await inn.backup("create")).toContain("queue: everything");

      await inn.stop("up");
      await inn.up("restored", "--nodes", "1", "--restore", join(inn.directory, "backups"));
      await expectWritten(inn, [...early, ...late, "guests", ...added]);
      expect(await inn.get("locks")).toBeGreaterThan(token);
      expect(await inn.get("holder")).toBe("desk-1");
    },
  );

  it.each(["list", "hook"])("when `queue: true` follows a %s on several machines", async (form) => {
    const inn = await create(form);
    await inn.start("n1", "n2", "n3", "d1", "g1");
    await write(inn, form === "hook" ? ["rooms", "queue"] : ["rooms"]);
    await inn.listNodes(2, 3, 4);
    await inn.start("n4");
    await expect.poll(() => inn.nodes("replace", "n1", "n4"), SOON).toContain("has 3 nodes");

    // The gateway and the other nodes keep the first declaration.
    inn.form = "option";
    for (const id of ["n4", "d1"]) {
      await inn.stop(id);
      await inn.start(id);
    }
    await expect.poll(() => inn.output("n3"), SOON).toContain("the queue was added");
    await write(inn, ["queue"], "bob");
    expect(await inn.backup("create")).toContain("queue: everything");
    await inn.stop("n3", "SIGKILL");
    await rm(join(inn.directory, "data", "n3"), { recursive: true });
    await inn.start("n3");
    await expect.poll(() => inn.output("g1"), SOON).toContain("was restored from the other nodes");

    await inn.stopAll();
    inn.form = "list";
    await inn.start("n3", "n4", "d1", "g1");
    await expect.poll(() => inn.get("queue"), SOON).toBe(form === "hook" ? 2 : 1);
  });
});

describe("a cluster without a record of its initial stores", { timeout: 600_000 }, () => {
  async function removeRecord(file: string): Promise<void> {
    const omit = (key: string, value: unknown) => (key === "$stores" ? undefined : value);
    await writeFile(file, JSON.stringify(JSON.parse(await readFile(file, "utf8"), omit)));
  }

  it("gains a store under `up`, also if an old store lacks its empty directory", async () => {
    const inn = Object.assign(await create("stores only"), { stores: "rooms,keys" });
    await inn.up("data", "--nodes", "1");
    await write(inn, ["rooms", "keys"]);
    expect(await inn.run("nodes", "replace", "n1", ...inn.gateway)).toContain("n2 vote");
    await inn.stop("up");
    await removeRecord(join(inn.directory, "data/cluster.json"));
    await rmdir(join(inn.directory, "data/n2/raft/snapshots/keys"));

    inn.stores = "rooms,keys,guests";
    await inn.up("data");
    expect(inn.output("up")).toContain("existed before the nodes changed: rooms;");
    await write(inn, ["guests"]);
    expect(await inn.run("nodes", "replace", "n2", ...inn.gateway)).toContain("n3 vote");
    await inn.stop("up");
    await inn.up("data");
    await expectWritten(inn, ["rooms", "keys", "guests"]);
  });

  it("names a store that can never elect a leader, and serves the others", async () => {
    const inn = await create("stores only");
    await inn.listNodes(1);
    await inn.start("n1", "d1", "g1");
    await write(inn, ["rooms"]);
    await inn.listNodes(1, 2);
    await inn.start("n2");
    await expect.poll(() => inn.nodes("replace", "n1", "n2"), SOON).toContain("the members are n2");
    await inn.stopAll();
    await inn.listNodes(2);
    await removeRecord(join(inn.directory, "data/n2/node.json"));

    inn.stores = "rooms,guests";
    await inn.start("n2", "d1", "g1");
    expect(inn.output("n2")).toContain("the store guests cannot be added");
    await expectWritten(inn, ["rooms"]);
  });
});
