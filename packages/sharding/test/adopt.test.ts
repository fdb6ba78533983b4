import { utf8, withPrefix } from "@quorate/kv";
import { startLocalKv } from "@quorate/kv/local";
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import { createShardAdmin, createShardedKv } from "../src/index.ts";

describe("adopting a store that was filled outside the key space", () => {
  let stores;
  let groups;
  let admin;
  let db;

  beforeEach(async () => {
    stores = [await startLocalKv(), await startLocalKv(), await startLocalKv()];
    const [g1, g2, g3] = await Promise.all(stores.map((store) => store.client()));
    groups = { g1, g2, g3 };
    admin = createShardAdmin({ groups });
    db = createShardedKv({ groups });
  });
  afterEach(async () => {
    for (const store of stores) await store[Symbol.asyncDispose]();
  });

  const all = async () => {
    const found = {};
    for await (const { key, value } of db.scan(withPrefix(""))) found[utf8(key)] = utf8(value);
    return found;
  };
  const fill = async (group, from) => {
    const expected = {};
    for (let at = from; at < 1_000; at += 3) expected[`order/${at}`] = `${group} ${at}`;
    await Promise.all(
      Object.entries(expected).map(([key, value]) => groups[group].put(key, value)),
    );
    return expected;
  };

  it("transfers every key to its owner, and makes the store a valid target of moves", async () => {
    const expected = {
      ...(await fill("g1", 0)),
      ...(await fill("g2", 1)),
      ...(await fill("g3", 2)),
    };
    await admin.initialize("g1");
    expect(await admin.adopt("g2")).toBe(333);
    await admin.split("order/5");
    await admin.move("order/5", { to: "g2" });
    // The keys of g3 now belong to two different groups.
    expect(await admin.adopt("g3")).toBe(333);
    expect(await admin.adopt("g1")).toBe(0);
    expect(await all()).toEqual(expected);
    await admin.move("order/1", { to: "g3" });
    expect(await all()).toEqual(expected);
    expect((await groups.g3.range(withPrefix("order/"))).kvs.length).toBeGreaterThan(0);
  });

  it("transfers several pages while keys between them are written", async () => {
    const adopted = await fill("g2", 1);
    await admin.initialize("g1");
    const written = {};
    const write = async () => {
      for (let at = 0; at < 1_000; at += 30)
        await db.put(`order/${at}`, (written[`order/${at}`] = "new"));
    };
    await Promise.all([admin.adopt("g2"), write()]);
    expect(await all()).toEqual({ ...adopted, ...written });
  });

  it("completes an interrupted call", async () => {
    const expected = await fill("g2", 0);
    await admin.initialize("g1");
    // The state after a crash between inserting a key and deleting the original.
    await db.put("order/0", expected["order/0"]);
    await db.put("order/3", expected["order/3"]);
    expect(await admin.adopt("g2")).toBe(334);
    expect(await all()).toEqual(expected);
    expect((await groups.g2.range(withPrefix("order/"))).kvs).toEqual([]);
  });

  it("keeps a key that already exists with another value, and names it", async () => {
    await admin.initialize("g1");
    await db.put("order/7", "soup");
    await groups.g2.put("order/7", "noodles");
    await expect(admin.adopt("g2")).rejects.toMatchObject({
      code: "invalid-option",
      message: 'cannot adopt the key "order/7" of g2: it already exists with another value',
    });
    expect(utf8(await db.get("order/7"))).toBe("soup");
    expect(utf8((await groups.g2.get("order/7")).value)).toBe("noodles");
  });
});
