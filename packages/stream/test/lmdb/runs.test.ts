import { readdirSync, readFileSync, writeFileSync } from "node:fs";
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import {
  createPipeline,
  fileCheckpoints,
  fromArray,
  memoryCheckpoints,
  MemorySink,
  noRestart,
  type Pipeline,
  type RunOptions,
  runPipeline,
  savepointDirectory,
} from "../../src/index.ts";
import { lmdbState } from "../../src/lmdb.ts";
import { bounded } from "../backends.ts";

const MAX_ROWS = 4;

describe("a run with state on disk", () => {
  let directory = "";
  beforeEach(async () => {
    directory = await mkdtemp(join(tmpdir(), "quorate-runs-"));
  });
  afterEach(() => rm(directory, { recursive: true }));

  const counting = (records: number, sink: MemorySink<string>): Pipeline => {
    const pipeline = createPipeline();
    pipeline
      .from(fromArray(Array.from({ length: records }, (_, at) => at)))
      .named("numbers")
      .keyBy((value) => value % 50)
      .aggregate(
        { create: () => 0, add: (count) => count + 1, result: (count) => count },
        (count, key) => `${key} ${count}`,
      )
      .named("count")
      .to(sink, "sink");
    return pipeline;
  };
  const expected = (records: number): readonly string[] =>
    Array.from({ length: records }, (_, at) => `${at % 50} ${Math.floor(at / 50) + 1}`);
  const options = (): RunOptions => ({
    checkpoints: fileCheckpoints({ directory: join(directory, "checkpoints"), maxLayers: 2 }),
    state: bounded(
      lmdbState({ directory: join(directory, "state"), maxRowsInMemory: MAX_ROWS }),
      MAX_ROWS,
    ),
    restart: noRestart,
  });
  const deleteState = (): Promise<void> => rm(join(directory, "state"), { recursive: true });
  const damageNewestLayer = (): void => {
    const dir = join(directory, "checkpoints");
    const layer = readdirSync(dir).findLast((name) => name.startsWith("layer-")) as string;
    const bytes = readFileSync(join(dir, layer));
    // Corrupt a row, leaving the metadata intact.
    const at = bytes.lastIndexOf("slots");
    bytes[at] = "S".charCodeAt(0);
    writeFileSync(join(dir, layer), bytes);
  };

  it.each([
    ["with its file", async () => {}],
    ["after its files were deleted", () => deleteState()],
  ])("resumes from plain and merged checkpoints %s", async (_, between) => {
    const sink = new MemorySink<string>();
    for (const records of [100, 150, 270, 400]) {
      expect(await runPipeline(counting(records, sink), options()).done).toBe("finished");
      await between();
    }
    expect(sink.committed).toEqual(expected(400));
  });

  it("exchanges savepoints with a run in memory, in both directions", async () => {
    const one = new MemorySink<string>();
    const other = new MemorySink<string>();
    const last = new MemorySink<string>();
    const kept = memoryCheckpoints();
    await runPipeline(counting(120, one), { checkpoints: kept }).done;
    const saved = savepointDirectory(join(directory, "saved"));
    await saved.write((await kept.latest())?.layers ?? []);
    const onDisk = options();
    await runPipeline(counting(300, other), { ...onDisk, from: saved }).done;
    const back = savepointDirectory(join(directory, "back"));
    await back.write((await onDisk.checkpoints?.open?.(false))?.layers ?? []);
    await runPipeline(counting(350, last), { from: back }).done;
    expect([...one.committed, ...other.committed, ...last.committed]).toEqual(expected(350));
  });

  it("reads a checkpoint's rows, and detects corruption, only when it rebuilds its file", async () => {
    const sink = new MemorySink<string>();
    await runPipeline(counting(100, sink), options()).done;
    damageNewestLayer();
    // The state file is current, so the corrupt rows are not read.
    const warm = runPipeline(counting(150, sink), {
      ...options(),
      checkpoints: fileCheckpoints({ directory: join(directory, "checkpoints"), maxLayers: 100 }),
    });
    expect(await warm.done).toBe("finished");
    expect(sink.committed).toEqual(expected(150));
    await deleteState();
    const restarts: unknown[] = [];
    const cold = runPipeline(counting(200, sink), {
      ...options(),
      onRestart: (error) => restarts.push(error),
    });
    // The sinks have committed this checkpoint, so the restart cannot use an older one.
    await expect(cold.done).rejects.toMatchObject({ code: "damaged-checkpoint" });
    expect(restarts).toMatchObject([{ code: "state-failed" }]);
  });
});
