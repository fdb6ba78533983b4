import { createHash } from "node:crypto";
import { existsSync, readFileSync } from "node:fs";
import { fileURLToPath } from "node:url";
import { emitWarning } from "@quorate/runtime";
import { staticImports } from "./typescript-imports.ts";

/** By URL. Like the module cache of Node.js, it keeps an entry for as long as the thread lives. */
const firstDigests = new Map<string, string>();

/**
 * Call this before loading a job's module to plan a run. This thread keeps the version that it
 * loaded first, whereas the threads that run the tasks load the current one. Also checks the files
 * that the module reaches through static, relative imports.
 */
export function warnIfEdited(entry: string): void {
  const urls = new Set([entry]);
  for (const url of urls) {
    const code = readCode(url);
    if (code === undefined) continue;
    for (const imported of importedFiles(code, url)) urls.add(imported);
    const digest = createHash("sha256").update(code).digest("hex");
    if (!firstDigests.has(url)) firstDigests.set(url, digest);
    if (firstDigests.get(url) === digest) continue;
    const path = fileURLToPath(url);
    const message =
      `${path} has changed since this process loaded it, so the tasks run the new code ` +
      "on the inputs and steps of the old code; restart this process";
    emitWarning("QUORATE_JOB_EDITED", message, { path });
  }
}

function importedFiles(code: string, parent: string): string[] {
  return staticImports(code)
    .filter((specifier) => specifier.startsWith("."))
    .flatMap((specifier) => {
      const { href } = new URL(specifier, parent);
      const candidates = [href, href.replace(/js$/, "ts"), `${href}.ts`, `${href}.js`];
      return candidates.find((url) => existsSync(new URL(url))) ?? [];
    });
}

function readCode(url: string): string | undefined {
  try {
    return readFileSync(new URL(url), "utf8");
  } catch {
    return undefined; // It is not a file, or loading it reports the error.
  }
}
