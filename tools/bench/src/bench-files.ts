import { existsSync, readdirSync } from "node:fs";
import { join } from "node:path";

/** Benchmarks that need several packages. It has one directory per package that they measure. */
const SHARED_SUITE = "e2e/benchmarks/src";

/** The `*.bench.ts` files that measure a package: its own by name, then the shared suite's. */
export function benchFiles(root: string, name: string): readonly string[] {
  const directories = [join(root, "packages", name, "bench"), join(root, SHARED_SUITE, name)];
  return directories.filter(existsSync).flatMap((directory) =>
    readdirSync(directory)
      .filter((file) => file.endsWith(".bench.ts"))
      .toSorted()
      .map((file) => join(directory, file)),
  );
}

/** The names of the packages that have at least one bench file, sorted. */
export function packagesWithBenches(root: string): readonly string[] {
  const parents = [join(root, "packages"), join(root, SHARED_SUITE)].filter(existsSync);
  const names = new Set(parents.flatMap((parent) => readdirSync(parent)));
  return [...names].filter((name) => benchFiles(root, name).length > 0).toSorted();
}
