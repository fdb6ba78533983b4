import { ALL_KEYS, put, range, remove, scan, utf8, withPrefix } from "@quorate/kv";
import { startLocalKv } from "@quorate/kv/local";
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import { createShardAdmin, createShardedKv, inNamespace } from "../src/index.ts";

describe("a key space in a namespace", () => {
  let stores;
  let groups;
  let db;
  let admin;

  beforeEach(async () => {
    stores = await Promise.all([1, 2, 3].map(() => startLocalKv()));
    const [g1, g2, g3] = await Promise.all(stores.map((store) => store.client()));
    groups = { g1, g2, g3 };
    const own = { groups: inNamespace(groups, "menus/") };
    db = createShardedKv(own);
    admin = createShardAdmin(own);
    for (const key of ["a", "menus", "menus0", "z"]) {
      for (const [name, group] of Object.entries(groups)) await group.put(key, name);
    }
    await admin.initialize("g1");
  });

  afterEach(() => Promise.all(stores.map((store) => store[Symbol.asyncDispose]())));

  it.each(["", "menus", "menus/old/"])(
    "initialize rejects the overlapping prefix %j",
    async (prefix) => {
      const other = createShardAdmin({ groups: prefix ? inNamespace(groups, prefix) : groups });
      await expect(other.initialize("g2")).rejects.toThrow('overlaps the namespace "menus/"');
    },
  );

  it("initialize accepts a neighboring prefix, and its own again", async () => {
    await createShardAdmin({ groups: inNamespace(groups, "menu/") }).initialize("g1");
    await admin.initialize("g1");
    expect(await admin.ranges()).toHaveLength(1);
  });

  it("a scan reads a group at one revision, and follows a range that moves meanwhile", async () => {
    for (const key of ["a", "m", "x"]) await db.put(key, "old");
    for (const at of ["m", "x"]) await admin.split(at);
    await admin.move("x", { to: "g2" });
    const found = [];
    for await (const { value } of db.scan(ALL_KEYS)) {
      if (found.push(utf8(value)) > 1) continue;
      await db.transaction({
        compares: [],
        success: [put("a", "new"), put("m", "new")],
        failure: [],
      });
      await admin.move("x", { to: "g1" });
    }
    expect(found).toEqual(["old", "old", "old"]);
  });

  const keysIn = async (found) => {
    const keys = [];
    for await (const { key } of found) keys.push(utf8(key));
    return keys;
  };

  it("splits, moves and drains its ranges under writes, and touches no other key", async () => {
    const names = Array.from({ length: 200 }, (_, at) => `m${String(at).padStart(3, "0")}`);
    for (const name of names) await db.put(name, "0");
    await admin.split("m100");
    const ending = new AbortController();
    const writing = (async () => {
      for (let at = 0; !ending.signal.aborted; at++) {
        expect(await db.put(names[at % 200], "1")).toMatchObject({ kind: "committed" });
      }
    })();
    expect(await admin.move("m100", { to: "g2" })).toMatchObject({ kind: "moved", keys: 100 });
    await admin.drain("g1");
    ending.abort();
    await writing;
    expect((await admin.ranges()).map(({ group }) => group)).not.toContain("g1");
    expect(await keysIn(db.scan(ALL_KEYS))).toEqual(names);
    expect(await keysIn(db.scan({ key: "m150", rangeEnd: "\0" }, { limit: 2 }))).toEqual([
      "m150",
      "m151",
    ]);
    const counted = { countOnly: true };
    for (const group of Object.values(groups)) {
      const others = (await keysIn(scan(group, ALL_KEYS))).filter(
        (key) => !key.startsWith("menus/"),
      );
      expect(others).toEqual(["a", "menus", "menus0", "z"]);
    }
    // Only metadata remains in the namespace of g1.
    const left = { key: "menus/\u0001", rangeEnd: withPrefix("menus/").rangeEnd };
    expect((await groups.g1.range(left, counted)).count).toBe(0);
  });

  it("returns keys without the prefix, also in nested transactions", async () => {
    const nested = { kind: "transaction", compares: [], success: [range("tea")], failure: [] };
    for (const key of ["soup", "tea"]) await db.put(key, "1");
    const success = [
      { ...put("soup", "2"), prevKv: true },
      nested,
      { ...remove("tea"), prevKv: true },
    ];
    const outcome = await db.transaction({ compares: [], success, failure: [] });
    const held = (key) => ({ key: Buffer.from(key), value: Buffer.from("1") });
    expect(outcome.result.results).toMatchObject([
      { kind: "put", prevKv: held("soup") },
      { kind: "transaction", results: [{ kvs: [held("tea")] }] },
      { kind: "delete", prevKvs: [held("tea")] },
    ]);
  });

  it("is initialized once by concurrent calls", async () => {
    const own = { groups: inNamespace(groups, "other/") };
    await Promise.all([1, 2, 3, 4].map(() => createShardAdmin(own).initialize("g2")));
    expect((await createShardAdmin(own).ranges()).map(({ group }) => group)).toEqual(["g2"]);
  });
});
