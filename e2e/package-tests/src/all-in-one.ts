import { join } from "node:path";
import { pack } from "@quorate/packaging/pack";
import { ROOT } from "@quorate/packaging/workspace";

/** The `quorate` command of the assembled package. */
export const COMMAND: string = join(ROOT, "dist/packages/reference-cluster/bin/quorate.js");

/**
 * Packs the all-in-one package into `directory`, as `pnpm pack:all` does, and returns the
 * tarball's path. It skips the build, which would replace files that other tests are reading.
 */
export function packAllInOne(directory: string): string {
  const tarball = join(directory, "quorate.tgz");
  pack(ROOT, tarball);
  return tarball;
}
