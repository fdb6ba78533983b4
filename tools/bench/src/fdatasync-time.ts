import { mkdtemp, open, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { median } from "./percentile.ts";

const WRITES = 50;

/** Median time to append 4 KiB to a file in the temporary directory and fdatasync it, in ms. */
export async function fdatasyncMs(): Promise<number> {
  const directory = await mkdtemp(join(tmpdir(), "quorate-bench-"));
  try {
    const file = await open(join(directory, "probe"), "w");
    const block = Buffer.alloc(4_096, 1);
    const samples: number[] = [];
    for (let written = 0; written < WRITES; written++) {
      const startedAt = performance.now();
      await file.write(block);
      await file.datasync();
      samples.push(performance.now() - startedAt);
    }
    await file.close();
    return median(samples);
  } finally {
    await rm(directory, { recursive: true });
  }
}
