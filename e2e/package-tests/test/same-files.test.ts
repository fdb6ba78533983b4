import { linkSync, mkdirSync, mkdtempDisposableSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join, relative } from "node:path";
import { gzipSync, zstdCompressSync } from "node:zlib";
import { defineMapJob, textLines as jobLines, runJob, textFiles } from "@quorate/mapreduce";
import { pick, type Random, seededRandom } from "@quorate/runtime";
import { createPipeline } from "@quorate/stream";
import { filesSource, textLines } from "@quorate/stream/files";
import { expect, it } from "vitest";

/** A failure names its seed. Repeat it with `QUORATE_SEED=N QUORATE_RUNS=1`. */
const FIRST_SEED = Number(process.env["QUORATE_SEED"] ?? 1);
const RUNS = Number(process.env["QUORATE_RUNS"] ?? 30);

const DIRECTORIES = ["in", "in", "in", "in/day=1", "in/2026/05", "in/_temporary", "outside"];
const NAMES = ["a.txt", "a.txt", "app.log", "app.log.1", "_type=a", ".hidden", "_SUCCESS"];
const TEXTS = ["", "a\n", "a\nb\n", "a\nb\nc\n", "d\n"];
const COMPRESSIONS = { "": (text: string) => text, ".gz": gzipSync, ".zst": zstdCompressSync };

/** Writes files with few names and texts, so that many are copies, and links some of them. */
function fill(root: string, random: Random): void {
  const paths = new Set<string>();
  const files: string[] = [];
  for (let count = 0; count < 14; count++) {
    const suffix = pick(random, ["", "", ".gz", ".zst"] as const);
    const path = join(root, pick(random, DIRECTORIES), pick(random, NAMES) + suffix);
    if (paths.has(path)) continue;
    paths.add(path);
    mkdirSync(dirname(path), { recursive: true });
    const targets = files.filter((file) => file.endsWith(suffix));
    const kind = targets.length > 0 && pick(random, ["file", "file", "symbolic", "hard"]);
    if (kind === "symbolic") symlinkSync(relative(dirname(path), pick(random, targets)), path);
    else if (kind === "hard") linkSync(pick(random, targets), path);
    else {
      writeFileSync(path, COMPRESSIONS[suffix](pick(random, TEXTS)));
      files.push(path);
    }
  }
  mkdirSync(join(root, "in"), { recursive: true });
  writeFileSync(join(root, "in/first"), "first\n");
  const linked = dirname(pick(random, files));
  if (pick(random, [true, false])) symlinkSync(linked, join(root, "in", pick(random, ["0", "z"])));
}

it("a job and a recursive stream over the same directory read the same records", async () => {
  const failures: string[] = [];
  for (let seed = FIRST_SEED; seed < FIRST_SEED + RUNS; seed++) {
    using root = mkdtempDisposableSync(join(tmpdir(), "quorate-same-files-"));
    fill(root.path, seededRandom(seed));
    const directory = join(root.path, "in");
    const source = filesSource({ directory, recursive: true, format: textLines() });
    const streamed = await Array.fromAsync(createPipeline().from(source).results());
    const mapped: string[] = [];
    const job = defineMapJob({
      name: "read",
      input: jobLines(directory),
      map: (record) => void mapped.push(record.text()),
      output: textFiles(),
    });
    await runJob(job, { output: join(root.path, "out") });
    const [a, b] = [streamed, mapped].map((lines) => lines.toSorted().join());
    if (a !== b) failures.push(`seed ${seed}: the stream reads ${a}, and the job ${b}`);
  }
  expect(failures).toEqual([]);
}, 600_000);
