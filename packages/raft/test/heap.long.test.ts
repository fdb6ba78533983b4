import { execFile } from "node:child_process";
import { cpSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { promisify } from "node:util";
import { afterAll, beforeAll, expect, test } from "vitest";

/** Two copies of the state, and a tenth more for the garbage collector. */
const HEAP_FACTOR = 2.2;

const scratch = mkdtempSync(join(tmpdir(), "quorate-heap-"));
const filled = join(scratch, "filled");
let idleBytes: number;

/** Returns the bytes of the heap that are in use afterward, or NaN if rooms are missing. */
async function run(operation: string, directory: string, ...flags: string[]): Promise<number> {
  const program = join(import.meta.dirname, "heap-program.mjs");
  const args = ["--expose-gc", ...flags, program, operation, directory];
  return Number((await promisify(execFile)(process.execPath, args)).stdout);
}

beforeAll(async () => {
  await run("fill", filled);
  idleBytes = await run("measure", filled);
}, 120_000);
afterAll(() => rmSync(scratch, { recursive: true, force: true }));

test.for(["migrate", "repair", "restore"])(
  "a node whose state fits in the heap twice can %s it",
  async (operation) => {
    const directory = join(scratch, operation);
    cpSync(filled, directory, { recursive: true });
    const limit = `--max-old-space-size=${Math.ceil((HEAP_FACTOR * idleBytes) / 2 ** 20)}`;
    const usedBytes = await run(operation, directory, limit, "--max-semi-space-size=2");
    expect(usedBytes / idleBytes).toBeLessThan(1.25);
  },
);
