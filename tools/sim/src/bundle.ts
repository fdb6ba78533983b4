import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { build } from "esbuild";
import type { Mutant } from "./mutants/mutant.ts";
import { planting } from "./mutants/plant.ts";
import { REPOSITORY } from "./target-files.ts";

/** Defines `require` in the bundle, for CommonJS dependencies. */
const REQUIRE =
  'import { createRequire as requireFrom } from "node:module"; const require = requireFrom(import.meta.url);';

/**
 * The Node.js flags for a bundle. Simulations allocate many short-lived objects and buffers, and run
 * on every core, so they trade memory for fewer garbage collections, which get no extra threads.
 */
export const BUNDLE_FLAGS: readonly string[] = [
  "--no-warnings",
  "--min-semi-space-size=64",
  "--initial-old-space-size=512",
  "--single-threaded-gc",
];

/**
 * Bundles the lines of a main module with the sources that they import, and passes the temporary
 * file to `use`. The bundle starts faster than the sources.
 *
 * @throws {Error} A module cannot be loaded, or the mutant no longer matches the source.
 */
export async function withBundle<R>(
  main: readonly string[],
  mutant: Mutant | undefined,
  use: (program: string) => Promise<R>,
): Promise<R> {
  const directory = await mkdtemp(join(tmpdir(), "quorate-sim-"));
  try {
    const outfile = join(directory, "target.mjs");
    await build({
      stdin: { contents: main.join("\n"), resolveDir: REPOSITORY },
      outfile,
      bundle: true,
      platform: "node",
      format: "esm",
      target: "node26",
      conditions: ["@quorate/source"],
      banner: { js: REQUIRE },
      plugins: mutant ? [planting(mutant)] : [],
      logLevel: "silent",
    });
    return await use(outfile);
  } finally {
    await rm(directory, { recursive: true });
  }
}
