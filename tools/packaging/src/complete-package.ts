import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { allInOneManual, packageManual } from "./manual.ts";
import { sourceCommit } from "./source-commit.ts";
import { manifestOf, publicPackages, ROOT } from "./workspace.ts";

/** npm would run a `prepare` script again when it packs the result, even with `--ignore-scripts`. */
const DEVELOPMENT_FIELDS = new Set(["scripts", "devDependencies", "devEngines"]);

/**
 * Adds the manual, the license and the commit to the built package in `directory`. This overwrites
 * its pages and its manifest, so it must be a copy, or a checkout that is discarded afterwards.
 *
 * @param fields Further fields of the manifest.
 */
export function completePackage(directory: string, fields: object = {}): void {
  const manifest = manifestOf(directory);
  const single = publicPackages().find((each) => each.manifest.name === manifest.name);
  const manual = single ? packageManual(single) : allInOneManual();
  const completed = {
    ...Object.fromEntries(Object.entries(manifest).filter(([key]) => !DEVELOPMENT_FIELDS.has(key))),
    // File by file, because a checkout has other files in these directories.
    files: [...manifest.files, ...[...manual.keys()].filter((file) => file !== "README.md")],
    gitHead: sourceCommit(ROOT),
    ...fields,
  };
  const json = withPublishedRanges(JSON.stringify(completed, null, 2), manifest.version);
  const files = new Map(manual)
    .set("LICENSE", readFileSync(join(ROOT, "LICENSE")))
    .set("package.json", `${json}\n`);
  for (const [file, content] of files) {
    mkdirSync(dirname(join(directory, file)), { recursive: true });
    writeFileSync(join(directory, file), content);
  }
}

/** Replaces `workspace:` ranges as pnpm does. All packages have the same version. */
function withPublishedRanges(json: string, version: string): string {
  return json
    .replaceAll('"workspace:*"', `"${version}"`)
    .replaceAll('"workspace:^"', `"^${version}"`)
    .replaceAll('"workspace:', '"');
}
