import { createHash } from "node:crypto";
import { closeSync, openSync, readSync, realpathSync, statSync } from "node:fs";
import { pathToFileURL } from "node:url";
import { hasNodeFlag } from "@quorate/runtime/threads/internal";

const TYPE_IMPORT = /^(import|export) type [\w\s{},*]+ from ["'].+?["']/gm;
const SPECIFIER = /(?<!["'])\b(?:from|import|(?:import|require)\s*\()\s*["'](.+?)["']/g;
/** The suffixes that CommonJS and TypeScript may append to a specifier. */
const SUFFIXES = [".ts", ".js", ".json", "/index.ts", "/index.js"];
/** 48 bits in base64. Each task of a cluster job carries the digests of all its files. */
const DIGEST_LENGTH = 8;
const CHUNK_BYTES = 64 * 1_024;

/** A job's module, or a file that it reaches through relative imports with a literal path. */
export interface JobFile {
  /** The URL against which its imports are resolved. */
  readonly location: string;
  readonly digest: string;
  /** The URLs of the files that it may import. */
  readonly imports: readonly string[];
}

/**
 * Returns the readable files of a job by the URL that imports them, each after its importer.
 * Journals and other machines compare the digests by position, so a later version of this package
 * must produce the same digests in the same order.
 */
export function jobFiles(entry: string): ReadonlyMap<string, JobFile> {
  const files = new Map<string, JobFile>();
  const urls = new Set([entry]);
  for (const url of urls) {
    const location = realUrl(url);
    const contents = contentsOf(url, location.endsWith(".json"));
    if (contents === undefined) continue;
    const imports = importedFiles(contents.code, location);
    files.set(url, { location, digest: contents.digest, imports });
    for (const imported of imports) urls.add(imported);
  }
  return files;
}

/** Resolves symbolic links as Node.js does for a module. Other URLs than a file's are unchanged. */
export function realUrl(url: string): string {
  if (hasNodeFlag("--preserve-symlinks") || process.env["NODE_PRESERVE_SYMLINKS"] === "1")
    return url;
  try {
    const parsed = new URL(url);
    return pathToFileURL(realpathSync(parsed)).href + parsed.search + parsed.hash;
  } catch {
    return url;
  }
}

/**
 * Returns the URLs of the existing files that `code` imports by a relative path, also in comments.
 * In TypeScript, a file's extension may differ from the written one.
 */
function importedFiles(code: string, location: string): string[] {
  const specifiers = Array.from(
    code.replace(TYPE_IMPORT, "").matchAll(SPECIFIER),
    ([, each]) => each!,
  );
  return specifiers
    .filter((specifier) => specifier.startsWith("."))
    .flatMap((specifier) => {
      const written = new URL(specifier, location).href;
      const completed = SUFFIXES.map((suffix) => written.replace(/\/$/, "") + suffix);
      return [written, written.replace(/js$/, "ts"), ...completed].find(isFile) ?? [];
    });
}

function isFile(url: string): boolean {
  try {
    return statSync(new URL(url)).isFile();
  } catch {
    return false;
  }
}

/** @param isData Data has no imports, and can be large, so it is only hashed. */
function contentsOf(url: string, isData: boolean): { code: string; digest: string } | undefined {
  const hash = createHash("sha256");
  const chunk = Buffer.allocUnsafe(CHUNK_BYTES);
  const kept: Buffer[] = [];
  let descriptor: number | undefined;
  try {
    descriptor = openSync(new URL(url), "r");
    for (let count; (count = readSync(descriptor, chunk)) > 0;) {
      hash.update(chunk.subarray(0, count));
      if (!isData) kept.push(Buffer.from(chunk.subarray(0, count)));
    }
  } catch {
    return undefined; // It is not a file, or loading it reports the error.
  } finally {
    if (descriptor !== undefined) closeSync(descriptor);
  }
  return {
    code: Buffer.concat(kept).toString(),
    digest: hash.digest("base64url").slice(0, DIGEST_LENGTH),
  };
}
