import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import type { Bench, RunOptions } from "./define-bench.ts";
import type { Row } from "./measured.ts";

/** Runs one bench file in this process. A quick run writes nothing under `root`. */
export async function runFile(root: string, file: string, options: RunOptions): Promise<Row[]> {
  const { default: bench } = (await import(pathToFileURL(file).href)) as { default: Bench };
  const dataDirectory = await mkdtemp(join(options.quick ? tmpdir() : root, ".data-"));
  try {
    const rows = await bench({
      ...options,
      dataDirectory,
      ...(!options.quick && { imagesDirectory: join(root, "docs/images") }),
    });
    return rows.filter((row) => row !== undefined);
  } finally {
    await rm(dataDirectory, { recursive: true, force: true });
  }
}
