/** The places for scheduled backups: a directory or an S3 bucket. */
import { join } from "node:path";
import { Readable } from "node:stream";
import {
  type Clock,
  type FileSystem,
  makeDurableDirectory,
  type ObjectStore,
  type Random,
} from "@quorate/runtime";
import { ifExists, replaceFile } from "@quorate/runtime/internal";
import { bucketObjects, UNFINISHED } from "@quorate/runtime/objects/internal";
import { messageOf } from "@quorate/runtime/options/internal";
import {
  bucketIn,
  type BucketOptions,
  type LoadSdk,
  parseLocation,
} from "@quorate/runtime/s3/internal";
import { randomId } from "../../core/random-id.ts";
import { ReplicationError } from "../../replication-error.ts";
import { StagedFile } from "./staged-file.ts";

export interface BackupStore {
  list(): Promise<string[]>;
  /** Lets `create` write a new file. Only if that succeeds does it get the name, durably. */
  put(name: string, create: (path: string) => Promise<void>): Promise<void>;
  /** Creates an empty file, durably. */
  mark(name: string): Promise<void>;
  /** Lets `read` use a backup as a file of the node's file system. */
  get<Result>(name: string, read: (path: string) => Promise<Result>): Promise<Result>;
  remove(name: string): Promise<void>;
}

export interface StoreParts {
  readonly fileSystem: FileSystem;
  /** The node's data directory. */
  readonly directory: string;
  readonly clock: Clock;
  readonly random: Random;
  /** Ends the requests to a bucket. */
  readonly signal: AbortSignal;
}

/** Does no I/O. @throws {ReplicationError} `invalid-option`. */
export function openStore(location: string, parts: StoreParts): BackupStore {
  const parsed = parseLocation(location, reject);
  if (!parsed) return directoryStore(parts.fileSystem, location);
  try {
    const configure = (): BucketOptions => bucketIn(process.env, parsed.bucket, loadSdk);
    return stagedStore(
      bucketObjects(configure, { ...parts, prefix: parsed.prefix, isFlat: true }),
      parts,
    );
  } catch (error) {
    return reject(`cannot use the location of the backups: ${messageOf(error)}`);
  }
}

/** @throws {ReplicationError} `invalid-option`. */
export function isBucket(location: string): boolean {
  return parseLocation(location, reject) !== undefined;
}

/** Lets a node fail at its start, and not at its first backup. */
export async function requireS3Client(locations: readonly (string | undefined)[]): Promise<void> {
  if (locations.some((location) => location && isBucket(location))) await loadSdk();
}

const loadSdk: LoadSdk = async () => {
  // Bundlers accept a missing optional dependency only inside `try`.
  try {
    return await import("@aws-sdk/client-s3");
  } catch (cause) {
    const message = "backups in s3:// need a package; run npm install @aws-sdk/client-s3";
    throw new ReplicationError("invalid-option", message, { cause });
  }
};

function reject(message: string): never {
  throw new ReplicationError("invalid-option", message);
}

/** Writes and verifies each backup in place, so that the node's directory needs no room for a copy. */
export function directoryStore(fileSystem: FileSystem, directory: string): BackupStore {
  return {
    list: async () => (await ifExists(fileSystem.list(directory))) ?? [],
    async put(name, create) {
      const path = join(directory, name);
      await makeDurableDirectory(fileSystem, directory);
      try {
        await create(path + UNFINISHED);
        await fileSystem.rename(path + UNFINISHED, path);
      } catch (error) {
        await fileSystem.remove(path + UNFINISHED).catch(() => {});
        throw error;
      }
      await fileSystem.syncDirectory(directory);
    },
    mark: (name) => replaceFile(fileSystem, join(directory, name), ""),
    get: (name, read) => read(join(directory, name)),
    remove: (name) => ifExists(fileSystem.remove(join(directory, name))),
  };
}

/** Passes each backup through a file in the node's directory. */
function stagedStore(
  objects: ObjectStore,
  { fileSystem, directory, random }: StoreParts,
): BackupStore {
  const staged = (purpose: "upload" | "download"): StagedFile =>
    new StagedFile(fileSystem, directory, `${purpose}-${randomId(random)}`);
  return {
    list: async () => (await objects.list()).map(({ name }) => name),
    put: (name, create) => staged("upload").send(create, (chunks) => objects.put(name, chunks)),
    mark: (name) => objects.put(name, Readable.from([])),
    get: (name, read) => staged("download").receive(name, objects.get(name), read),
    remove: (name) => objects.remove(name),
  };
}
