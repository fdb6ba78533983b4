/** `quorate init`: creates a project from a template. */
import { readdir, readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { ClusterError } from "@quorate/cluster";
import { messageOf } from "@quorate/runtime/options/internal";
import { moduleUrl } from "@quorate/runtime/package-files/internal";
import { vendorQuorate } from "./vendor.ts";

const OWN_DIRECTORY = fileURLToPath(new URL("..", moduleUrl(import.meta.url)));
const VENDOR = "vendor";
/** Stored without their dot: npm leaves .gitignore out of a package, and git often ignores .env. */
const DOTFILES = ["gitignore", "env"];

/** A directory of this package that holds a project. */
export type Template = "recipe" | "minimal";

/**
 * Copies a template and the running copy of Quorate into `directory`, which is created if missing.
 *
 * @throws {ClusterError} `invalid-option` unless it is empty but for `.git`, or `bad-input` if
 *   `npm pack` fails. In both cases nothing was written.
 */
export async function initProject(directory: string, template: Template = "recipe"): Promise<void> {
  await requireEmpty(directory);
  process.stderr.write("Packing Quorate for the project, which takes a while…\n");
  const tarballs = await vendorQuorate(OWN_DIRECTORY, join(directory, VENDOR));
  const source = join(OWN_DIRECTORY, template);
  for (const name of await readdir(source)) {
    let text = await readFile(join(source, name), "utf8");
    if (name === "package.json") text = withTarballs(text, tarballs);
    // Packages that were installed one by one have scoped names.
    else if (!tarballs.has("quorate")) text = text.replaceAll('from "quorate/', 'from "@quorate/');
    await writeFile(join(directory, DOTFILES.includes(name) ? `.${name}` : name), text);
  }
}

async function requireEmpty(directory: string): Promise<void> {
  const names = await readdir(directory).catch((error: NodeJS.ErrnoException) => {
    if (error.code === "ENOENT") return [];
    throw new ClusterError("invalid-option", `cannot use ${directory}: ${messageOf(error)}`);
  });
  if (names.some((name) => name !== ".git")) {
    const message = `${directory} is not empty; name a new or empty directory`;
    throw new ClusterError("invalid-option", message);
  }
}

/** Replaces the dependency on `quorate` in a package.json with one on each tarball. */
function withTarballs(json: string, tarballs: ReadonlyMap<string, string>): string {
  const manifest = JSON.parse(json) as { dependencies: Record<string, string> };
  const { quorate: _, ...others } = manifest.dependencies;
  const own = [...tarballs].map(([name, file]) => [name, `file:${VENDOR}/${file}`] as const);
  const sorted = [...Object.entries(others), ...own].sort(([a], [b]) => a.localeCompare(b, "en"));
  return `${JSON.stringify({ ...manifest, dependencies: Object.fromEntries(sorted) }, null, 2)}\n`;
}
