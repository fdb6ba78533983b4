import { mkdtempSync, readdirSync, readFileSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { VirtualClock } from "@quorate/runtime/testing";
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import { Archive, type ArchivedPart, directoryObjects } from "../../src/archive/index.ts";
import { ALL_KEYS, KvStateMachine } from "../../src/index.ts";
import { startLocalKv } from "../../src/local/index.ts";
import { put, query, run } from "../machine.ts";

const DAY_MS = 86_400_000;
const EVERYTHING = { kind: "range", ...ALL_KEYS } as const;

let directory: string;
let clock: VirtualClock;
let archive: Archive;
let store: KvStateMachine;

beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), "archive-"));
  clock = new VirtualClock();
  archive = new Archive({ objects: directoryObjects(directory) }, { clock });
  store = new KvStateMachine();
});
afterEach(() => rmSync(directory, { recursive: true }));

async function passed(ms: number): Promise<void> {
  await clock.advance(ms);
}

async function restored(moment: Parameters<Archive["restore"]>[1] = {}): Promise<unknown> {
  const copy = new KvStateMachine();
  await archive.restore(copy, moment);
  return query(copy, EVERYTHING);
}

/** Five parts, a minute apart: full, incremental, incremental, differential, full. */
async function filled(): Promise<{ parts: readonly ArchivedPart[]; states: unknown[] }> {
  const states: unknown[] = [];
  for (const kind of [
    "incremental",
    "incremental",
    "incremental",
    "differential",
    "full",
  ] as const) {
    run(store, put("k", `${states.length}`));
    run(store, put(`k/${states.length}`));
    states.push(query(store, EVERYTHING));
    await archive.create(store, { kind });
    await passed(60_000);
  }
  return { parts: await archive.parts(), states };
}

describe("an archive", () => {
  it("creates full, incremental and differential backups, and restores any point in time", async () => {
    const { parts, states } = await filled();
    expect(parts.map(({ fromRevision, revision }) => [fromRevision, revision])).toEqual([
      [0, 3],
      [4, 5],
      [6, 7],
      [4, 9],
      [0, 11],
    ]);
    expect(await restored()).toEqual(states.at(-1));
    for (const [at, { madeAtMs }] of parts.entries()) {
      expect(await restored({ timeMs: madeAtMs })).toEqual(states[at]);
      const next = parts[at + 1]?.madeAtMs ?? Infinity;
      expect(await restored({ timeMs: next - 1 })).toEqual(states[at]);
    }
    const tooEarly = restored({ timeMs: parts[0]!.madeAtMs - 1 });
    await expect(tooEarly).rejects.toMatchObject({ code: "not-found" });
  });

  it("takes a result of locate as the moment", async () => {
    const { parts, states } = await filled();
    const located = await archive.locate({ timeMs: parts[1]!.madeAtMs });
    expect(await archive.locate(located)).toMatchObject({ revision: located.revision });
    expect(await restored(located)).toEqual(states[1]);
    await expect(restored({ madeAtMs: located.madeAtMs } as object)).rejects.toThrow(
      'unknown option "madeAtMs"',
    );
  });

  it("restores every revision, also those within a part", async () => {
    await filled();
    for (let revision = 1; revision <= store.revision; revision++) {
      const { kvs } = query(store, { ...EVERYTHING, revision }) as { readonly kvs: unknown };
      expect(await restored({ revision })).toMatchObject({ revision, kvs });
    }
    await expect(restored({ revision: 12 })).rejects.toMatchObject({ code: "not-found" });
  });

  it("rejects options that would silently lose backups or restore the wrong state", async () => {
    const { parts } = await filled();
    const objects = directoryObjects(directory);
    expect(() => new Archive({ objects, store: "my orders" })).toThrow(/store must be/);
    for (const call of [
      () => archive.prune({} as never),
      () => archive.prune({ days: NaN }),
      () => archive.prune({ days: 0, dryrun: true } as never),
      () => archive.create(store, { kind: "Full" as never }),
      () => archive.follow(store, {} as never),
      () => restored({ revison: 2 } as never),
      () => restored({ timeMs: "2026-01-01" as never }),
      () => restored(2),
    ]) {
      await expect(call()).rejects.toMatchObject({ code: "invalid-option" });
    }
    expect(await archive.parts()).toEqual(parts);
  });

  it("adds nothing when nothing was written", async () => {
    await filled();
    expect(await archive.create(store)).toEqual({ part: undefined, fullSince: undefined });
    expect(await archive.parts()).toHaveLength(5);
  });

  it("reports why it made a full backup: compaction, or a different store", async () => {
    expect(await archive.create(store)).toMatchObject({ fullSince: "first" });
    for (let at = 0; at < 9; at++) run(store, put("k", `${at}`));
    run(store, { kind: "compact", revision: 9 });
    expect(await archive.create(store)).toMatchObject({ fullSince: "forgotten" });
    // A new store that is at a lower, then the same, then a higher revision.
    for (const writes of [5, 4, 3]) {
      const other = new KvStateMachine();
      for (let at = 0; at < writes; at++) run(other, put("other", `${writes}`));
      expect(await archive.create(other, { newHistory: true })).toMatchObject({
        fullSince: "another-store",
      });
      expect(await restored()).toEqual(query(other, EVERYTHING));
    }
  });

  it("consolidates parts into a full one, and restores from it", async () => {
    const { states } = await filled();
    expect(await archive.consolidate()).toBeUndefined();
    run(store, { kind: "grant-lease", lease: 7, ttlSeconds: 60 });
    run(store, { kind: "put", key: "leased", value: "x", lease: 7 });
    await archive.create(store);
    const before = await restored();
    const made = await archive.consolidate();
    expect(made).toMatchObject({ fromRevision: 0, revision: store.revision });
    for (const { name } of await archive.parts()) {
      if (name !== made!.name) rmSync(join(directory, name));
    }
    expect(await restored()).toEqual(before);
    run(store, put("more"));
    expect(await archive.create(store)).toMatchObject({ fullSince: undefined });
    expect(await restored()).toEqual(query(store, EVERYTHING));
    expect(states).toHaveLength(5);
  });

  it("follows a store, reports failures, and misses no write despite them", async () => {
    const ending = new AbortController();
    const made: unknown[] = [];
    const failures: unknown[] = [];
    let isUp = true;
    const source = {
      exportFrom: (revision: number) => {
        if (isUp) return store.exportFrom(revision);
        throw new Error("the store is away");
      },
    };
    const following = archive.follow(source, {
      signal: ending.signal,
      consolidateEveryMs: 5_000,
      onPart: ({ part }) => part && made.push(part.revision),
      onFailure: (error) => failures.push(error),
    });
    const states: unknown[] = [];
    for (let at = 0; at < 10; at++) {
      isUp = at !== 3;
      run(store, put("k", `${at}`));
      states.push(query(store, EVERYTHING));
      const seen = made.length + failures.length;
      while (made.length + failures.length === seen) {
        await clock.advance(100);
        await new Promise((resolve) => void setImmediate(resolve));
      }
    }
    ending.abort();
    await following;
    expect(failures).toEqual([expect.objectContaining({ message: "the store is away" })]);
    for (let revision = 2; revision <= 11; revision++) {
      expect(await restored({ revision })).toEqual(states[revision - 2]);
    }
    const parts = await archive.parts();
    // Each part continues from the newest one, even during a consolidation.
    const begins = parts.filter(({ after }) => after).map(({ fromRevision }) => fromRevision);
    expect(new Set(begins).size).toBe(begins.length);
    const fulls = parts.filter(({ after }) => after === undefined);
    expect(fulls.length).toBeGreaterThan(1);
    expect(await archive.verify()).toEqual([]);
  });

  it("verify reports missing, duplicated, renamed and corrupt parts", async () => {
    const { parts } = await filled();
    const [, second = "", third = ""] = parts.map(({ name }) => join(directory, name));
    const faults = async (): Promise<readonly (readonly [string, string])[]> =>
      (await archive.verify()).map(({ part, error }) => [part.name, error.message] as const);
    expect(await faults()).toEqual([]);

    const bytes = readFileSync(third);
    for (let at = 0; at < bytes.length; at += 7) {
      const flipped = Buffer.from(bytes);
      flipped[at]! ^= 1;
      writeFileSync(third, flipped);
      expect(await faults()).toEqual([[parts[2]!.name, expect.any(String)]]);
    }
    writeFileSync(third, readFileSync(second));
    const another = "the part does not match its name: it has revisions 4 to 5";
    expect(await faults()).toEqual([[parts[2]!.name, another]]);
    writeFileSync(third, bytes);

    const later = parts[2]!.name
      .replace("000.042", "000.043")
      .replace(/^19700101T00/, "19700101T01");
    writeFileSync(join(directory, later), bytes);
    expect(await faults()).toEqual([[later, `the part duplicates ${parts[2]!.name}`]]);
    rmSync(join(directory, later));

    renameSync(second, join(directory, "moved away"));
    const missing = "an earlier part is missing: revisions 4 to 5";
    expect(await faults()).toEqual([[parts[2]!.name, missing]]);
    const lost = restored({ revision: 7, timeMs: parts[2]!.madeAtMs });
    await expect(lost).rejects.toMatchObject({ code: "wrong-part", message: missing });
  });

  it("prunes only parts that no retained moment needs, and never the newest", async () => {
    const states = new Map<number, unknown>();
    for (let hour = 0; hour < 10 * 24; hour += 6) {
      run(store, put("k", `${hour}`));
      const kind = hour % 48 === 0 ? "full" : "incremental";
      const { part } = await archive.create(store, { kind });
      states.set(part!.madeAtMs, query(store, EVERYTHING));
      await passed(DAY_MS / 4);
    }
    const all = await archive.parts();
    const removed = await archive.prune({ days: 2, daily: 5, dryRun: true });
    expect(await archive.parts()).toEqual(all);
    expect(await archive.prune({ days: 2, daily: 5 })).toEqual(removed);
    const kept = await archive.parts();
    expect(kept.length + removed.length).toBe(all.length);
    expect(await archive.verify()).toEqual([]);
    for (const [madeAtMs, state] of states) {
      const day = Math.floor(madeAtMs / DAY_MS);
      if (day >= 8) expect(await restored({ timeMs: madeAtMs })).toEqual(state);
      const isLast = madeAtMs % DAY_MS >= (DAY_MS / 4) * 3;
      if (day >= 5 && isLast) expect(await restored({ timeMs: madeAtMs })).toEqual(state);
    }
    await passed(100 * DAY_MS);
    await archive.prune({ days: 1 });
    expect(await restored()).toEqual([...states.values()].at(-1));
    expect((await archive.parts()).length).toBeLessThan(9);
    expect(readdirSync(directory).every((name) => name.endsWith(".kv"))).toBe(true);
  });

  it("restores a store through its clients, while its nodes run", async () => {
    await filled();
    await using other = await startLocalKv();
    const progress: number[] = [];
    const onProgress = (done: number, all: number): void => void progress.push(done / all);
    await archive.restore(await other.client(), { onProgress });
    expect(other.machine.size).toBe(store.size);
    expect(progress.at(-1)).toBe(1);
  });
});
