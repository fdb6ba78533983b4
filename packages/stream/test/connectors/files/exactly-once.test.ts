import { gzipSync } from "node:zlib";
import { integerBetween, seededRandom } from "@quorate/runtime";
import { expect, it, onTestFinished, vi } from "vitest";
import type { SimulatedDisk } from "./simulated-disk.ts";
import { Runs, SELECTIONS, simulateDrops, simulateLogs } from "./simulated-runs.ts";

/** A failure names its seed. Repeat it with `QUORATE_SEED=N QUORATE_RUNS=1`. */
const FIRST_SEED = Number(process.env["QUORATE_SEED"] ?? 1);
const RUNS = Number(process.env["QUORATE_RUNS"] ?? 20);

it.each([
  ["however logs are rotated", simulateLogs],
  ["however alike the exports of a drop folder are", simulateDrops],
])(
  "each line is committed once, %s and wherever runs end",
  async (_title, scenario) => {
    const warnings = vi.spyOn(process, "emitWarning").mockImplementation(() => {});
    onTestFinished(() => warnings.mockRestore());
    const failures: string[] = [];
    for (const seed of Array.from({ length: RUNS }, (_, at) => FIRST_SEED + at)) {
      await scenario(seed).catch(({ message }) => failures.push(`seed ${seed}: ${message}`));
    }
    expect(failures.join("\n")).toBe("");
  },
  600_000,
);

it.each([
  ["another log is deleted meanwhile", simulateLogs, 51_111],
  ["a checkpoint falls between the subtasks that drop a log", simulateLogs, 53_406],
  ["a log's inode is reused between the scan and the read", simulateLogs, 50_720],
  ["a log is truncated to its header between the scan and the read", simulateLogs, 53_048],
  ["a log is compressed while it still looks like another's copy", simulateLogs, 51_290],
  ["a longer archive of identical lines takes a deleted one's name", simulateLogs, 51_622],
  ["a line is cut while the directory never rests", simulateLogs, 62_094],
  ["a log is replaced by its banner after an unseen rotation", simulateLogs, 72_524],
  [
    "short, unseen rotations start like their log while the directory never rests",
    simulateLogs,
    83_059,
  ],
  ["an export that was put aside starts like a replaced one", simulateDrops, 50_239],
])("no line is lost or repeated when %s", async (_title, scenario, seed) => {
  const warnings = vi.spyOn(process, "emitWarning").mockImplementation(() => {});
  onTestFinished(() => warnings.mockRestore());
  await expect(scenario(seed)).resolves.toBeUndefined();
});

it.each([
  ["orders.txt", (bytes) => bytes],
  ["orders.txt.gz", gzipSync],
])(
  "a UTF-16 export that replaces %s is read, however long their common header",
  async (name, pack) => {
    const runs = new Runs({});
    const header = "a long header,".repeat(8);
    for (const day of ["monday", "friday"]) {
      runs.disk.write(name, pack(Buffer.from(`\ufeff${header}\n${day}\n`, "utf16le")));
      runs.disk.pass(30_000);
      await runs.run({});
    }
    expect(runs.committed).toEqual([header, "monday", header, "friday"]);
  },
);

it("half a line at the end of a full write buffer is no record, whatever the file's name", async () => {
  const runs = new Runs({});
  const lines = Array.from({ length: 600 }, (_, at) => `value=${1_000 + at}`);
  const text = `${lines.join("\n")}\n`;
  for (const length of [4_096, text.length]) {
    runs.disk.write("events.jsonl", text.slice(0, length));
    runs.disk.pass(30_000);
    await runs.run({});
  }
  expect(runs.committed).toEqual(lines);
});

it.each([
  ["a cut copy equals a backup from before an upgrade", 31_491],
  ["a log is created and rotated during an upgrade", 33_413],
  ["a log with only its banner is copied and truncated during an upgrade", 91_598],
  ["a truncated log starts like another log, and ends in half a line", 33_431],
])("each line is committed once if %s", async (_title, seed) => {
  await expect(simulateLogs(seed)).resolves.toBeUndefined();
});

it("a log is read if it is renamed to the name of a deleted, equal rotation", async () => {
  const runs = new Runs({});
  const { disk } = runs;
  for (const _ of [1, 2]) {
    disk.write("app.log", "");
    await runs.run({});
    disk.append("app.log", "a\n");
    if (disk.has("app.log.1")) disk.remove("app.log.1");
    disk.rename("app.log", "app.log.1");
    await runs.run({});
  }
  expect(runs.committed).toEqual(["a", "a"]);
});

it.each([
  ["app.log.1", (text) => text],
  ["app.log.1.gz", gzipSync],
])(
  "%s is read although its long header is that of an archive, which is not",
  async (name, pack) => {
    using _ = vi.spyOn(process, "emitWarning").mockImplementation(() => {});
    const runs = new Runs(SELECTIONS.names);
    const { disk } = runs;
    const header = "# a setting\n".repeat(500);
    disk.write("app.log.9", `${header}archived\n`);
    disk.write("app.log", header);
    await runs.run({});
    for (const line of ["one", "two"]) {
      if (disk.has(name)) disk.rename(name, name.replace("1", "2"));
      disk.append("app.log", `${line}\n`);
      disk.write(name, pack(disk.bytesOf("app.log")));
      disk.write("app.log", header);
      // Compressing gives the archive a new time.
      disk.write("app.log.9.gz", gzipSync(`${header}archived\n`));
      if (disk.has("app.log.9")) disk.remove("app.log.9");
      await runs.run({});
    }
    expect(runs.committed.filter((line) => !line.startsWith("#"))).toEqual(["one", "two"]);
  },
);

it("a run without checkpoints reads a new archive that repeats its log, because no later run will", async () => {
  const runs = new Runs({});
  runs.disk.write("app.log", "a\nb\n");
  runs.disk.write("app.log.1.gz", gzipSync("a\n"));
  await runs.run({ hasDurableCheckpoints: false });
  expect(runs.committed.toSorted()).toEqual(["a", "a", "b"]);
});

it("a new file is opened once, and an unchanged one is not opened", async () => {
  const runs = new Runs({});
  for (const name of ["a", "b", "c"]) runs.disk.write(name, `${name}\n`);
  await runs.run({});
  await runs.run({});
  expect(runs.disk.opens).toBe(3);
});

it.each([
  ["short", 1, 20],
  ["long", 50, 0],
])("%s uploads that were seen to grow are not opened for each new file", async (_, rows, opens) => {
  const runs = new Runs({});
  const { disk } = runs;
  const header = `${"column,".repeat(12)}\n`;
  const text = (name: string): string => `${name.padEnd(99)}\n`.repeat(rows);
  const names = Array.from({ length: 20 }, (__, at) => `${at}.csv`);
  for (const name of names) disk.write(`old-${name}`, header + text(`old-${name}`));
  await runs.run({});
  for (const name of names) disk.append(`old-${name}`, "rest\n");
  await runs.run({});
  disk.opens = 0;
  for (const name of names) disk.write(`new-${name}`, header + text(`new-${name}`));
  // Only a run that follows its files retains no small ones in memory.
  await runs.run({ onPoll: () => false });
  expect(runs.committed).toHaveLength(20 * (2 * rows + 3));
  expect(disk.opens).toBeLessThanOrEqual(4 * names.length + opens);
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

it.each(["utf8", "utf16le"] as const)(
  "the last line of a log in %s is read after a rename to a name that is not selected",
  async (encoding) => {
    const runs = new Runs(SELECTIONS.extension);
    runs.disk.write("job.log", Buffer.from("\ufeffa\nb", encoding));
    await runs.run({});
    runs.disk.rename("job.log", "job.done");
    await runs.run({});
    expect(runs.committed).toEqual(["a", "b"]);
  },
);

it.each(["job-2026-05-02.log", "job-2026-05-02.log.gz"])(
  "%s is read in full although it starts with the previous day's log, which was cleared",
  async (name) => {
    const runs = new Runs({});
    runs.disk.write("job-2026-05-01.log", "a\n");
    await runs.run({});
    runs.disk.write(name, name.endsWith(".gz") ? gzipSync("a\nb\n") : "a\nb\n");
    runs.disk.write("job-2026-05-01.log", "");
    await runs.run({});
    expect(runs.committed).toEqual(["a", "a", "b"]);
  },
);

it("an archive continues its log, and not the namesake that had only the header", async () => {
  const runs = new Runs(SELECTIONS.names);
  const { disk } = runs;
  disk.write("app.log", "header\n");
  await runs.run({});
  disk.rename("app.log", "app.log.1");
  disk.write("app.log", "header\na\n");
  await runs.run({});
  disk.remove("app.log.1");
  disk.write("app.log.1.gz", gzipSync("header\na\nb\n"));
  disk.remove("app.log");
  await runs.run({});
  expect(runs.committed).toEqual(["header", "header", "a", "b"]);
});

it.each(["a\nb", "b"])("the unread last line of a deleted log %j is reported", async (text) => {
  using warnings = vi.spyOn(process, "emitWarning").mockImplementation(() => {});
  const runs = new Runs({});
  runs.disk.write("job.log", text);
  await runs.run({});
  runs.disk.remove("job.log");
  await runs.run({});
  expect(String(warnings.mock.lastCall?.[0])).toContain("job.log is gone before its last line");
});

it.each([
  ["was written in a moment", 0, "b", 10],
  ["took half an hour to write", 30, "b", 300],
  ["took a week to write", 7 * 1_440, "b", 1_440],
  ["ends with a full buffer", 0, "b".repeat(1_022), 1_440],
])("the last line of a log that %s is read after a pause", async (_, writing, line, pause) => {
  const runs = new Runs({});
  runs.disk.write("job.log", "a\n");
  runs.disk.pass(writing * 60_000);
  runs.disk.append("job.log", line);
  for (const expected of [["a"], ["a", line]]) {
    runs.disk.pass(0.6 * pause * 60_000);
    await runs.run({});
    expect(runs.committed).toEqual(expected);
  }
});

it.each([
  ["after", ["o.csv", "o-2026-05-01.csv"], ["a", "a", "b"], 0],
  ["before", ["o-2026-05-01.csv", "o.csv"], ["a", "b"], 1],
])(
  "a dated file with an export's text, written %s that is replaced, is not skipped silently",
  async (_, names, expected, reports) => {
    using warnings = vi.spyOn(process, "emitWarning").mockImplementation(() => {});
    const runs = new Runs({});
    runs.disk.write("o.csv", "a\n");
    await runs.run({});
    for (const name of names) runs.disk.write(name, name === "o.csv" ? "b\n" : "a\n");
    await runs.run({});
    expect(runs.committed).toEqual(expected);
    expect(warnings).toHaveBeenCalledTimes(reports);
  },
);

it("an edit in the middle of a file is reported, and repeats no line, even after compression", async () => {
  using warnings = vi.spyOn(process, "emitWarning").mockImplementation(() => {});
  const runs = new Runs({});
  const text = (middle: string): string => `${noise(600)}${middle}\n${noise(600)}`;
  for (const middle of ["typo", "type"]) {
    runs.disk.write("a.txt", text(middle));
    await runs.run({});
  }
  runs.disk.write("a.txt.gz", gzipSync(text("type")));
  runs.disk.remove("a.txt");
  await runs.run({});
  expect(runs.committed).toHaveLength(1_201);
  expect(String(warnings.mock.lastCall?.[0])).toContain("a.txt was edited");
});

it("a file that repeats the start of a growing log is read if that log is not truncated", async () => {
  const runs = new Runs({});
  const { disk } = runs;
  for (const text of ["a\n", "a\nb\n"]) {
    disk.write("app.log", text);
    await runs.run({});
  }
  disk.write("other.log", "a\n");
  await runs.run({});
  expect(runs.committed).toEqual(["a", "b"]);
  let polls = 0;
  await runs.run({ onPoll: () => (disk.pass(240_000), ++polls < 5) });
  expect(runs.committed).toEqual(["a", "b", "a"]);
});

it("a log that is copied to the same name again and again loses and repeats no line", async () => {
  const runs = new Runs({});
  const { disk } = runs;
  disk.write("app.log", "a\n");
  for (const [last, first] of ["bc", "de"]) {
    await runs.run({});
    disk.write("app.old", `${disk.bytesOf("app.log").toString()}${last}\n`);
    disk.write("app.log", `${first}\n`);
  }
  await runs.run({});
  expect(runs.committed).toEqual(["a", "b", "c", "d", "e"]);
});

it("a first run accepts an empty drop folder whose files were moved to a dated archive", async () => {
  using _ = vi.spyOn(process, "emitWarning").mockImplementation(() => {});
  const runs = new Runs({});
  runs.disk.write("orders.csv", "a\n");
  runs.disk.rename("orders.csv", "2026/05/01/orders.csv");
  await runs.run({});
  expect(runs.committed).toEqual([]);
});

it("half a line of a file that was seen to grow is no record, whatever its name", async () => {
  const runs = new Runs({});
  runs.disk.write("events", "");
  for (const block of ["a\n", "b=12", "00\n"]) {
    runs.disk.append("events", block);
    runs.disk.pass(60_000);
    await runs.run({});
  }
  expect(runs.committed).toEqual(["a", "b=1200"]);
});

it("an upload of a compressed file is read by the run that finds it complete", async () => {
  using warnings = vi.spyOn(process, "emitWarning").mockImplementation(() => {});
  const runs = new Runs({});
  const text = noise(3_000);
  const bytes = gzipSync(text);
  for (const length of [0, 20, 9_000, bytes.length]) {
    runs.disk.write("a.gz", bytes.subarray(0, length));
    await runs.run({});
  }
  expect(`${runs.committed.join("\n")}\n`).toBe(text);
  expect(String(warnings.mock.lastCall?.[0])).toContain("a.gz is left for the next run");
});

it("a rotation into a format that cannot be decompressed is reported", async () => {
  using warnings = vi.spyOn(process, "emitWarning").mockImplementation(() => {});
  const runs = new Runs(SELECTIONS.names);
  runs.disk.write("app.log", "a\n");
  await runs.run({});
  runs.disk.remove("app.log");
  runs.disk.write("app.log.1.xz", Buffer.from("fd377a585a00", "hex"));
  await runs.run({});
  expect(String(warnings.mock.lastCall?.[0])).toContain("may have unread lines in app.log.1.xz");
});

it("a rotation brings in no file of another log, and no backup", async () => {
  const runs = new Runs(SELECTIONS.names);
  const { disk } = runs;
  disk.write("app.log", "a\n");
  await runs.run({});
  for (const name of ["error.log.1", "app2.log", "app-2.log", "backup/app.log.7"])
    disk.write(name, "other\n");
  disk.write("app.log.20260501", "a\n");
  disk.rename("app.log", "app.log.1");
  disk.write("app.log", "b\n");
  await runs.run({});
  expect(runs.committed).toEqual(["a", "b"]);
});

it("a log that is moved into a subdirectory while it is empty is followed", async () => {
  const runs = new Runs({});
  runs.disk.write("app.log", "");
  await runs.run({});
  runs.disk.rename("app.log", "archive/app.log");
  runs.disk.append("archive/app.log", "late\n");
  await runs.run({});
  expect(runs.committed).toEqual(["late"]);
});

it("after a truncation, the latest copy continues the log, and not an earlier backup", async () => {
  const runs = new Runs(SELECTIONS.names);
  const { disk } = runs;
  disk.write("app.log", "a\n");
  await runs.run({});
  disk.write("app.log.20260501", "a\n");
  disk.append("app.log", "b\n");
  disk.write("app.log.1", disk.bytesOf("app.log"));
  disk.write("app.log", "c\n");
  await runs.run({});
  expect(runs.committed).toEqual(["a", "b", "c"]);
});

it("a log that was empty and is rotated twice is read in full, wherever the next run ends", async () => {
  for (let batches = 1; batches <= 8; batches++) {
    const runs = new Runs(SELECTIONS.names);
    const { disk } = runs;
    disk.write("app.log", "");
    await runs.run({});
    disk.write("app.log.2", "a\n");
    disk.write("app.log.1", "b\n");
    disk.write("app.log", "c\n");
    await runs.run({ batches });
    await runs.run({});
    expect(runs.committed, `after ${batches} batches`).toEqual(["a", "b", "c"]);
  }
});

it("a file that is renamed during every attempt of a scan keeps its position", async () => {
  const runs = new Runs({});
  const { disk } = runs;
  disk.write("0.txt", "a\n");
  await runs.run({});
  let renames = 0;
  const rename = (): void => disk.rename(`${renames}.txt`, `${++renames}.txt`);
  const list = disk.list.bind(disk);
  using listings = vi.spyOn(disk, "list").mockImplementation((path) => (rename(), list(path)));
  await runs.run({});
  listings.mockRestore();
  disk.append(`${renames}.txt`, "b\n");
  await runs.run({});
  expect(runs.committed).toEqual(["a", "b"]);
});

it("an archive is read although its compressor rounds its time down to the second", async () => {
  const runs = new Runs(SELECTIONS.names);
  const { disk } = runs;
  await runs.run({});
  disk.pass(60_500);
  disk.write("app.log", "");
  await runs.run({});
  disk.append("app.log", "a\n");
  disk.write("app.log.1.gz", gzipSync("a\n"));
  disk.copyTime("app.log", "app.log.1.gz", 1_000);
  disk.remove("app.log");
  disk.write("app.log", "b\n");
  await runs.run({});
  expect(runs.committed).toEqual(["a", "b"]);
});

it.each(["\n", "\r\n"])("a line that is truncated just before its %j is read", async (end) => {
  const runs = new Runs(SELECTIONS.names);
  const { disk } = runs;
  disk.write("app.log", `a${end}`);
  await runs.run({});
  disk.write("app.log.1", `a${end}b`);
  disk.write("app.log", `${end}c${end}`);
  await runs.run({});
  expect(runs.committed.filter(Boolean)).toEqual(["a", "b", "c"]);
});

it("half a line of another worker's log is no sign of a truncation", async () => {
  const runs = new Runs({});
  const { disk } = runs;
  disk.write("web.log", "a\n");
  disk.write("web-2.log", "b\n");
  await runs.run({});
  disk.write("web.log.1", "a\n");
  disk.write("web.log", "c\n");
  disk.append("web-2.log", "d=12");
  await runs.run({});
  disk.append("web-2.log", "00\n");
  disk.write("web-3.log", "e\n");
  await runs.run({});
  expect(runs.committed.toSorted()).toEqual(["a", "b", "c", "d=1200", "e"]);
});

it("a dated file without a last line end is read whole while its namesake grows", async () => {
  const runs = new Runs({});
  const { disk } = runs;
  disk.write("orders.csv", "");
  for (const line of ["a\n", "b\n"]) {
    disk.append("orders.csv", line);
    await runs.run({});
  }
  disk.append("orders.csv", "c\n");
  disk.write("orders-2026-05-01.csv", "d");
  await runs.run({});
  disk.write("orders-2026-05-02.csv", "e\n");
  await runs.run({});
  expect(runs.committed.toSorted()).toEqual(["a", "b", "c", "d", "e"]);
});

it("an empty log brings in no log of another worker", async () => {
  const runs = new Runs(SELECTIONS.names);
  const { disk } = runs;
  disk.write("app.log", "");
  await runs.run({});
  for (const name of ["app-2.log", "app-2.log.1", "app_8081.log"]) disk.write(name, "other\n");
  disk.write("app-1.log.gz", gzipSync("a\n"));
  disk.write("app.log", "b\n");
  await runs.run({});
  expect(runs.committed).toEqual(["a", "b"]);
});

it("after an archive that 0.3.0 has read, an equal one with the next number is read", async () => {
  const runs = new Runs({});
  runs.disk.write("job.1.log.gz", gzipSync("a\n"));
  await runs.run({});
  runs.storeAsRelease();
  runs.disk.remove("job.1.log.gz");
  runs.disk.write("job.2.log.gz", gzipSync("a\n"));
  await runs.run({});
  expect(runs.committed).toEqual(["a", "a"]);
});

it("a drop folder that has had a file may be empty beside its dated archive", async () => {
  const runs = new Runs({});
  await runs.run({});
  runs.disk.write("orders.csv", "a\n");
  await runs.run({});
  runs.disk.rename("orders.csv", "2026-05-01/orders.csv");
  await runs.run({});
  await runs.run({});
  expect(runs.committed).toEqual(["a"]);
});

it.each(["done/orders.csv", "done/orders-2026-05-0N.csv"])(
  "an export that starts with its predecessor is read in full if that was moved to %s",
  async (aside) => {
    const runs = new Runs({});
    for (const [day, text] of ["a\n", "a\n", "a\nb\n"].entries()) {
      runs.disk.write("orders.csv", text);
      await runs.run({});
      runs.disk.rename("orders.csv", aside.replace("N", String(day + 1)));
    }
    await runs.run({});
    expect(runs.committed).toEqual(["a", "a", "a", "b"]);
  },
);
