import { closeSync, mkdtempSync, openSync, rmSync, writeSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { seededRandom } from "@quorate/runtime";
import { afterEach, beforeEach, expect, it } from "vitest";
import { runBuiltJob } from "../../bench/processes.ts";

const MIB = 2 ** 20;

let directory: string;
beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), "mapreduce-memory-"));
});
afterEach(() => rmSync(directory, { recursive: true }));

/** Writes random lines of 40 bytes. */
function writeLines(path: string, megabytes: number): void {
  const random = seededRandom("memory");
  const file = openSync(path, "w");
  const chunk = Buffer.alloc(MIB, "\n");
  for (let written = 0; written < megabytes; written++) {
    for (let at = 0; at + 40 <= chunk.length; at += 40) {
      chunk.write(
        `${random.next().toString(36)}${random.next().toString(36)}`.slice(0, 39).padEnd(39),
        at,
      );
    }
    writeSync(file, chunk);
  }
  closeSync(file);
}

it("sorts 100 MB on two threads and exceeds memoryBytes by less than 20%", async () => {
  writeLines(join(directory, "in.txt"), 100);
  const memoryBytes = 160 * MIB;
  const result = await runBuiltJob(
    "sort-records",
    join(directory, "in.txt"),
    join(directory, "out"),
    {
      scratchDirectory: directory,
      workers: 2,
      memoryBytes,
    },
  );
  expect(result.recordsOut).toBeGreaterThan(2_500_000);
  expect(result.spills).toBeGreaterThan(2);
  expect(result.peakRssBytes).toBeLessThan(1.2 * memoryBytes);
});
