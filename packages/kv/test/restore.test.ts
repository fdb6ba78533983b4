import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { ALL_KEYS, type KvClient, KvStateMachine, MAX_REQUEST_BYTES, utf8 } from "../src/index.ts";
import { LmdbEngine } from "../src/lmdb/index.ts";
import { startLocalKv } from "../src/local/index.ts";
import { arbitraryCommand } from "./arbitrary-command.ts";
import { query, run } from "./machine.ts";

const EVERYTHING = { kind: "range", ...ALL_KEYS } as const;

interface Part {
  readonly fromRevision: number;
  readonly bytes: readonly Uint8Array[];
}

async function read(part: AsyncIterable<Uint8Array> & Pick<Part, "fromRevision">): Promise<Part> {
  const bytes: Uint8Array[] = [];
  for await (const chunk of part) bytes.push(chunk);
  return { fromRevision: part.fromRevision, bytes };
}

async function* chunks({ bytes }: Part): AsyncGenerator<Uint8Array> {
  yield* bytes;
}

/** A store's contents and attached leases after each revision that the backup covers. */
interface History {
  readonly parts: readonly Part[];
  readonly states: ReadonlyMap<number, { readonly keys: unknown; readonly leases: unknown }>;
}

function stateOf(machine: KvStateMachine) {
  const leases = machine.leases().map(({ id }) => machine.lease(id)!);
  const keys = query(machine, EVERYTHING);
  return { keys, leases: leases.filter((lease) => lease.keys.length > 0).map(({ id }) => id) };
}

const arbitraryHistory = fc
  .record({
    commands: fc.array(arbitraryCommand, { minLength: 5, maxLength: 40 }),
    cuts: fc.array(fc.nat(40), { maxLength: 3 }),
  })
  .map(async ({ commands, cuts }): Promise<History> => {
    const machine = new KvStateMachine();
    const parts: Part[] = [];
    const states = new Map([[1, stateOf(machine)]]);
    let next = 0;
    const cut = async (): Promise<void> => {
      const first = next === 0 ? machine.compactRevision : 0;
      for (const revision of states.keys()) if (revision < first) states.delete(revision);
      const part = machine.exportFrom(next);
      parts.push(await read(part));
      next = part.revision + 1;
    };
    for (const [at, command] of commands.entries()) {
      // Revisions that are compacted before they are exported are in no part.
      if (next > 0 && command.kind === "compact") continue;
      run(machine, command);
      states.set(machine.revision, stateOf(machine));
      if (cuts.includes(at)) await cut();
    }
    await cut();
    return { parts, states };
  });

async function restored(
  { parts }: History,
  revision: number,
  use: (machine: KvStateMachine, kv: KvClient) => Promise<void> | void,
): Promise<void> {
  await using local = await startLocalKv();
  const kv = await local.client();
  expect(await kv.importFrom(parts.map(chunks), { revision, skipRevisions: 0 })).toBe(revision + 1);
  await use(local.machine, kv);
}

describe("a restored store answers further commands as the original does", () => {
  const commands = fc.array(
    fc.oneof(
      { weight: 20, arbitrary: arbitraryCommand },
      fc.constant({ kind: "disarm" }),
      fc.record({ kind: fc.constant("advance-revision"), revision: fc.nat(14) }),
    ),
    { minLength: 15, maxLength: 40 },
  );

  function expectSame(original, copy, further): void {
    for (const command of further) expect(run(copy, command)).toEqual(run(original, command));
    expect(stateOf(copy)).toEqual(stateOf(original));
    expect(copy.leases()).toEqual(original.leases());
  }

  it("with its history and its quota alarm", async () => {
    const quotas = fc.constantFrom(20, 300, 1e6);
    await fc.assert(
      fc.property(commands, commands, quotas, async (history, further, quotaBytes) => {
        const [original, copy] = [0, 1].map(() => new KvStateMachine({ quotaBytes }));
        for (const command of history) run(original, command);
        await copy.importFrom([original.exportFrom(0)]);
        expectSame(original, copy, further);
        expect([copy.hash(), copy.bytes]).toEqual([original.hash(), original.bytes]);
      }),
      { numRuns: 60, seed: 1 },
    );
  });

  it("through the log, which takes one revision and keeps no history", async () => {
    await fc.assert(
      fc.property(commands, commands, async (history, further) => {
        const original = new KvStateMachine();
        for (const command of history) run(original, command);
        await using local = await startLocalKv();
        const revision = await (await local.client()).importFrom([original.exportFrom(0)]);
        run(original, { kind: "advance-revision", revision });
        run(original, { kind: "compact", revision });
        expectSame(original, local.machine, further);
      }),
      { numRuns: 20, seed: 1 },
    );
  });
});

describe("restoring a store", () => {
  it("reproduces every revision of a random history", async () => {
    await fc.assert(
      fc.property(arbitraryHistory, async (making) => {
        const { parts, states } = await making;
        for (const [revision, state] of states) {
          const copy = new KvStateMachine();
          await copy.importFrom(parts.map(chunks), { revision });
          expect(stateOf(copy)).toEqual(state);
        }
      }),
      { numRuns: 150 },
    );
  });

  it("through the log: keys with their revisions and leases, at the next revision", async () => {
    await fc.assert(
      fc.property(arbitraryHistory, fc.nat(), async (making, pick) => {
        const history = await making;
        const [revision, { keys, leases }] = [...history.states].at(pick % history.states.size)!;
        await restored(history, revision, (machine) => {
          const moved = { ...(keys as object), revision: revision + 1 };
          expect(stateOf(machine)).toEqual({ keys: moved, leases });
        });
      }),
      { numRuns: 30 },
    );
  });

  it("into LMDB, piece by piece, over restarts, makes the same store as in memory", async () => {
    const directory = mkdtempSync(join(tmpdir(), "kv-restore-"));
    const inMemory = new KvStateMachine();
    let engine = LmdbEngine.open(directory);
    let onDisk = new KvStateMachine({}, { engine });
    for (let at = 0; at < 12; at++) {
      const key = Buffer.from(`k/${at}`);
      const kv = { key, value: key, createRevision: 3, modRevision: 3, version: 1, lease: at % 2 };
      const leases = at === 0 ? [{ id: 1, ttlSeconds: 9 }] : [];
      const piece = { kind: "load", revision: 9, leases, kvs: [kv] } as const;
      expect(run(onDisk, piece)).toEqual({ kind: "load", revision: 9 });
      run(inMemory, piece);
      // A lease that ends during the restore deletes its keys, including those loaded later.
      if (at === 6)
        for (const each of [onDisk, inMemory]) run(each, { kind: "revoke-lease", lease: 1 });
      await engine.close();
      engine = LmdbEngine.open(directory);
      onDisk = new KvStateMachine({}, { engine });
    }
    expect(onDisk.size).toBe(6);
    expect(onDisk.hash()).toBe(inMemory.hash());
    expect(query(onDisk, EVERYTHING)).toEqual(query(inMemory, EVERYTHING));
    await engine.close();
    rmSync(directory, { recursive: true });
  });

  it("`not-empty`: if the store was written to before or during the restore", async () => {
    const machine = new KvStateMachine();
    for (let at = 0; at < 40; at++)
      run(machine, { kind: "put", key: `k/${at}`, value: "x".repeat(300_000) });
    const part = await read(machine.exportFrom(0));
    await using written = await startLocalKv();
    const kv = await written.client();
    await kv.put("a", "1");
    await expect(kv.importFrom([chunks(part)])).rejects.toMatchObject({ code: "not-empty" });
    expect(written.machine.size).toBe(1);

    await using local = await startLocalKv();
    const [client, other] = [await local.client(), await local.client()];
    let isWritten = false;
    const onProgress = (): void => {
      if (!isWritten) void other.put("k/39", "2");
      isWritten = true;
    };
    const restoring = client.importFrom([chunks(part)], { onProgress });
    await expect(restoring).rejects.toMatchObject({ code: "not-empty" });
    expect(utf8((await other.get("k/39"))!.value)).toBe("2");
  });

  it("starts no export after an abort or a stop", async () => {
    await using local = await startLocalKv();
    const client = await local.client();
    const signal = AbortSignal.abort(new Error("cancelled"));
    await expect(client.exportFrom(0, { signal })).rejects.toBe(signal.reason);
    await client.stop();
    await expect(client.exportFrom(0)).rejects.toMatchObject({ code: "stopped" });
  });

  it("restores a value of the maximum size", async () => {
    const machine = new KvStateMachine();
    const value = new Uint8Array(MAX_REQUEST_BYTES - 16);
    expect(run(machine, { kind: "put", key: "k", value })).toMatchObject({ kind: "put" });
    await using local = await startLocalKv();
    await (await local.client()).importFrom([machine.exportFrom(0)]);
    expect(local.machine.size).toBe(1);
  });

  it("ends watches that would miss the restore as `compacted`, and delivers later changes", async () => {
    const machine = new KvStateMachine();
    for (let at = 0; at < 5; at++) run(machine, { kind: "put", key: "k", value: `${at}` });
    await using local = await startLocalKv();
    const [client, watcher] = [await local.client(), await local.client()];
    const old = watcher.watch("k", { startRevision: 2 });
    const ended = expect(old.next()).rejects;
    const over = ended.toMatchObject({ code: "compacted", compactRevision: 7 });
    await client.importFrom([machine.exportFrom(0)], { skipRevisions: 0 });
    await over;
    const next = watcher.watch("k", { startRevision: 7 });
    await client.put("k", "new");
    expect((await next.next()).value).toMatchObject({ revision: 8, events: [{ kind: "put" }] });
    await next.return?.();
  });
});
