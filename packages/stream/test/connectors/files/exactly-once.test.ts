import { gzipSync } from "node:zlib";
import { integerBetween, pick, seededRandom } from "@quorate/runtime";
import { expect, it, onTestFinished, vi } from "vitest";
import { FilesReader } from "../../../src/connectors/files/files-reader.ts";
import { textLines } from "../../../src/files.ts";
import type { Batch } from "../../../src/index.ts";
import { RotatingLog } from "./rotating-log.ts";
import { SimulatedDisk } from "./simulated-disk.ts";

/** A failure names its seed. Repeat it with `QUORATE_SEED=N QUORATE_RUNS=1`. */
const FIRST_SEED = Number(process.env["QUORATE_SEED"] ?? Date.now() % 2 ** 30);
const RUNS = Number(process.env["QUORATE_RUNS"] ?? 40);
/** Seeds with races that fewer than one in 500 has. */
const RARE_SEEDS = [400_874, 510_169, 510_392, 540_407, 550_095, 600_773];

const SELECTIONS = {
  all: {},
  recursive: { recursive: true },
  extension: { matches: (name: string) => name.endsWith(".log") },
  names: { matches: (name: string) => name === "app.log" || name === "db.log" },
};

/** A source on a simulated disk, with the positions and the output of its last checkpoint. */
class Runs {
  readonly disk = new SimulatedDisk();
  readonly committed: string[] = [];
  readonly #positions = new Map<string, unknown>();
  readonly #options: object;

  constructor(options: object) {
    this.#options = options;
  }

  /** Each subtask's checkpoint is taken after `batches` batches, in the middle of the last one. */
  async run({
    subtasks = 1,
    batches = Infinity,
    onPoll = undefined as (() => boolean) | undefined,
  }) {
    const positions = new Map(this.#positions);
    for (let subtask = 0; subtask < subtasks; subtask++) {
      const stop = new AbortController();
      this.disk.onWait = () => void (onPoll?.() === false && stop.abort());
      const settings = {
        directory: "/in",
        format: textLines(),
        follow: onPoll !== undefined,
        pollMs: 1_000,
        settledAfterMs: 3_000,
        maxOpenFiles: 2,
        readBytes: 2_048,
        maxRecordBytes: 4_096,
        ...this.#options,
      };
      const place = { id: "in", subtask, subtasks, positions, signal: stop.signal };
      const context = { ...place, hasDurableCheckpoints: true };
      let left = batches;
      let count = 0;
      for await (const batch of new FilesReader(settings, context, this.disk, this.disk.clock)) {
        this.#commit(batch, --left === 0);
        if (left === 0) break;
        if (++count > 1_000) throw new Error(`the run spins at ${JSON.stringify(batch)}`);
      }
    }
  }

  #commit({ split = "", records, ...batch }: Batch<string>, isCut: boolean): void {
    const count = isCut ? records.length >> 1 : records.length;
    this.committed.push(...records.slice(0, count));
    if (batch.isRemoved) this.#positions.delete(split);
    else {
      const position = count < records.length ? batch.positionBefore!(count) : batch.position;
      this.#positions.set(split, structuredClone(position));
    }
  }
}

async function simulate(seed: number): Promise<void> {
  const random = seededRandom(seed);
  const selection = pick(random, Object.keys(SELECTIONS) as (keyof typeof SELECTIONS)[]);
  const runs = new Runs(SELECTIONS[selection]);
  const { disk } = runs;
  const logs = ["app", "db"].map((stem) => new RotatingLog(disk, random, stem));
  if (pick(random, [true, false])) disk.link("current.log", "app.log");
  const banners = new Set(logs.map(({ habits }) => habits.banner.trim()).filter(Boolean));
  const step = (): void => pick(random, logs).step();
  const check = (): void => {
    const read = runs.committed.filter((line) => !banners.has(line));
    const written = logs.flatMap((log) => log.written);
    const short = (lines: string[]) => lines.map((line) => line.slice(0, 20)).toSorted();
    const title = JSON.stringify({ selection, logs: logs.map(({ habits }) => habits) });
    expect(short(read), title.replaceAll(/\.{9,}/g, "...")).toEqual(short(written));
    expect(read.join("").length).toBe(written.join("").length);
    for (const log of logs) log.wasRead();
  };
  await runs.run({});
  for (let round = 0; round < 12; round++) {
    for (let left = integerBetween(random, 0, 12); left > 0; left--) step();
    disk.pass(pick(random, [0, 30_000]));
    const subtasks = integerBetween(random, 1, 3);
    const kind = pick(random, ["end", "end", "crash", "follow"]);
    if (kind === "end") {
      await runs.run({ subtasks });
      if (!logs.some((log) => log.isHidden)) check();
    } else if (kind === "crash") {
      await runs.run({ subtasks, batches: integerBetween(random, 1, 6) });
    } else {
      let polls = integerBetween(random, 1, 8);
      const onPoll = (): boolean => {
        for (let left = integerBetween(random, 0, 4); left > 0; left--) step();
        return --polls > 0;
      };
      // The logs also change between the operations of a scan.
      disk.onOperation = () => void (integerBetween(random, 1, 20) === 1 && step());
      await runs.run({ onPoll, batches: pick(random, [Infinity, integerBetween(random, 1, 20)]) });
      disk.onOperation = () => {};
    }
  }
  for (const log of logs) log.finish();
  await runs.run({});
  check();
}

it("each line is committed once, however logs are rotated and wherever runs end", async () => {
  const warnings = vi.spyOn(process, "emitWarning").mockImplementation(() => {});
  onTestFinished(() => warnings.mockRestore());
  const failures: string[] = [];
  for (const seed of [...RARE_SEEDS, ...Array.from({ length: RUNS }, (_, at) => FIRST_SEED + at)]) {
    await simulate(seed).catch(({ message, actual = [], expected = [] }) => {
      const lost = [expected].flat().filter((line) => ![actual].flat().includes(line));
      const extra = [actual].flat().length - [expected].flat().length + lost.length;
      failures.push(`seed ${seed}: ${lost.length} lost, ${extra} extra: ${message}`);
    });
  }
  expect(failures.join("\n")).toBe("");
}, 600_000);

it("a new file is opened once, and an unchanged one is not opened", async () => {
  const runs = new Runs({});
  for (const name of ["a", "b", "c"]) runs.disk.write(name, `${name}\n`);
  await runs.run({});
  await runs.run({});
  expect(runs.disk.opens).toBe(3);
});

it("files that were modified in the future wait for their last lines together", async () => {
  const runs = new Runs({});
  const { disk } = runs;
  disk.pass(3_600_000);
  for (const name of ["a", "b", "c"]) disk.write(name, name);
  disk.pass(-3_600_000);
  const startMs = disk.clock.now();
  await runs.run({});
  expect(runs.committed).toEqual(["a", "b", "c"]);
  expect(disk.clock.now() - startMs).toBe(3_000);
});

/** Returns lines that compress badly, so that half of an archive has half of them. */
function noise(count: number): string {
  const random = seededRandom(count);
  return Array.from({ length: count }, () => `${integerBetween(random, 0, 2 ** 30)}\n`).join("");
}

it("a large archive that is half written fails no run", async () => {
  const runs = new Runs(SELECTIONS.extension);
  const text = noise(20_000);
  runs.disk.write("app.log", text);
  await runs.run({});
  runs.disk.rename("app.log", "app.log.1");
  runs.disk.write("app.log.1.gz", gzipSync(text).subarray(0, 50_000));
  await runs.run({});
  expect(runs.committed).toHaveLength(20_000);
});

it("of two namesakes with a long common start, the longer one is read", async () => {
  const runs = new Runs({ readBytes: 2 ** 18 });
  const text = `${"x".repeat(999)}\n`.repeat(1_100);
  runs.disk.write("a.txt", text);
  runs.disk.write("a.txt.gz", gzipSync(`${text}last\n`));
  await runs.run({});
  expect(runs.committed).toHaveLength(1_101);
});

it.each([
  ["orders.csv", "orders-2026-05-02.csv"],
  ["orders.csv", "orders.2.csv"],
  ["job-2026-05-01.log.gz", "job-2026-05-02.log"],
])("after %s, an equal export named %s is read", async (first, second) => {
  const runs = new Runs({});
  runs.disk.write(first, first.endsWith(".gz") ? gzipSync("a\n") : "a\n");
  await runs.run({});
  runs.disk.write(second, "a\n");
  await runs.run({});
  expect(runs.committed).toEqual(["a", "a"]);
});

it("equal logs that were finished before the first run are each read", async () => {
  const runs = new Runs({});
  for (const name of ["app.log", "app.1.log", "app.2.log"]) runs.disk.write(name, "a\n");
  runs.disk.pass(3_600_000);
  await runs.run({});
  expect(runs.committed).toEqual(["a", "a", "a"]);
});

it.each<[string, string, (disk: SimulatedDisk) => void]>([
  ["has a successor", "job-2026-05-01.log", (disk) => disk.write("job-2026-05-02.log", "")],
  ["is renamed to another log", "job.log", (disk) => disk.rename("job.log", "finished.log")],
])("the last line of a log is read once it %s", async (_, name, finish) => {
  const runs = new Runs({});
  runs.disk.write(name, "a\nb");
  await runs.run({});
  expect(runs.committed).toEqual(["a"]);
  finish(runs.disk);
  await runs.run({});
  expect(runs.committed).toEqual(["a", "b"]);
});

it.each(["a\nb", "b"])("the unread last line of a deleted log %j is reported", async (text) => {
  using warnings = vi.spyOn(process, "emitWarning").mockImplementation(() => {});
  const runs = new Runs({});
  runs.disk.write("job.log", text);
  await runs.run({});
  runs.disk.remove("job.log");
  await runs.run({});
  expect(String(warnings.mock.lastCall?.[0])).toContain("has not read the last line of job.log");
});
