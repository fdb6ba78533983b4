import { readdirSync, readFileSync, statSync } from "node:fs";
import { join } from "node:path";
import { ROOT } from "@quorate/packaging/workspace";

/** The accuracy that docs/installing.md states for its table of sizes. */
const TOLERANCE = 0.1;

/**
 * Compares a fresh npm installation in `directory` with its row in docs/installing.md.
 *
 * @throws {Error} with the correct row, if the row is missing or outdated.
 */
export function checkDocumentedSize(label: string, directory: string): void {
  const measured = measure(directory);
  const documented = readFileSync(join(ROOT, "docs/installing.md"), "utf8")
    .replace(/^.*\n### Size\n/s, "")
    .split("\n")
    .find((line) => line.startsWith(`| ${label} `))
    ?.split("|")
    .slice(2);
  const isCurrent = measured.every(
    (value, column) => Math.abs(Number(documented?.[column]) - value) <= value * TOLERANCE,
  );
  if (isCurrent) return;
  throw new Error(`docs/installing.md needs the row: | ${label} | ${measured.join(" | ")} |`);
}

function measure(directory: string): readonly [ours: number, thirdParty: number, mb: number] {
  const modules = join(directory, "node_modules");
  // Unlike the app's lockfile, this one omits the optional packages of other platforms.
  const { packages } = JSON.parse(readFileSync(join(modules, ".package-lock.json"), "utf8"));
  const paths = Object.keys(packages);
  const ours = paths.filter((path) => /\/(quorate|@quorate\/[^/]+)$/.test(path)).length;
  const bytes = readdirSync(modules, { recursive: true, withFileTypes: true })
    .filter((entry) => entry.isFile())
    .reduce((sum, { parentPath, name }) => sum + statSync(join(parentPath, name)).size, 0);
  return [ours, paths.length - ours, Number((bytes / 1e6).toFixed(1))];
}
