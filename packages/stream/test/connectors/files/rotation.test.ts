import * as fs from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { gzipSync } from "node:zlib";
import { integerBetween, pick, seededRandom } from "@quorate/runtime";
import { describe, expect, it, onTestFinished } from "vitest";
import { csvRows, filesSource, type FilesSourceOptions, textLines } from "../../../src/files.ts";
import { createPipeline, memoryCheckpoints, MemorySink, runPipeline } from "../../../src/index.ts";
import { runSubtasks } from "../../run/in-one-thread.ts";
import { append, diskWith, Follower, lines, recordsOf } from "./reading.ts";

const matches = (name: string): boolean => name.endsWith(".log");

/** A real directory of logs, and a source that reads it from its last checkpoint. */
function logs() {
  const directory = fs.mkdtempSync(join(tmpdir(), "quorate-rotation-"));
  onTestFinished(() => fs.rmSync(directory, { recursive: true }));
  const path = (name: string): string => join(directory, name);
  const has = (name: string): boolean => fs.existsSync(path(name));
  const checkpoints = memoryCheckpoints();
  const sink = new MemorySink<string>();
  const add = (name: string, ...rows: string[]): void =>
    fs.appendFileSync(path(name), rows.map((row) => `${row}\n`).join(""));
  /** Returns once the file system's clock has advanced, so that the next file is newer. */
  const tick = (): void => {
    const stamp = (): number => {
      fs.writeFileSync(path(".clock"), "x");
      return Math.floor(fs.statSync(path(".clock")).mtimeMs);
    };
    for (const startMs = stamp(); stamp() === startMs;);
  };
  const move = (from: string, to: string): void => {
    fs.mkdirSync(dirname(path(to)), { recursive: true });
    fs.renameSync(path(from), path(to));
  };
  return {
    path,
    has,
    add,
    move,
    tick,
    rotate: (log: string, prefix = ""): void => {
      const name = (number: number, suffix = ""): string => `${prefix}${log}.${number}${suffix}`;
      for (let number = 30; number > 0; number--) {
        for (const suffix of ["", ".gz"])
          if (has(name(number, suffix))) move(name(number, suffix), name(number + 1, suffix));
      }
      move(log, name(1));
      tick();
    },
    /** Like gzip, it retains the modification time. */
    compress: (name: string): void => {
      const seconds = fs.statSync(path(name)).mtimeMs / 1_000;
      fs.writeFileSync(path(`${name}.gz`), gzipSync(fs.readFileSync(path(name))));
      fs.utimesSync(path(`${name}.gz`), seconds, seconds);
      fs.rmSync(path(name));
    },
    /** Returns the new records, sorted. */
    run: async (options: Partial<FilesSourceOptions<unknown>> = {}, subtasks = 1) => {
      const before = sink.committed.length;
      const pipeline = createPipeline();
      const source = filesSource<unknown>({ directory, matches, format: textLines(), ...options });
      pipeline
        .from(source)
        .named("in")
        .map((row) => (typeof row === "string" ? row : JSON.stringify(row)))
        .to(sink, "out");
      await runSubtasks(pipeline, subtasks, { checkpoints }).done;
      return sink.committed.slice(before).toSorted();
    },
  };
}

it.each([0, 1, 2, 3, 4, 5, 32, 43, 58])(
  "each line is read once, however logs appear, grow and are rotated (seed %i)",
  async (seed) => {
    const random = seededRandom(seed);
    const { add, compress, has, rotate, run, tick } = logs();
    const banner = seed % 3 === 0 ? [] : ["started"];
    for (const log of ["a.log", "b.log"]) add(`${log}.1`, ...banner, `archive of ${log}`);
    tick();
    expect(await run()).toEqual([]);
    let unread: string[] = [];
    let available = 0;
    const isData = (row: string): boolean => row !== "started";
    const write = (log: string, ...rows: string[]): void => {
      add(log, ...rows);
      unread.push(...rows);
      available += rows.length;
    };
    for (let step = 0; step < 50; step++) {
      const log = pick(random, ["a.log", "b.log", "c.log"]);
      const action = pick(random, ["write", "rotate", "rotate", "compress", "run"]);
      if (action === "run" || step === 49) {
        const read = await run({}, integerBetween(random, 1, 3));
        expect(read.filter(isData)).toEqual(unread.filter(isData).toSorted());
        // A file with nothing but the banner looks like a copy of its successor, so it can wait.
        expect(read.length).toBeLessThanOrEqual(available);
        available -= read.length;
        unread = [];
      } else if (action === "compress") {
        if (has(`${log}.1`)) compress(`${log}.1`);
      } else {
        if (action === "rotate" && has(log)) rotate(log);
        else if (has(log)) write(log, `line ${step}`);
        if (has(log) || pick(random, [true, false, false])) continue;
        write(log, ...banner);
      }
    }
  },
);

describe("a log that no checkpoint has recorded", () => {
  it.each([[["b2"]], [[]]])("is read from its rotated file, followed by %j", async (next) => {
    const { add, rotate, run } = logs();
    await run();
    add("b.log", "b1");
    rotate("b.log");
    if (next.length > 0) add("b.log", ...next);
    expect(await run()).toEqual(["b1", ...next]);
    expect(await run()).toEqual([]);
  });

  it("is read if it is created and rotated between two polls", async () => {
    const disk = await diskWith({ "b.log.1": "archive\n" });
    const follower = await Follower.start(disk, { ...lines, matches });
    await disk.rename("/in/b.log.1", "/in/b.log.2");
    await append(disk, "b.log.1", "b1\n");
    await append(disk, "b.log", "b2\n");
    await follower.poll(3);
    expect(follower.records).toEqual(["b1", "b2"]);
  });

  it("is read after a crash of the first run, long before its first periodic checkpoint", async () => {
    const { add, path, rotate } = logs();
    const checkpoints = memoryCheckpoints();
    const saved = Promise.withResolvers<void>();
    const save = checkpoints.save.bind(checkpoints);
    const sink = new MemorySink<string>();
    const start = (follow: boolean) => {
      const pipeline = createPipeline();
      const source = filesSource({ ...lines, directory: path(""), matches, follow });
      pipeline.from(source).named("in").to(sink, "out");
      return runPipeline(pipeline, { checkpoints, checkpointIntervalMs: 3_600_000 });
    };
    checkpoints.save = (checkpoint) => save(checkpoint).finally(saved.resolve);
    add("a.log.1", "archive");
    add("a.log", "a1");
    const first = start(true);
    await saved.promise;
    await first.cancel();
    add("a.log", "a2");
    rotate("a.log");
    await start(false).done;
    expect(sink.committed).toEqual(["a1", "a2"]);
  });

  it("is read once if it is first seen between the copying and the truncation", async () => {
    const { add, path, run } = logs();
    await run();
    add("b.log", "b1");
    add("b.log.1", "b1");
    expect(await run()).toEqual(["b1"]);
    fs.writeFileSync(path("b.log"), "b2\n");
    expect(await run()).toEqual(["b2"]);
  });

  it("is read without its old archives when matches starts to select it", async () => {
    const { add, path, run } = logs();
    add("b.log.1", "archive");
    fs.utimesSync(path("b.log.1"), 1, 1);
    add("b.log", "b1");
    await run({ matches: (name) => name === "a.log" });
    expect(await run()).toEqual(["b1"]);
  });

  it("is read if it was compressed under its own name, as an earlier day's was", async () => {
    const { add, compress, run } = logs();
    add("b-20260501.log", "b0");
    await run();
    add("b-20260502.log", "b1");
    for (const day of [1, 2]) compress(`b-2026050${day}.log`);
    expect(await run()).toEqual(["b1"]);
  });

  it("has its archives skipped after an upgrade, while a known log loses no rotation", async () => {
    const disk = await diskWith({ "a.log.2": "a\n", "a.log.1": "missed\n", "b.log.1": "old\n" });
    const position = { at: 2, head: "610a", isEnd: true, archives: [], hasDatedArchives: true };
    const positions = new Map([["a.log", position]]);
    expect(await recordsOf(disk, { ...lines, matches }, positions)).toEqual(["missed"]);
  });
});

describe("a file with a number or date that is no rotated log", () => {
  it.each(["app-2027-01-06.log", "orders-20270107", "orders.csv.48213"])(
    "is not read if matches rejects it: %s",
    async (name) => {
      const { add, run } = logs();
      const options = { matches: (each: string) => each !== name && !each.startsWith(".") };
      await run(options);
      add(name, "excluded");
      expect(await run(options)).toEqual([]);
    },
  );

  it("is not read if an upload left it behind, and the uploaded file is deleted", async () => {
    const { add, path, run } = logs();
    const options = { matches: (name: string) => name.endsWith(".csv") };
    await run(options);
    add("orders.csv.48213", "1");
    add("orders.csv", "1", "2");
    expect(await run(options)).toEqual(["1", "2"]);
    fs.rmSync(path("orders.csv"));
    expect(await run(options)).toEqual([]);
  });

  it("is not read if it is the backup of a file that a longer version has replaced", async () => {
    const { add, move, run, tick } = logs();
    add("a.log", "a", "b");
    await run();
    add("a.log.20270108", "a", "b");
    tick();
    add(".next", "a", "b", "c");
    move(".next", "a.log");
    expect(await run()).toEqual(["c"]);
  });
});

it("a mirror that preserves old modification times loses no rotation", async () => {
  const { add, move, path, run } = logs();
  add("a.log", "mon");
  await run();
  move("a.log", "a.log.2");
  add("a.log.1", "tue");
  fs.utimesSync(path("a.log.1"), 1, 1);
  add("a.log", "wed");
  expect(await run()).toEqual(["tue", "wed"]);
});

it("a log is followed into a subdirectory without the option matches", async () => {
  const { add, rotate, run } = logs();
  add("a.log", "a1");
  await run({ matches: undefined });
  add("a.log", "a2");
  rotate("a.log", "old/");
  add("a.log", "a3");
  expect(await run({ matches: undefined })).toEqual(["a2", "a3"]);
});

describe("logs that start alike", () => {
  it("lose no row if only the CSV header was read before the rotation", async () => {
    const { add, rotate, run } = logs();
    const format = csvRows();
    add("a.log", "id,n");
    await run({ format });
    add("a.log", "1,1");
    rotate("a.log");
    add("a.log", "id,n", "2,1");
    expect(await run({ format })).toEqual(['{"id":"1","n":"1"}', '{"id":"2","n":"1"}']);
  });

  it("keep their own positions when both are rotated", async () => {
    const { add, rotate, run, tick } = logs();
    add("a.log", "started");
    tick();
    add("b.log", "started");
    await run();
    for (const log of ["a.log", "b.log"]) {
      add(log, `end of ${log}`);
      rotate(log);
    }
    add("a.log", "new");
    expect(await run()).toEqual(["end of a.log", "end of b.log", "new"]);
  });

  it("do not continue in an archive", async () => {
    const { add, move, run } = logs();
    add("a.log-20260101", "started", "archive");
    add("a.log", "started");
    await run();
    add("a.log", "a1");
    move("a.log", "a.log-20260102");
    expect(await run()).toEqual(["a1"]);
  });
});

it.each([
  [1, false],
  [3, false],
  [3, true],
])(
  "a log is followed into a subdirectory (%i subtasks, recursive: %s)",
  async (count, recursive) => {
    const { add, compress, rotate, run } = logs();
    add("a.log", "new 0");
    await run({ recursive }, count);
    for (const day of [1, 2, 3]) {
      add("a.log", `end ${day}`);
      rotate("a.log", "old/");
      add("a.log", `new ${day}`);
      expect(await run({ recursive }, count)).toEqual([`end ${day}`, `new ${day}`]);
      add("old/a.log.1", `late ${day}`);
      expect(await run({ recursive }, count)).toEqual([`late ${day}`]);
      if (day === 1) compress("old/a.log.1");
      expect(await run({ recursive }, count)).toEqual([]);
    }
  },
);
