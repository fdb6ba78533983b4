import { FileSystemError } from "@quorate/runtime";
import { type ListedObject, listObjects, type S3Bucket } from "@quorate/runtime/s3/internal";
import { concurrently } from "../concurrently.ts";
import { MAX_REQUESTS } from "./buckets.ts";
import { hasRunId, isDirectoryMarker, lastRecords } from "./object-names.ts";

/** A result that changes between each two of this many listings is being replaced. */
const MAX_LISTINGS = 4;
/** The first character of a key that may not match itself. */
const GLOB_START = /[!+@]?[*?[{("\\|]/;
const DELTA_LOG = "_delta_log/";

type Objects = ReadonlyMap<string, ListedObject>;

/**
 * The objects of one bucket that some paths may match, as a directory tree. A directory is named by
 * a key without its last slash, and the root by the empty key.
 */
export class BucketListing {
  readonly #objects: Objects;
  readonly #directories = new Map<string, Set<string>>([["", new Set()]]);
  /** The prefixes of the results whose files may belong to two commits. */
  readonly #unsettled: readonly string[];
  readonly #name: string;

  private constructor(name: string, objects: Objects, unsettled: readonly string[]) {
    this.#name = name;
    this.#objects = objects;
    this.#unsettled = unsettled;
    for (const object of objects.values()) if (!isDirectoryMarker(object)) this.#add(object.key);
  }

  /**
   * Lists what `patterns` (keys, directories and globs) may match. A listing is not a snapshot, so
   * one that finds a job's result is repeated until two agree on it.
   */
  static async of(
    name: string,
    bucket: S3Bucket,
    patterns: readonly string[],
  ): Promise<BucketListing> {
    let objects = await listAll(bucket, patterns);
    let changed: readonly string[] = [];
    // The first commit to a prefix can create its record in a page that was already listed.
    let mayChange = lastRecords(objects.values()).size > 0 || [...objects.keys()].some(hasRunId);
    for (let listings = 1; mayChange && listings < MAX_LISTINGS; listings++) {
      const earlier = objects;
      objects = await listAll(bucket, patterns);
      changed = changedResults(earlier, objects);
      mayChange = changed.length > 0;
    }
    const unfinished = [...lastRecords(objects.values()).values()].filter(({ bytes }) => bytes > 0);
    return new BucketListing(name, objects, [
      ...changed,
      ...unfinished.map(({ directory }) => directory),
    ]);
  }

  exists(key: string): boolean {
    return this.#directories.has(key) || this.#objects.has(key);
  }

  /** An empty object with the name of a directory is its marker. */
  isDirectory(key: string): boolean {
    if (!this.#directories.has(key)) return false;
    if (!this.#objects.get(key)?.bytes) return true;
    throw new Error(`${this.#url(key)} is both an object and a directory; rename one of them`);
  }

  list(directory: string): string[] {
    const result = this.#unsettled.find((prefix) => `${directory}/`.startsWith(prefix));
    if (result !== undefined) {
      throw new Error(
        `the commit of ${this.#url(result)} is unfinished; wait for the job that writes it, or ` +
          "run that job again if it has crashed",
      );
    }
    return [...(this.#directories.get(directory) ?? this.#missing(directory))].sort();
  }

  object(key: string): ListedObject {
    return this.#objects.get(key) ?? this.#missing(key);
  }

  #add(key: string): void {
    const slash = key.lastIndexOf("/");
    // The directory above a key that starts with a slash would have the root's name.
    if (slash === 0) return;
    const directory = key.slice(0, Math.max(0, slash));
    const names = this.#directories.get(directory) ?? new Set();
    if (!this.#directories.has(directory)) this.#add(directory);
    this.#directories.set(directory, names.add(key.slice(slash + 1)));
  }

  #missing(key: string): never {
    throw new FileSystemError("not-found", this.#url(key), `${this.#url(key)} does not exist`);
  }

  #url(key: string): string {
    return `s3://${this.#name}/${key}`;
  }
}

async function listAll(bucket: S3Bucket, patterns: readonly string[]): Promise<Objects> {
  const list = async (prefixes: readonly string[]): Promise<ListedObject[]> => {
    const pages = await concurrently([...new Set(prefixes)], MAX_REQUESTS, (prefix) =>
      listObjects(bucket, prefix),
    );
    return pages.flat();
  };
  const matching = await list(patterns.map(literalPrefix));
  // A part of a result or of a Delta table is valid only together with the metadata above it.
  const roots = patterns.flatMap(possibleRoots);
  const metadata = await list(roots.map((root) => `${root}_`));
  const tables = await list(
    roots.filter((root) => metadata.some(({ key }) => key.startsWith(root + DELTA_LOG))),
  );
  return new Map([...tables, ...matching, ...metadata].map((object) => [object.key, object]));
}

function literalPrefix(pattern: string): string {
  return pattern.slice(0, GLOB_START.exec(pattern)?.index);
}

/**
 * Returns the directories above the pattern's literal prefix that may be the root of its table. It
 * goes up through partition directories (`name=value`), and through a last segment that a glob has
 * cut short. For `sales/day=1/*.csv`, that is `sales/`.
 */
function possibleRoots(pattern: string): string[] {
  const prefix = literalPrefix(pattern);
  const segments = prefix.split("/");
  const roots: string[] = [];
  const isCut = prefix !== pattern && segments.at(-1) !== "";
  if (segments.at(-1) === "") segments.pop();
  for (let isPart = isCut; segments.length > 0; isPart = false) {
    if (!segments.pop()!.includes("=") && !isPart) break;
    roots.push(segments.map((segment) => `${segment}/`).join(""));
  }
  return roots;
}

/** Returns the prefixes of the results in which the two listings differ. */
function changedResults(earlier: Objects, later: Objects): string[] {
  const differing = [...earlier.keys(), ...later.keys()].filter(
    (key) => earlier.get(key)?.etag !== later.get(key)?.etag,
  );
  return [...lastRecords(later.values()).keys()].filter((directory) =>
    differing.some((key) => key.startsWith(directory)),
  );
}
