import { join } from "node:path";
import { utf8, withPrefix } from "@quorate/kv";
import {
  createShardAdmin,
  createShardedKv,
  hashed,
  inNamespace,
  type ShardAdmin,
} from "@quorate/sharding";
import { describe, expect, it } from "vitest";
import { releases, storedData } from "./releases.ts";
import { contents, openKv } from "./stored-kv.ts";

describe.each(releases("sharding"))("a sharded key space written by $release", (recording) => {
  async function openGroups(...names: readonly string[]) {
    const directory = await storedData(recording);
    const groups = names.map(async (name) => [name, await openKv(join(directory, name))]);
    return Object.fromEntries(await Promise.all(groups));
  }

  it("serves every key: decided moves complete, and the others roll back", async () => {
    const groups = await openGroups("g1", "g2");
    const found = {};
    for await (const { key, value } of createShardedKv({ groups }).scan(withPrefix(""))) {
      found[utf8(key)] = utf8(value);
    }
    expect(found).toEqual(written("abcdef"));
    expect(await owners(createShardAdmin({ groups }))).toEqual([
      ["", "b/", "g1", 5],
      ["b/", "c/", "g2", 5],
      ["c/", "d/", "g1", 5],
      ["d/", "e/", "g1", 5],
      ["e/", "f/", "g2", 5],
      ["f/", "", "g2", 5],
    ]);
  });

  it("removes the leftovers of interrupted moves, repeats the moves, and accepts writes", async () => {
    const groups = await openGroups("g1", "g2");
    const admin = createShardAdmin({ groups });
    await admin.tidy({ abortMoves: true });
    expect(await userKeys(groups.g1)).toEqual(written("acd"));
    expect(await userKeys(groups.g2)).toEqual(written("bef"));

    for (const start of ["c/", "d/"]) {
      expect(await admin.move(start, { to: "g2" })).toMatchObject({ kind: "moved", keys: 5 });
    }
    const db = createShardedKv({ groups });
    for (const key of ["a/0", "d/0"]) expect((await db.put(key, "new")).kind).toBe("committed");
    expect(await userKeys(groups.g1)).toEqual({ ...written("a"), "a/0": "new" });
    expect(await userKeys(groups.g2)).toEqual({ ...written("bcdef"), "d/0": "new" });
  });

  it("finds hashed keys in a namespace", async () => {
    const groups = inNamespace(await openGroups("h1", "h2"), "menus/");
    const db = createShardedKv({ groups });
    for (let at = 0; at < 10; at++) {
      expect(utf8(await db.get(hashed(`menu/{${at}}`)))).toBe(`menu ${at}`);
    }
    expect(await owners(createShardAdmin({ groups }))).toEqual([
      ["", "2000", "h1", 4],
      ["2000", "", "h2", 6],
    ]);
  });
});

describe.each(releases("dropped-range"))("a range dropped by $release", (recording) => {
  it("is served by its target, is deleted from its source, and can move back", async () => {
    const directory = await storedData(recording);
    const g1 = await openKv(join(directory, "g1"));
    const g2 = await openKv(join(directory, "g2"));
    const admin = createShardAdmin({ groups: { g1, g2 } });
    // The vote in g2 shows that g1 was initialized.
    const wiped = createShardAdmin({ groups: { g1: await openKv(join(directory, "empty")), g2 } });
    await expect(wiped.initialize("g1")).rejects.toThrow("has lost its data");
    await admin.initialize("g1");
    expect(await userKeys(g1)).toEqual(written("ab"));
    await createShardedKv({ groups: { g1, g2 } }).put("b/0", "new");
    await admin.tidy();
    expect(await userKeys(g1)).toEqual(written("a"));
    expect(await userKeys(g2)).toEqual({ ...written("b"), "b/0": "new" });

    // The first move compares the admission that g2 has stored.
    for (const [start, to] of [
      ["", "g2"],
      ["b/", "g1"],
    ]) {
      expect(await admin.move(start, { to })).toMatchObject({ kind: "moved", keys: 5 });
    }
    expect(await userKeys(g1)).toEqual({ ...written("b"), "b/0": "new" });
    expect(await userKeys(g2)).toEqual(written("a"));
  });
});

/** The keys and values that the writer script stored in the given ranges. */
function written(ranges: string): Record<string, string> {
  const entries = {};
  for (const range of ranges) {
    for (let at = 0; at < 5; at++) entries[`${range}/${at}`] = `Käse ${range}${at}`;
  }
  if (ranges.includes("c")) entries["c/0"] = "changed during the move";
  return entries;
}

async function owners(admin: ShardAdmin) {
  const ranges = await admin.ranges();
  return ranges.map(({ start, end, group, keys }) => [utf8(start), utf8(end), group, keys]);
}

/** The contents of one store without the ownership records. */
async function userKeys(client) {
  const entries = Object.entries(await contents(client));
  return Object.fromEntries(entries.filter(([key]) => !key.startsWith("\0")));
}
