import { FileSystemError } from "@quorate/runtime";
import {
  type ListedObject,
  listObjects,
  type S3Bucket,
  S3Error,
} from "@quorate/runtime/s3/internal";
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
 * The objects of one bucket that some paths may match, as a directory tree. A path is the part of a
 * URL after the bucket's name: empty for the root, and otherwise a slash and a key. A key may start
 * with a slash itself, and is then in a directory with an empty name.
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
    for (const object of objects.values()) {
      if (!isDirectoryMarker(object)) this.#add(`/${object.key}`);
    }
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

  exists(path: string): boolean {
    return this.#directories.has(path) || this.#objects.has(path.slice(1));
  }

  /** An empty object with the name of a directory is its marker. */
  isDirectory(path: string): boolean {
    if (!this.#directories.has(path)) return false;
    if (!this.#objects.get(path.slice(1))?.bytes) return true;
    throw new Error(`${this.#url(path)} is both an object and a directory; rename one of them`);
  }

  list(directory: string): string[] {
    const result = this.#unsettled.find((prefix) => `${directory}/`.startsWith(`/${prefix}`));
    if (result !== undefined) {
      throw new Error(
        `the commit of ${this.#url(`/${result}`)} is unfinished; wait for the job that writes it, or ` +
          "run that job again if it has crashed",
      );
    }
    return [...(this.#directories.get(directory) ?? this.#missing(directory))].sort();
  }

  object(path: string): ListedObject {
    return this.#objects.get(path.slice(1)) ?? this.#missing(path);
  }

  #add(path: string): void {
    const slash = path.lastIndexOf("/");
    const directory = path.slice(0, slash);
    if (!this.#directories.has(directory)) this.#add(directory);
    this.#directories.getOrInsert(directory, new Set()).add(path.slice(slash + 1));
  }

  #missing(path: string): never {
    throw new FileSystemError("not-found", this.#url(path), `${this.#url(path)} does not exist`);
  }

  #url(path: string): string {
    return `s3://${this.#name}${path}`;
  }
}

async function listAll(bucket: S3Bucket, patterns: readonly string[]): Promise<Objects> {
  const matching = await listEach(patterns.map(literalPrefix), (prefix) =>
    listObjects(bucket, prefix).catch((error: unknown) => {
      // A policy for `logs/*` denies the prefix `logs`, which also covers `logs-2`.
      const mayBeDirectory = patterns.includes(prefix) && /[^/]$/.test(prefix);
      const isCut = patterns.some((each) => each !== prefix && literalPrefix(each) === prefix);
      if (!isDenied(error) || !mayBeDirectory || isCut) throw error;
      return listObjects(bucket, `${prefix}/`);
    }),
  );
  // A part of a result or of a Delta table is valid only together with the metadata above it.
  const roots = patterns.flatMap(possibleRoots);
  const metadata = await listEach(roots, (root) => listMetadata(bucket, root, matching));
  const tables = await listEach(
    roots.filter((root) => metadata.some(({ key }) => key.startsWith(root + DELTA_LOG))),
    (root) => listObjects(bucket, root),
  );
  return new Map([...tables, ...matching, ...metadata].map((object) => [object.key, object]));
}

async function listEach(
  prefixes: readonly string[],
  list: (prefix: string) => Promise<ListedObject[]>,
): Promise<ListedObject[]> {
  return (await concurrently([...new Set(prefixes)], MAX_REQUESTS, list)).flat();
}

/**
 * Lists the metadata in a directory above the input. A policy may deny that, which is an error only
 * for files of a job's result whose commit records are not among `matching`.
 */
async function listMetadata(
  bucket: S3Bucket,
  root: string,
  matching: readonly ListedObject[],
): Promise<ListedObject[]> {
  try {
    return await listObjects(bucket, `${root}_`);
  } catch (cause) {
    if (!isDenied(cause)) throw cause;
    const results = [...lastRecords(matching).keys()];
    const part = matching.find(
      ({ key }) =>
        key.startsWith(root) && hasRunId(key) && !results.some((result) => key.startsWith(result)),
    );
    if (!part) return [];
    const message =
      `${part.key} is a part of a job's result, and checking that its commit is finished needs ` +
      `the permission to list the prefix ${root}_`;
    throw new Error(message, { cause });
  }
}

function isDenied(error: unknown): boolean {
  return error instanceof S3Error && error.reason === "AccessDenied";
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
