import { integerBetween, pick, seededRandom } from "@quorate/runtime";
import { VirtualClock } from "@quorate/runtime/testing";
import { mkdirSync, mkdtempSync, renameSync, rmSync, utimesSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { describe, expect, it, onTestFinished } from "vitest";
import { isListSplit } from "../../../src/connectors/files/forgotten-files.ts";
import { filesSource } from "../../../src/files.ts";
import { createPipeline, memoryCheckpoints, MemorySink, type Source } from "../../../src/index.ts";
import { runSubtasks } from "../../run/in-one-thread.ts";
import { append, diskWith, Follower, lines } from "./reading.ts";

/** Runs a source to its end repeatedly, each time from the last checkpoint. */
function restarting(source: Source<string>) {
  const sink = new MemorySink<string>();
  const checkpoints = memoryCheckpoints();
  return async (subtasks = 1) => {
    let restored: string[] = [];
    const pipeline = createPipeline();
    const open: Source<string>["open"] = (context) => {
      restored = [...context.positions.keys()].filter((name) => !isListSplit(name)).toSorted();
      return source.open(context);
    };
    pipeline.from({ open }).named("in").to(sink, "out");
    await runSubtasks(pipeline, subtasks, { checkpoints }).done;
    return { records: sink.committed.toSorted(), restored };
  };
}

it.each([0, 1, 2, 3, 4, 5])(
  "stopping changes no result when files are deleted, and names and contents recur (seed %i)",
  async (seed) => {
    const random = seededRandom(seed);
    const disk = await diskWith({ stays: "first\n" });
    const live = await Follower.start(disk, lines);
    const run = restarting(filesSource(lines, { fileSystem: disk }));
    const written = ["first"];
    for (let step = 0; step < 25; step++) {
      const name = pick(random, ["a", "b", "c", "d"]);
      const records = ["milk", "tea", "rice"].slice(0, integerBetween(random, 1, 3));
      const before = step === 0 ? [] : await disk.list("/in");
      if (before.includes(name)) await disk.remove(`/in/${name}`);
      else {
        await append(disk, name, `${records.join("\n")}\n`);
        written.push(...records);
      }
      await live.poll();
      expect(live.records).toEqual(written);
      expect(await run(integerBetween(random, 1, 3))).toEqual({
        records: written.toSorted(),
        restored: before.toSorted(),
      });
    }
  },
);

it("a followed directory that was emptied can receive the same file again", async () => {
  const disk = await diskWith({ a: "milk\n" });
  const live = await Follower.start(disk, lines);
  await disk.remove("/in/a");
  await live.poll();
  await append(disk, "a", "milk\n");
  await live.poll();
  expect(live.records).toEqual(["milk", "milk"]);
});

describe.each([
  ["an empty mount point", "in"],
  ["a missing subdirectory", "in/day"],
])("after %s", (_, vanished) => {
  /** With `clockOffsetMs` in the past, the file looks as if it was created after it vanished. */
  async function vanish(clockOffsetMs: number) {
    const root = mkdtempSync(join(tmpdir(), "quorate-churn-"));
    onTestFinished(() => rmSync(root, { recursive: true }));
    mkdirSync(join(root, "in/day"), { recursive: true });
    const file = join(root, vanished, "a");
    writeFileSync(file, "milk\n");
    const time = { ms: Date.now() + clockOffsetMs };
    const clock = Object.assign(new VirtualClock(), { wallTime: () => time.ms });
    const options = { ...lines, directory: join(root, "in"), recursive: true };
    const run = restarting(filesSource(options, { clock }));
    await run();
    renameSync(join(root, vanished), join(root, "away"));
    mkdirSync(join(root, "in"), { recursive: true });
    await run();
    await run(2);
    const bringBack = (): void => {
      rmSync(join(root, vanished), { recursive: true, force: true });
      renameSync(join(root, "away"), join(root, vanished));
    };
    return { run, bringBack, file, time };
  }

  it("a file that returns is read from its position", async () => {
    const { run, bringBack, file } = await vanish(3_600_000);
    bringBack();
    writeFileSync(file, "tea\n", { flag: "a" });
    expect((await run()).records).toEqual(["milk", "tea"]);
  });

  it("a log that was rotated meanwhile is read once, also after other files", async () => {
    const { run, bringBack, file } = await vanish(3_600_000);
    mkdirSync(dirname(file), { recursive: true });
    writeFileSync(`${file}-other`, "other\n");
    await run();
    bringBack();
    writeFileSync(file, "rice\n", { flag: "a" });
    renameSync(file, `${file}.1`);
    writeFileSync(file, "tea\n");
    expect((await run()).records).toEqual(["milk", "other", "rice", "tea"]);
  });

  it("a newer file that takes the place of an equal one is read", async () => {
    const { run, bringBack, file } = await vanish(3_600_000);
    bringBack();
    utimesSync(file, 1, 1);
    await run();
    rmSync(file);
    writeFileSync(join(dirname(file), "b"), "milk\n");
    expect((await run()).records).toEqual(["milk", "milk"]);
  });

  it("a newer file with the same name and content is read", async () => {
    const { run, bringBack, file } = await vanish(-3_600_000);
    bringBack();
    writeFileSync(`${file}.new`, "milk\n");
    renameSync(`${file}.new`, file);
    expect((await run()).records).toEqual(["milk", "milk"]);
  });

  it("the positions are dropped a week later", async () => {
    const { run, time } = await vanish(0);
    time.ms += 7 * 24 * 3_600_000;
    expect((await run()).restored).toHaveLength(1);
    expect((await run()).restored).toEqual([]);
  });
});
