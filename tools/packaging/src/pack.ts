import { cpSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { completePackage } from "./complete-package.ts";
import { pnpm } from "./pnpm.ts";
import { manifestOf } from "./workspace.ts";

/**
 * Packs the built package in `directory` with its manual, and leaves the checkout unchanged.
 *
 * @param tarball An absolute path.
 */
export function pack(directory: string, tarball: string): void {
  const copy = mkdtempSync(join(tmpdir(), "quorate-pack-"));
  try {
    for (const file of ["package.json", ...manifestOf(directory).files]) {
      // Without a filter, some versions of Node.js for Windows skip paths that are not ASCII.
      cpSync(join(directory, file), join(copy, file), { recursive: true, filter: () => true });
    }
    completePackage(copy);
    pnpm(copy, "pack", "--out", tarball);
  } finally {
    rmSync(copy, { recursive: true, force: true });
  }
}
