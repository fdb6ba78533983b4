import { readdir, rm } from "node:fs/promises";
import { join } from "node:path";
import { describe, expect, it } from "vitest";
import { Inn, SOON } from "./inn.ts";

const NODES = ["n1", "n2", "n3"];

async function book(inn: Inn, from: number, to: number): Promise<void> {
  for (let room = from; room <= to; room++) {
    await expect.poll(() => inn.put(`rooms/booking-${room}`), SOON).toBe(200);
  }
  await expect.poll(() => inn.get("rooms/count-all"), SOON).toBe(String(to));
}

describe("a restore of live counts and a cleaner that writes", { timeout: 600_000 }, () => {
  it("continues the counts on several machines, whichever checkpoints the stream had", async () => {
    const inn = await Inn.create();
    const loseNodes = async (): Promise<void> => {
      await inn.stopAll();
      for (const id of NODES) await rm(join(inn.directory, "data", id), { recursive: true });
    };
    await inn.start(...NODES, "g1", "d1", "counts", "cleaner");
    await book(inn, 1, 40);
    expect(await inn.backup("create")).toContain("Created restore point");
    await book(inn, 41, 50);

    await loseNodes();
    await inn.start(...NODES, "g1", "d1", "cleaner");
    await expect.poll(() => inn.get("rooms/cleaned-at"), SOON).toBeTypeOf("string");
    expect(await inn.backup("restore")).toMatch(
      /nothing was restored.*start only the nodes and a gateway/,
    );
    expect(await inn.get("rooms/booking-1")).toBeNull();

    // The stream's directory has survived, and is ahead of the backup. The program has a new store.
    await loseNodes();
    inn.stores = "rooms,guests";
    await inn.start(...NODES, "g1");
    expect(await inn.backup("restore")).toContain("guests: not in the backup");
    await inn.start("d1", "counts", "cleaner");
    await book(inn, 41, 43);
    expect(await inn.put("guests/ada")).toBe(200);

    await inn.stop("counts", "SIGKILL");
    await inn.start("counts");
    await book(inn, 44, 45);
    const names = await readdir(join(inn.directory, "data"));
    expect(names.filter((name) => name.includes("restore"))).toEqual(["counts.before-restore-1"]);

    // A service that writes nothing may already run. A stream may not, as its sink claims a prefix.
    await loseNodes();
    await inn.start(...NODES, "g1", "d1");
    expect(await inn.backup("restore")).toContain("rooms: restored");
    await inn.start("counts");
    await book(inn, 41, 43);
  });

  it("restores nothing on several machines if the program refuses the backup", async () => {
    const inn = await Inn.create();
    await inn.listNodes(1);
    await inn.start("n1", "g1", "d1");
    await expect.poll(() => inn.put("rooms/1"), SOON).toBe(200);
    expect(await inn.backup("create")).toContain("Created restore point");
    await inn.stopAll();
    await rm(join(inn.directory, "data"), { recursive: true });
    await inn.start("n1", "g1");
    inn.form = "refusing";
    expect(await inn.backup("restore")).toContain("the program cannot use rooms");
    inn.form = "";
    expect(await inn.backup("restore")).toContain("rooms: restored");
  });

  it("continues the counts with `up --restore`, which creates nothing if a store is missing", async () => {
    const inn = await Inn.create();
    const restore = ["--restore", join(inn.directory, "backups"), "--nodes", "1"];
    await inn.up("original", "--nodes", "1");
    await book(inn, 1, 40);
    await inn.backup("create");
    await inn.stop("up");

    inn.stores = "guests";
    const copy = join(inn.directory, "copy");
    expect(await inn.run("up", "--data", copy, "--port", "0", ...restore)).toContain(
      "add rooms to its stores",
    );
    expect(await readdir(copy)).toEqual([]);
    inn.stores = "rooms,guests";
    await inn.up("copy", ...restore);
    await book(inn, 41, 43);
    expect(await inn.put("guests/ada")).toBe(200);
  });
});
