import { FileSystemError, seededRandom } from "@quorate/runtime";
import { MemoryFileSystem, VirtualClock } from "@quorate/runtime/testing";
import { describe, expect, it } from "vitest";
import { csvRecord, filesSink, type FilesSinkOptions } from "../../../src/files.ts";
import {
  createPipeline,
  fileCheckpoints,
  fromArray,
  runPipeline,
  type PipelineRun,
  type Savepoint,
  savepointDirectory,
  type Sink,
} from "../../../src/index.ts";

const context = { id: "out", subtask: 0, subtasks: 1 };
const options: FilesSinkOptions<string> = { directory: "/out", encode: (value) => value };
const RECORDS = Array.from({ length: 12 }, (_, at) => `record ${at}`);

/** Returns the contents of the committed files, by name. */
async function visibleFiles(disk: MemoryFileSystem): Promise<Map<string, string>> {
  const files = new Map<string, string>();
  for (const name of await disk.list("/out")) {
    if (name.startsWith(".")) continue;
    const file = await disk.open(`/out/${name}`);
    const into = Buffer.alloc(await file.size());
    await file.read(into, 0);
    files.set(name, into.toString());
  }
  return files;
}

async function visibleLines(disk: MemoryFileSystem): Promise<readonly string[]> {
  const files = await visibleFiles(disk);
  return [...files.values()].flatMap((text) => text.split("\n").filter((line) => line !== ""));
}

const outcomeOf = ({ done }: PipelineRun) => done.catch(({ cause }) => cause.code);

interface Checkpoint {
  readonly checkpointId: number;
  readonly position: number;
  readonly transactions: readonly unknown[];
}

/** Writes the records after a checkpoint, with two per write and two writes per checkpoint. */
async function run(
  sink: Sink<string>,
  stored: Checkpoint,
  store: (next: Checkpoint) => void,
): Promise<void> {
  await sink.recover(context, stored.transactions);
  const writer = await sink.open(context);
  for (let { position, checkpointId } = stored; position < RECORDS.length; position += 4) {
    await writer.write(RECORDS.slice(position, position + 2));
    await writer.write(RECORDS.slice(position + 2, position + 4));
    checkpointId++;
    const transaction = await writer.prepare(checkpointId);
    // A checkpoint stores only plain data.
    const transactions = [JSON.parse(JSON.stringify(transaction))];
    store({ checkpointId, position: position + 4, transactions });
    await writer.commit(transaction);
  }
  // An empty checkpoint no longer lists the previous transaction, so that must be durable.
  expect(await writer.prepare(Infinity)).toBeUndefined();
  store({ checkpointId: Infinity, position: RECORDS.length, transactions: [] });
  await writer.close?.();
}

describe("filesSink", () => {
  it("files appear complete when their checkpoint is committed, and are hidden before", async () => {
    const disk = new MemoryFileSystem();
    const sink = filesSink(options, { fileSystem: disk });
    await sink.recover(context, []);
    const writer = await sink.open(context);
    await writer.write(["a", "b"]);
    const first = await writer.prepare(1);
    await writer.write(["c"]);
    expect(await visibleFiles(disk)).toEqual(new Map());
    await writer.commit(first);
    expect([...(await visibleFiles(disk)).values()]).toEqual(["a\nb\n"]);
    await writer.commit(first);
    expect([...(await visibleFiles(disk)).values()]).toEqual(["a\nb\n"]);
    expect(await (await sink.open(context)).prepare(2)).toBeUndefined();
  });

  it("starts a new file once the current one is rollAfterMs old", async () => {
    const disk = new MemoryFileSystem();
    const clock = new VirtualClock();
    const sink = filesSink({ ...options, rollAfterMs: 1_000 }, { fileSystem: disk, clock });
    await sink.recover(context, []);
    const writer = await sink.open(context);
    for (const record of ["a", "b", "c", "d"]) {
      await writer.write([record]);
      await clock.advance(500);
    }
    await writer.commit(await writer.prepare(1));
    expect([...(await visibleFiles(disk)).values()]).toEqual(["a\nb\n", "c\nd\n"]);
  });

  it("commits each record exactly once after a power loss at any operation", async () => {
    for (const isTorn of [false, true]) {
      let failed = true;
      for (let operation = 1; failed; operation++) {
        const disk = new MemoryFileSystem();
        failed = false;
        let count = 0;
        disk.onOperation = ({ path }) => {
          if (++count !== operation) return;
          failed = true;
          throw new FileSystemError("io-error", path, "the power failed");
        };
        let stored: Checkpoint = { checkpointId: 0, position: 0, transactions: [] };
        const random = seededRandom(`${operation}`);
        // Each restart creates a new sink with a new run ID.
        const sink = (): Sink<string> =>
          filesSink({ ...options, rollBytes: 20 }, { fileSystem: disk, random });
        const store = (next: Checkpoint): void => void (stored = next);
        await run(sink(), stored, store).catch((error: unknown) => {
          if (!failed) throw error;
        });
        disk.onOperation = () => {};
        if (failed) {
          disk.crash(isTorn ? random : undefined);
          await run(sink(), stored, store);
        }
        disk.crash();
        expect((await visibleLines(disk)).toSorted()).toEqual(RECORDS.toSorted());
        const names = await disk.list("/out");
        expect(names.filter((name) => name.startsWith("."))).toEqual([]);
      }
    }
  });

  it("rolls by size and by bucket, and closes the least recently written file at maxOpenFiles", async () => {
    const disk = new MemoryFileSystem();
    const bucketOf = (value: string): string => value[0] as string;
    const limits = { bucketOf, rollBytes: 8, maxOpenFiles: 2, suffix: ".txt" };
    const sink = filesSink({ ...options, ...limits }, { fileSystem: disk });
    await sink.recover(context, []);
    const writer = await sink.open(context);
    for (const record of ["a1", "b1", "a2", "c1", "b2", "a3", "a4"]) await writer.write([record]);
    await writer.commit(await writer.prepare(1));
    const files = await visibleFiles(disk);
    const byBucket = [...files].map(([name, text]) => [name[0], name.endsWith(".txt"), text]);
    expect(byBucket.toSorted((a, b) => (String(a) < String(b) ? -1 : 1))).toEqual([
      ["a", true, "a1\na2\n"],
      ["a", true, "a3\na4\n"],
      ["b", true, "b1\n"],
      ["b", true, "b2\n"],
      ["c", true, "c1\n"],
    ]);
  });

  it("two sinks can share a directory", async () => {
    const disk = new MemoryFileSystem();
    const sink = filesSink(options, { fileSystem: disk });
    await sink.recover(context, []);
    const one = await sink.open(context);
    await one.write(["of one"]);
    const prepared = await one.prepare(1);
    const other = { ...context, id: "another" };
    await sink.recover(other, []);
    const writer = await sink.open(other);
    await writer.write(["of the other"]);
    await writer.commit(await writer.prepare(1));
    await sink.recover(context, [prepared]);
    expect((await visibleLines(disk)).toSorted()).toEqual(["of one", "of the other"]);
  });

  it("a missing prepared file fails recovery with transaction-lost and its name", async () => {
    const disk = new MemoryFileSystem();
    const sink = filesSink(options, { fileSystem: disk });
    await sink.recover(context, []);
    const writer = await sink.open(context);
    await writer.write(["a"]);
    const prepared = await writer.prepare(1);
    const [hidden] = await disk.list("/out");
    await disk.remove(`/out/${hidden}`);
    await expect(sink.recover(context, [prepared])).rejects.toMatchObject({
      code: "transaction-lost",
      message: expect.stringContaining(hidden as string),
    });
  });

  it("starts every file with the byte-order mark and the header", async () => {
    const disk = new MemoryFileSystem();
    const encode = (row: readonly string[]): string => csvRecord(row, ",");
    const csv = { directory: "/out", encode, header: "city,n", byteOrderMark: true, rollBytes: 1 };
    const sink = filesSink(csv, { fileSystem: disk });
    await sink.recover(context, []);
    const writer = await sink.open(context);
    await writer.write([["北京", "1"]]);
    await writer.write([["a,b", "2"]]);
    await writer.commit(await writer.prepare(1));
    expect([...(await visibleFiles(disk)).values()]).toEqual([
      "\ufeffcity,n\n北京,1\n",
      '\ufeffcity,n\n"a,b",2\n',
    ]);
  });

  it("refuses to start when the checkpoints are lost, but not when a run resumes or stores none", async () => {
    const fileSystem = new MemoryFileSystem();
    const runWith = async (directory?: string) => {
      const pipeline = createPipeline();
      pipeline.from(fromArray(RECORDS)).to(filesSink(options, { fileSystem }), "out");
      const checkpoints = directory && fileCheckpoints({ directory, fileSystem });
      return outcomeOf(runPipeline(pipeline, checkpoints ? { checkpoints } : {}));
    };
    expect(await runWith("/volume")).toBe("finished");
    expect(await runWith("/volume")).toBe("finished");
    expect(await runWith()).toBe("finished");
    expect(await runWith("/empty-volume")).toBe("incompatible-state");
  });

  it.each(["", "1.csv"])(
    "refuses when it resumes from a checkpoint before its files (suffix %j)",
    async (suffix) => {
      const bucketOf = (record) => `bucket-${record.at(-1) % 2}`;
      const sink = filesSink(
        { ...options, suffix, bucketOf },
        { fileSystem: new MemoryFileSystem() },
      );
      const stored = [];
      await run(sink, { checkpointId: 0, position: 0, transactions: [] }, (next) =>
        stored.push(next),
      );
      const [first, , last, empty] = stored;
      for (const { transactions } of [last, empty]) await sink.recover(context, transactions);
      await expect(sink.recover(context, first.transactions)).rejects.toMatchObject({
        code: "incompatible-state",
      });
    },
  );

  describe("with checkpoints on disk", () => {
    /** Each run reads the first `count` records, a second after the previous run. */
    function setUp() {
      const fileSystem = new MemoryFileSystem();
      const clock = new VirtualClock();
      const saved = (count: number) => savepointDirectory(`/saved/${count}`, { fileSystem });
      const runWith = async (directory: string, count: number, id = "out", from?: Savepoint) => {
        await clock.advance(1_000);
        const pipeline = createPipeline();
        const records = fromArray(RECORDS.slice(0, count));
        // The monotonic clock starts again in each process.
        const own = Object.assign(new VirtualClock(), { wallTime: () => clock.wallTime() });
        pipeline.from(records).to(filesSink(options, { fileSystem, clock: own }), id);
        const checkpoints = fileCheckpoints({ directory, fileSystem });
        const running = runPipeline(pipeline, { checkpoints, ...(from && { from }) });
        const outcome = await outcomeOf(running);
        if (outcome === "finished") await running.stop(saved(count));
        return outcome;
      };
      const copy = async (from: string, to: string) => {
        await fileSystem.makeDirectory(to);
        for (const name of await fileSystem.list(from)) {
          const source = await fileSystem.open(`${from}/${name}`);
          const bytes = new Uint8Array(await source.size());
          await source.read(bytes, 0);
          await (await fileSystem.open(`${to}/${name}`, { create: "new" })).write(bytes, 0);
        }
      };
      return { runWith, copy, saved };
    }

    it.each([
      ["that was the last of its run", [1], [2]],
      ["that lists no file", [1, 1], [2]],
      ["after which a run wrote nothing", [1], [1, 2, 2]],
    ])("refuses when a checkpoint %s is restored", async (_, before, after) => {
      const { runWith, copy } = setUp();
      for (const count of before) expect(await runWith("/volume", count)).toBe("finished");
      await copy("/volume", "/backup");
      for (const count of after) expect(await runWith("/volume", count)).toBe("finished");
      expect(await runWith("/backup", 2)).toBe("incompatible-state");
    });

    it("accepts the files of another sink", async () => {
      const { runWith } = setUp();
      for (const count of [1, 2, 3]) await runWith("/other", count, "other");
      for (const count of [1, 2]) expect(await runWith("/new", count)).toBe("finished");
    });

    it("starts and resumes from the latest savepoint, and refuses an earlier one", async () => {
      const { runWith, saved } = setUp();
      for (const count of [1, 2, 3]) await runWith("/old", count);
      expect(await runWith("/earlier", 3, "out", saved(1))).toBe("incompatible-state");
      for (const count of [3, 4])
        expect(await runWith("/new", count, "out", saved(3))).toBe("finished");
    });
  });

  it("rejects a bucket that is not a file name", async () => {
    const disk = new MemoryFileSystem();
    const sink = filesSink({ ...options, bucketOf: () => "../up" }, { fileSystem: disk });
    await sink.recover(context, []);
    const writer = await sink.open(context);
    await expect(writer.write(["a"])).rejects.toMatchObject({ code: "invalid-option" });
  });
});
