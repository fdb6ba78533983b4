import { execFileSync } from "node:child_process";
import { mkdirSync, mkdtempSync, readdirSync, renameSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { integerBetween, seededRandom } from "@quorate/runtime";
import * as fc from "fast-check";
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import { encodeCommand, KvStateMachine, withPrefix } from "../src/index.ts";
import { WatchHub } from "../src/watch/watch-hub.ts";
import { LmdbEngine } from "../src/lmdb/index.ts";
import { arbitraryCommand } from "./arbitrary-command.ts";
import { put, query, run } from "./machine.ts";

const all = { kind: "range", key: "\0", rangeEnd: "\0" } as const;
const NODE_FLAGS = ["--conditions=@quorate/source", "--input-type=module"];
const IMPORTS = `
  import { KvStateMachine, encodeCommand } from ${JSON.stringify(join(import.meta.dirname, "../src/index.ts"))};
  import { LmdbEngine } from ${JSON.stringify(join(import.meta.dirname, "../src/lmdb/index.ts"))};
`;

/** Everything observable in a store: all keys at all revisions, and the leases. */
function answersOf(machine: KvStateMachine): unknown {
  const revisions = Array.from({ length: machine.revision + 1 }, (_, at) => at);
  return {
    hash: machine.hash(),
    bytes: machine.bytes,
    size: machine.size,
    leases: machine.leases().map(({ id }) => machine.lease(id)),
    states: revisions.map((revision) => query(machine, { ...all, revision })),
    ranges: ["a", "aa", "b"].flatMap((key) => [
      ...revisions.map((revision) => query(machine, { kind: "range", key, revision })),
      query(machine, { ...all, key, limit: 2, sort: { target: "key", order: "descending" } }),
      query(machine, { kind: "range", key, rangeEnd: "c", limit: 1 }),
      query(machine, { kind: "range", key, rangeEnd: "aa", countOnly: true }),
    ]),
    changes: machine.reads.changes(machine.compactRevision, Infinity),
  };
}

describe("LmdbEngine", () => {
  let directory: string;
  let opened: LmdbEngine[];

  beforeEach(() => {
    directory = mkdtempSync(join(tmpdir(), "kv-lmdb-"));
    opened = [];
  });

  afterEach(async () => {
    for (const engine of opened) await engine.close();
    rmSync(directory, { recursive: true });
  });

  function openAt(name: string): LmdbEngine {
    const engine = LmdbEngine.open(join(directory, name));
    opened.push(engine);
    return engine;
  }

  async function close(engine: LmdbEngine): Promise<void> {
    opened = opened.filter((each) => each !== engine);
    await engine.close();
  }

  it("behaves like the memory engine, before and after reopening", async () => {
    const commands = fc.array(arbitraryCommand, { maxLength: 40, size: "medium" });
    let runs = 0;
    await fc.assert(
      fc.property(commands, commands, async (before, after) => {
        const path = `${runs++}`;
        const memory = new KvStateMachine();
        let engine = openAt(path);
        let disk = new KvStateMachine({}, { engine });
        for (const command of before) expect(run(disk, command)).toEqual(run(memory, command));
        expect(answersOf(disk)).toEqual(answersOf(memory));
        await close(engine);
        engine = openAt(path);
        disk = new KvStateMachine({}, { engine });
        expect(answersOf(disk)).toEqual(answersOf(memory));
        for (const command of after) expect(run(disk, command)).toEqual(run(memory, command));
        expect(answersOf(disk)).toEqual(answersOf(memory));
        await close(engine);
      }),
      { numRuns: 60 },
    );
  });

  it("under a log, reads and snapshots see every write before, during and after its commit", async () => {
    const step = fc.oneof(
      { arbitrary: arbitraryCommand, weight: 8 },
      fc.constantFrom("start a commit" as const, "wait for the commit" as const),
    );
    let runs = 0;
    await fc.assert(
      fc.property(fc.array(step, { maxLength: 50, size: "max" }), async (steps) => {
        const path = `${runs++}`;
        const memory = new KvStateMachine();
        const engine = openAt(path);
        const disk = new KvStateMachine({}, { engine });
        const snapshots: [AsyncIterable<Uint8Array>, unknown][] = [];
        let commit: Promise<void> | undefined;
        for (const each of steps) {
          if (typeof each !== "string") {
            expect(disk.durable!.batch(() => run(disk, each))).toEqual(run(memory, each));
            continue;
          }
          if (each === "start a commit") commit = disk.durable!.flush();
          else await commit;
          expect(answersOf(disk)).toEqual(answersOf(memory));
          snapshots.push([disk.snapshot(), answersOf(memory)]);
        }
        expect(answersOf(disk)).toEqual(answersOf(memory));
        for (const [snapshot, answers] of snapshots) {
          const copy = new KvStateMachine();
          await copy.restore(snapshot);
          expect(answersOf(copy)).toEqual(answers);
        }
        await close(engine);
        const reopened = openAt(path);
        expect(answersOf(new KvStateMachine({}, { engine: reopened }))).toEqual(answersOf(memory));
        await close(reopened);
      }),
      { numRuns: 40 },
    );
  });

  it("under a log, reports a backlog once one commit runs and the next one is full", async () => {
    const disk = new KvStateMachine({}, { engine: openAt("one") });
    const durable = disk.durable!;
    let puts = 0;
    for (; !durable.backlog!() && puts < 100; puts++) {
      durable.batch(() => run(disk, put(`${puts}`, "x".repeat(2 ** 20))));
    }
    // Each value is written to two tables, and a commit takes 32 MiB.
    expect(puts).toBe(32);
    await durable.backlog!();
    expect(durable.backlog!()).toBeUndefined();
  });

  it("never commits part of a batch that threw", async () => {
    const engine = openAt("one");
    const disk = new KvStateMachine({}, { engine });
    disk.durable!.batch(() => run(disk, put("a")));
    await disk.durable!.flush();
    const hash = disk.hash();
    const interrupted = (): never => {
      run(disk, put("b"));
      throw new Error("a bug");
    };
    expect(() => disk.durable!.batch(interrupted)).toThrow("a bug");
    await expect(disk.durable!.flush()).rejects.toThrow(/must be reopened.*a bug/);
    await close(engine);
    expect(new KvStateMachine({}, { engine: openAt("one") }).hash()).toBe(hash);
  });

  it.skipIf(process.platform === "win32")(
    "a failed commit fails the flush and all later batches",
    () => {
      const program = `
      ${IMPORTS}
      process.on("SIGXFSZ", () => {});
      const engine = LmdbEngine.open(process.argv[1]);
      const machine = new KvStateMachine({}, { engine });
      const command = encodeCommand({ kind: "put", key: "k", value: "x".repeat(2 ** 20) });
      const write = () => machine.durable.batch(() => machine.apply([{ index: 1, command }]));
      for (let count = 0; count < 5; count++) write();
      await machine.durable.flush().catch((error) => console.log(error.message));
      try { write(); } catch (error) { console.log(error.message); }
      await engine.close();
    `;
      const limited = ["-c", 'ulimit -f 2048 && exec "$@"', "sh", process.execPath];
      const args = [...limited, ...NODE_FLAGS, "-e", program, join(directory, "one")];
      const output = execFileSync("sh", args, { stdio: "pipe", encoding: "utf8" });
      expect(output.match(/must be reopened, because a commit failed/g)).toHaveLength(2);
      expect(new KvStateMachine({}, { engine: openAt("one") }).revision).toBe(1);
    },
  );

  it("a snapshot of either engine restores into either, also over existing state", async () => {
    const commands = fc.array(arbitraryCommand, { maxLength: 30, size: "medium" });
    const disk = new KvStateMachine({}, { engine: openAt("one") });
    await fc.assert(
      fc.property(commands, commands, async (some, others) => {
        const memory = new KvStateMachine();
        for (const command of some) run(memory, command);
        await disk.restore(memory.snapshot());
        expect(answersOf(disk)).toEqual(answersOf(memory));
        for (const command of others) expect(run(disk, command)).toEqual(run(memory, command));
        const copy = new KvStateMachine();
        await copy.restore(disk.snapshot());
        expect(answersOf(copy)).toEqual(answersOf(memory));
      }),
      { numRuns: 40 },
    );
  });

  it("a snapshot is consistent while writes, compactions and deletes continue", async () => {
    const disk = new KvStateMachine({}, { engine: openAt("one") });
    const writes = Array.from({ length: 3_000 }, (_, at) => put(`${at % 500}`, "x".repeat(200)));
    disk.apply(writes.map((write, at) => ({ index: at + 1, command: encodeCommand(write) })));
    const memory = new KvStateMachine();
    await memory.restore(disk.snapshot());
    const snapshot = disk.snapshot();
    async function* whileWriting(): AsyncGenerator<Uint8Array> {
      for await (const chunk of snapshot) {
        yield chunk;
        run(disk, { kind: "compact", revision: disk.revision });
        run(disk, { kind: "delete", key: "1", rangeEnd: "2" });
        run(disk, put("7", "later"));
      }
    }
    const copy = new KvStateMachine();
    await copy.restore(whileWriting());
    expect(copy.hash()).toBe(memory.hash());
    expect(query(copy, all)).toEqual(query(memory, all));
    expect(disk.hash()).not.toBe(memory.hash());
  });

  it("stores its state in a directory of any name, new or existing", async () => {
    mkdirSync(join(directory, "10.0.0.2"));
    for (const name of ["10.0.0.1", "10.0.0.2", "new.d/store.mdb", "plain"]) {
      const engine = openAt(name);
      run(new KvStateMachine({}, { engine }), put("a", name));
      await close(engine);
      expect(readdirSync(join(directory, name)).toSorted()).toEqual(["data.mdb", "lock.mdb"]);
      const again = new KvStateMachine({}, { engine: openAt(name) });
      expect(query(again, all)).toMatchObject({ kvs: [{ value: name }] });
    }
  });

  it("opens the single file that earlier versions created for a name with a dot", async () => {
    const engine = openAt("directory");
    run(new KvStateMachine({}, { engine }), put("a", "kept"));
    await close(engine);
    renameSync(join(directory, "directory", "data.mdb"), join(directory, "10.0.0.1"));
    const again = new KvStateMachine({}, { engine: openAt("10.0.0.1") });
    expect(query(again, all)).toMatchObject({ kvs: [{ value: "kept" }] });
  });

  it("rejects a missing path instead of opening a temporary database", () => {
    expect(() => LmdbEngine.open(undefined as never)).toThrow(/path must be a non-empty string/);
  });

  it("pages and sweeps a long history like the memory engine, while writes continue", async () => {
    const random = seededRandom("pages");
    const memory = new KvStateMachine();
    const disk = new KvStateMachine({}, { engine: openAt("pages") });
    const write = (command): void => {
      run(memory, command);
      disk.durable!.batch(() => run(disk, command));
    };
    const change = (): void => {
      const key = `${integerBetween(random, 0, random.next() < 0.2 ? 20 : 2_500)}`;
      write(random.next() < 0.4 ? { kind: "delete", key } : put(key));
    };
    const states = new Map();
    for (const changes of [6_000, 2_000, 100]) {
      for (let at = 0; at < changes; at++) change();
      states.set(memory.revision, JSON.stringify(memory.reads.range("\0", "9")));
    }
    await disk.durable!.flush();
    for (const [revision, expected] of states) {
      for (const { reads } of [memory, disk]) {
        for (const limit of [50, Infinity]) {
          const found = reads.rangeAt(revision, "\0", "9", limit);
          for (let length = 0; length < found.length; change()) {
            ({ length } = found);
            found.push(...reads.rangeAt(revision, `${found.at(-1)!.key}\0`, "9", limit));
          }
          expect(JSON.stringify(found)).toBe(expected);
        }
      }
    }
    write({ kind: "compact", revision: memory.revision });
    for (let step = 0; step < 3; step++, change()) expect(disk.hash()).toBe(memory.hash());
  });

  it("watches read their history from the disk", () => {
    const disk = new KvStateMachine({}, { engine: openAt("one") });
    for (let write = 0; write < 10; write++) run(disk, put(`a/${write}`));
    const stream = new WatchHub(disk).openStream();
    stream.watch({ ...withPrefix("a/"), startRevision: 2 });
    const message = stream.next();
    expect(message !== "working" && message?.kind === "events" && message.batch.events.length).toBe(
      10,
    );
  });

  it("accepts binary keys up to its limit, and orders them bytewise at every revision", async () => {
    const disk = new KvStateMachine({}, { engine: openAt("one") });
    const memory = new KvStateMachine();
    const edge = fc.array(fc.constantFrom(0, 1, 0xfe, 0xff), { minLength: 1, maxLength: 4 });
    await fc.assert(
      fc.property(fc.array(edge, { maxLength: 12, size: "medium" }), (keys) => {
        for (const each of [disk, memory]) {
          for (const bytes of keys) run(each, put(Uint8Array.from(bytes)));
          run(each, { kind: "delete", key: Uint8Array.of(0), rangeEnd: Uint8Array.of(1) });
        }
        const revision = Math.max(1, disk.revision - 3);
        for (const range of [all, { ...all, revision }]) {
          expect(query(disk, range)).toEqual(query(memory, range));
        }
      }),
      { numRuns: 50 },
    );
    const longest = new Uint8Array(980);
    for (const each of ["1", "2"]) expect(run(disk, put(longest, each)).kind).toBe("put");
    expect(query(disk, { kind: "range", key: longest })).toMatchObject({ kvs: [{ version: 2 }] });
    expect(run(disk, put(new Uint8Array(981)))).toEqual({
      kind: "refused",
      code: "key-too-large",
    });
  });

  it("contains only complete batches after a kill", async () => {
    // Each batch puts a counter in three separate commands, and is reported once it is applied.
    const program = `
      ${IMPORTS}
      const machine = new KvStateMachine({}, { engine: LmdbEngine.open(process.argv[1]) });
      const until = Number(process.argv[2]);
      for (let batch = 1; ; batch++) {
        const entries = ["a", "b", "c"].map((key, at) => ({
          index: 3 * batch + at,
          command: encodeCommand({ kind: "put", key, value: String(batch) }),
        }));
        const apply = machine.apply.bind(machine);
        if (batch === until) {
          const all = entries.values();
          entries.map = function (each) {
            return [each(all.next().value), process.kill(process.pid, "SIGKILL")];
          };
        }
        apply(entries);
      }
    `;
    for (const until of [1, 2, 20]) {
      const path = join(directory, `${until}`);
      const kill = (): Buffer =>
        execFileSync(process.execPath, [...NODE_FLAGS, "-e", program, path, `${until}`], {
          stdio: "pipe",
        });
      expect(kill).toThrow(expect.objectContaining({ signal: "SIGKILL" }));
      const engine = openAt(`${until}`);
      const machine = new KvStateMachine({}, { engine });
      expect(machine.revision).toBe(1 + 3 * (until - 1));
      const last = { value: `${until - 1}`, version: until - 1 };
      expect(query(machine, all)).toMatchObject({ kvs: until === 1 ? [] : [last, last, last] });
      const replayed = new KvStateMachine();
      for (let batch = 1; batch < until; batch++) {
        for (const key of ["a", "b", "c"]) run(replayed, put(key, `${batch}`));
      }
      expect(machine.hash()).toBe(replayed.hash());
      await close(engine);
    }
  });
});
