import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { ALL_KEYS, KvStateMachine } from "../src/index.ts";
import { WatchHub } from "../src/watch/watch-hub.ts";
import { LmdbEngine } from "../src/lmdb/index.ts";
import { arbitraryCommand } from "./arbitrary-command.ts";
import { put, query, run } from "./machine.ts";

async function collect(chunks: AsyncIterable<Uint8Array>): Promise<Buffer> {
  const parts: Uint8Array[] = [];
  for await (const chunk of chunks) parts.push(chunk);
  return Buffer.concat(parts);
}

async function* cut(bytes: Uint8Array, size: number): AsyncGenerator<Uint8Array> {
  for (let at = 0; at < bytes.length; at += size) yield bytes.subarray(at, at + size);
}

async function imported(...parts: readonly Uint8Array[]): Promise<KvStateMachine> {
  const machine = new KvStateMachine();
  await machine.importFrom(parts.map((part) => cut(part, 1_000)));
  return machine;
}

/** A store with a lease, and with keys that were created, overwritten and deleted. */
function filled(): KvStateMachine {
  const machine = new KvStateMachine();
  run(machine, { kind: "grant-lease", lease: 7, ttlSeconds: 60 });
  for (let at = 0; at < 10; at++) run(machine, put(`key/${at % 6}`, `value ${at}`));
  run(machine, { kind: "put", key: "leased", value: "x", lease: 7 });
  run(machine, { kind: "delete", key: "key/3" });
  return machine;
}

describe("backups", () => {
  it("a chain of parts restores the same history, leases and hash", async () => {
    await fc.assert(
      fc.property(
        fc.array(arbitraryCommand, { minLength: 10, maxLength: 60 }),
        fc.array(fc.nat(60), { maxLength: 3 }),
        async (commands, cuts) => {
          const machine = new KvStateMachine();
          const parts: Buffer[] = [];
          let next = 0;
          let isFull = false;
          for (const [at, command] of commands.entries()) {
            // The imported chain keeps its history, even if the source compacts it later.
            if (isFull && command.kind === "compact") continue;
            run(machine, command);
            if (!cuts.includes(at)) continue;
            const part = machine.exportFrom(next);
            parts.push(await collect(part));
            next = part.revision + 1;
            isFull = true;
          }
          parts.push(await collect(machine.exportFrom(next)));
          const copy = await imported(...parts);
          expect(copy.leases()).toEqual(machine.leases());
          for (const { id } of machine.leases()) expect(copy.lease(id)).toEqual(machine.lease(id));
          expect(copy.revision).toBe(machine.revision);
          // The stores are identical unless a sweep progressed between two parts.
          if (machine.compactRevision === 0 || cuts.length === 0) {
            expect(copy.hash()).toBe(machine.hash());
          }
          const { key, rangeEnd } = ALL_KEYS;
          for (let at = machine.compactRevision || 1; at <= machine.revision; at++) {
            const all = { kind: "range", key, rangeEnd, revision: at } as const;
            expect(query(copy, all)).toEqual(query(machine, all));
          }
        },
      ),
      { numRuns: 150 },
    );
  });

  it("a part captures the store at the call, while writes continue", async () => {
    const machine = filled();
    const { revision } = machine;
    const hash = machine.hash();
    const part = machine.exportFrom(0);
    for (let at = 0; at < 100; at++) run(machine, put("later", `${at}`));
    run(machine, { kind: "compact", revision: machine.revision });
    const bytes = await collect(part);
    expect(part).toMatchObject({ fromRevision: 0, revision });
    expect((await imported(bytes)).hash()).toBe(hash);
  });

  it("a chain continues after a compaction and keeps its history", async () => {
    const machine = filled();
    const first = machine.exportFrom(0);
    const full = await collect(first);
    run(machine, { kind: "compact", revision: first.revision });
    run(machine, put("key/9"));
    run(machine, { kind: "revoke-lease", lease: 7 });
    const next = await collect(machine.exportFrom(first.revision + 1));
    const copy = await imported(full, next);
    expect(copy.leases()).toEqual([]);
    expect(query(copy, { kind: "range", key: "leased" })).toMatchObject({ count: 0 });
    expect(query(copy, { kind: "range", key: "key/3", revision: 5 })).toMatchObject({ count: 1 });
    // Without changes the part is empty, and the next one continues after it.
    const none = machine.exportFrom(machine.revision + 1);
    const again = await imported(full, next, await collect(none));
    expect(again.hash()).toBe(copy.hash());
  });

  it("from a store in memory to one on disk, and back", async () => {
    const directory = mkdtempSync(join(tmpdir(), "kv-backup-"));
    const engine = LmdbEngine.open(directory);
    const machine = filled();
    const onDisk = new KvStateMachine({}, { engine });
    await onDisk.importFrom([machine.exportFrom(0)]);
    expect(onDisk.hash()).toBe(machine.hash());
    run(machine, put("more"));
    run(onDisk, put("more"));
    const copy = await imported(await collect(onDisk.exportFrom(0)));
    expect(copy.hash()).toBe(machine.hash());
    const part = await collect(onDisk.exportFrom(onDisk.revision));
    expect(part.equals(await collect(machine.exportFrom(machine.revision)))).toBe(true);
    await engine.close();
    rmSync(directory, { recursive: true });
  });

  it("watches continue across an import, as across a snapshot", async () => {
    const machine = new KvStateMachine();
    const stream = new WatchHub(machine).openStream();
    stream.watch({ ...ALL_KEYS, startRevision: 2 });
    await machine.importFrom([filled().exportFrom(0)]);
    const message = stream.next();
    expect(message !== "working" && message?.kind === "events" && message.batch.events.length).toBe(
      12,
    );
  });

  it("`compacted`, with the revision, and `future-revision`, for what cannot be exported", async () => {
    const machine = filled();
    run(machine, { kind: "compact", revision: 8 });
    expect(() => machine.exportFrom(7)).toThrow(
      expect.objectContaining({ code: "compacted", compactRevision: 8 }) as Error,
    );
    expect(machine.exportFrom(8)).toMatchObject({ fromRevision: 8 });
    expect(() => machine.exportFrom(machine.revision + 2)).toThrow(
      expect.objectContaining({ code: "future-revision" }) as Error,
    );
  });

  it("`not-empty`: a store that was written to rejects an import", async () => {
    const machine = filled();
    const code = "not-empty";
    await expect(machine.importFrom([filled().exportFrom(0)])).rejects.toMatchObject({ code });
    const leased = new KvStateMachine();
    run(leased, { kind: "grant-lease", lease: 1, ttlSeconds: 5 });
    await expect(leased.importFrom([filled().exportFrom(0)])).rejects.toMatchObject({ code });
  });

  it("`wrong-part`: parts must be complete, unique and in order, starting with a full one", async () => {
    const machine = filled();
    const parts: Buffer[] = [];
    for (let next = 0; parts.length < 3; run(machine, put("k", `${next}`))) {
      const part = machine.exportFrom(next);
      parts.push(await collect(part));
      next = part.revision + 1;
    }
    const [full, second, third] = parts as [Buffer, Buffer, Buffer];
    expect((await imported(full, second, third)).revision).toBe(machine.revision - 1);
    const wrong = [[], [second], [full, third], [full, third, second], [full, second, second]];
    for (const each of wrong) {
      await expect(imported(...each)).rejects.toMatchObject({ code: "wrong-part" });
    }
  });

  it("`truncated` wherever it is cut, `corrupt` whatever byte is flipped; the store stays empty", async () => {
    const machine = filled();
    const first = machine.exportFrom(0);
    const full = await collect(first);
    run(machine, put("k"));
    const next = await collect(machine.exportFrom(first.revision + 1));
    const empty = new KvStateMachine();
    const hash = empty.hash();
    const codes = async (parts: readonly Uint8Array[]): Promise<string> => {
      const error: unknown = await empty
        .importFrom(parts.map((part) => cut(part, 64)))
        .catch((cause: unknown) => cause);
      return (error as { code: string }).code;
    };
    for (const [before, part] of [
      [[], full],
      [[full], next],
    ] as const) {
      for (let at = 0; at < part.length; at++) {
        expect(await codes([...before, part.subarray(0, at)])).toBe("truncated");
        const flipped = Buffer.from(part);
        flipped[at]! ^= 1;
        // A corrupt length that exceeds the data looks like truncation.
        expect(await codes([...before, flipped])).toMatch(/corrupt|truncated/);
        flipped[at]! ^= 0x81;
        expect(await codes([...before, flipped])).toMatch(/corrupt|truncated/);
      }
      expect(await codes([...before, Buffer.concat([part, part])])).toBe("corrupt");
    }
    expect(await codes([await collect(machine.snapshot())])).toBe("corrupt");
    expect(empty.hash()).toBe(hash);
    await empty.importFrom([cut(full, 7), cut(next, 7)]);
    expect(empty.hash()).toBe(machine.hash());
  });
});
