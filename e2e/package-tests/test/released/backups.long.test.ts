import { join } from "node:path";
import { encryptedObjects, KeyDirectory } from "@quorate/encryption";
import { utf8, withPrefix } from "@quorate/kv";
import { Archive, directoryObjects, type PointInTime } from "@quorate/kv/archive";
import { startLocalKv } from "@quorate/kv/local";
import { describe, expect, it } from "vitest";
import { releases, storedData } from "./releases.ts";
import { contents, openKv } from "./stored-kv.ts";

const FIRST_BACKUP_MS = Date.parse("2025-06-01T00:00:00Z");
const FIFTY_YEARS_S = 50 * 365 * 86_400;
/** Key, value, modification revision and version. */
const COURIER = ["courier", "here", 4, 1];
const LATEST = [COURIER, ["order/1", "rice", 8, 3], ["order/3", "", 7, 1]];

/** The first and last revision of each part. A full backup starts at 0. */
const WITH_DIFFERENTIAL = ["0-4", "5-6", "5-7", "8-8"];
const ARCHIVES = [
  { kind: "plain", parts: WITH_DIFFERENTIAL },
  { kind: "encrypted", parts: WITH_DIFFERENTIAL },
  { kind: "followed", parts: ["0-4", "0-6", "5-6", "7-7", "8-8"] },
];

describe.each(releases("backups"))("backups written by $release", (recording) => {
  describe.each(ARCHIVES)("the $kind archive", ({ kind, parts }) => {
    it("lists and verifies every part", async () => {
      const archive = await openArchive(await storedData(recording), kind);
      const listed = (await archive.parts()).map((part) => `${part.fromRevision}-${part.revision}`);
      expect(listed.sort()).toEqual(parts);
      expect(await archive.verify()).toEqual([]);
    });

    it("restores the latest state, an earlier revision and an earlier time", async () => {
      const archive = await openArchive(await storedData(recording), kind);
      expect(await restored(archive, {})).toEqual(LATEST);
      expect(await restored(archive, { revision: 5 })).toEqual([
        COURIER,
        ["order/1", "noodles", 5, 2],
        ["order/2", "Käsespätzle", 3, 1],
      ]);
      expect(await restored(archive, { timeMs: FIRST_BACKUP_MS + 90_000 })).toEqual([
        COURIER,
        ["order/1", "noodles", 5, 2],
      ]);
    });

    it("accepts another backup of the same store, and consolidates old and new parts", async () => {
      const directory = await storedData(recording);
      const archive = await openArchive(directory, kind);
      const client = await openKv(join(directory, "store"));
      await client.put("order/4", "tea");
      const { part } = await archive.create(client);
      expect(part).toMatchObject({ fromRevision: 9, revision: 9 });
      const expected = [...LATEST, ["order/4", "tea", 9, 1]];
      expect(await restored(archive, {})).toEqual(expected);
      expect(await archive.consolidate()).toMatchObject({ fromRevision: 0, revision: 9 });
      expect(await restored(archive, {})).toEqual(expected);
    });
  });
});

describe.each(releases("histories"))("an archive of two histories by $release", (recording) => {
  const shared = { "order/1": "soup", "order/2": "Käsespätzle" };

  async function restoredValues(archive: Archive, moment: PointInTime) {
    await using store = await startLocalKv();
    const client = await store.client();
    await archive.restore(client, moment);
    return await contents(client);
  }

  it("restores the same revision of each history, and continues the newer one", async () => {
    const directory = await storedData(recording);
    const archive = new Archive({ objects: directoryObjects(join(directory, "archive")) });
    expect(await archive.verify()).toEqual([]);
    const original = await archive.locate({ timeMs: FIRST_BACKUP_MS + 210_000 });
    const copy = await archive.locate({});
    expect(await restoredValues(archive, { history: original.history, revision: 5 })).toEqual({
      ...shared,
      "order/3": "original",
      "order/4": "tea",
    });
    expect(await restoredValues(archive, { history: copy.history, revision: 5 })).toEqual({
      ...shared,
      "order/3": "copy",
    });

    // The part is incremental only if the store still computes the recorded state hash.
    const client = await openKv(join(directory, "store"));
    await client.put("order/2", "bread");
    const { part } = await archive.create(client);
    expect(part).toMatchObject({ history: copy.history, fromRevision: 7, revision: 7 });
    expect(await restoredValues(archive, {})).toEqual({
      "order/1": "rice",
      "order/2": "bread",
      "order/3": "copy",
    });
  });
});

async function openArchive(directory: string, kind: string): Promise<Archive> {
  const objects = directoryObjects(join(directory, kind));
  if (kind === "plain") return new Archive({ objects, store: "orders" });
  if (kind === "followed") return new Archive({ objects });
  const keys = await KeyDirectory.open(join(directory, "keys"));
  return new Archive({ objects: encryptedObjects(objects, { keys }) });
}

/** Restores into a new store, checks the courier's lease, and returns all keys. */
async function restored(archive: Archive, moment: PointInTime) {
  await using store = await startLocalKv();
  const client = await store.client();
  await archive.restore(client, moment);
  const { kvs } = await client.range(withPrefix(""));
  expect(store.machine.lease(kvs[0].lease)?.ttlSeconds).toBe(FIFTY_YEARS_S);
  return kvs.map((kv) => [utf8(kv.key), utf8(kv.value), kv.modRevision, kv.version]);
}
