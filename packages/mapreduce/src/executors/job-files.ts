import { createHash } from "node:crypto";
import { readFileSync, realpathSync, statSync } from "node:fs";
import { pathToFileURL } from "node:url";

const TYPE_IMPORT = /^(import|export) type [\w\s{},*]+ from ["'].+?["']/gm;
const SPECIFIER = /(?<!["'])\b(?:from|import|(?:import|require)\s*\()\s*["'](.+?)["']/g;
/** The suffixes that CommonJS and TypeScript may append to a specifier. */
const SUFFIXES = [".ts", ".js", ".json", "/index.ts", "/index.js"];
const PRESERVE_FLAG = /--preserve[-_]symlinks(?![-_])/;
/** 48 bits in base64. Each task of a cluster job carries the digests of all its files. */
const DIGEST_LENGTH = 8;

/** A job's module, or a file that it reaches through relative imports with a literal path. */
export interface JobFile {
  /** The URL against which its imports are resolved. */
  readonly location: string;
  /** The text without its imports of types. */
  readonly code: string;
  readonly digest: string;
  /** The specifiers that are not relative. Like `imports`, it may include text from comments. */
  readonly packages: readonly string[];
  readonly imports: readonly RelativeImport[];
}

export interface RelativeImport {
  readonly written: string;
  /** The file that exists. In TypeScript, its extension may differ from the written one. */
  readonly found: string | undefined;
}

/**
 * Returns the readable files of a job by the URL that imports them, each after its importer.
 * Journals and other machines compare the digests in this order, so neither may change.
 */
export function jobFiles(entry: string): ReadonlyMap<string, JobFile> {
  const files = new Map<string, JobFile>();
  const urls = new Set([entry]);
  for (const url of urls) {
    const bytes = readBytes(url);
    if (bytes === undefined) continue;
    const file = scanned(bytes, realUrl(url));
    files.set(url, file);
    for (const { found } of file.imports) if (found) urls.add(found);
  }
  return files;
}

/** Resolves symbolic links as Node.js does for a module. Other URLs than a file's are unchanged. */
export function realUrl(url: string): string {
  const flags = [...process.execArgv, process.env["NODE_OPTIONS"]].join(" ");
  if (PRESERVE_FLAG.test(flags) || process.env["NODE_PRESERVE_SYMLINKS"] === "1") return url;
  try {
    const parsed = new URL(url);
    return pathToFileURL(realpathSync(parsed)).href + parsed.search + parsed.hash;
  } catch {
    return url;
  }
}

function scanned(bytes: Buffer, location: string): JobFile {
  // Data has no imports, and can be large.
  const code = location.endsWith(".json") ? "" : bytes.toString().replace(TYPE_IMPORT, "");
  const specifiers = Array.from(code.matchAll(SPECIFIER), ([, each]) => each!);
  return {
    location,
    code,
    digest: createHash("sha256").update(bytes).digest("base64url").slice(0, DIGEST_LENGTH),
    packages: specifiers.filter((each) => !each.startsWith(".")),
    imports: specifiers
      .filter((each) => each.startsWith("."))
      .map((each) => relativeImport(new URL(each, location).href)),
  };
}

function relativeImport(written: string): RelativeImport {
  const completed = SUFFIXES.map((suffix) => written.replace(/\/$/, "") + suffix);
  return { written, found: [written, written.replace(/js$/, "ts"), ...completed].find(isFile) };
}

function isFile(url: string): boolean {
  try {
    return statSync(new URL(url)).isFile();
  } catch {
    return false;
  }
}

function readBytes(url: string): Buffer | undefined {
  try {
    return readFileSync(new URL(url));
  } catch {
    return undefined; // It is not a file, or loading it reports the error.
  }
}
