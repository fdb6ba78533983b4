/** The places for scheduled backups: a directory or an S3 bucket. */
import { join } from "node:path";
import {
  type Clock,
  type FileSystem,
  FileSystemError,
  makeDurableDirectory,
  type Random,
} from "@quorate/runtime";
import { messageOf } from "@quorate/runtime/options/internal";
import {
  bucketIn,
  download,
  ifNotFound,
  keyOf,
  listObjects,
  type LoadSdk,
  parseLocation,
  S3Bucket,
  upload,
} from "@quorate/runtime/s3/internal";
import { ReplicationError } from "../../replication-error.ts";
import { removeIfPresent, StagedFile } from "./staged-file.ts";

/** The suffix of a file that is still being written, or that a crash has left. */
export const UNFINISHED = ".unfinished";

export interface BackupStore {
  list(): Promise<string[]>;
  /** Lets `create` write a new file. Only if that succeeds does it get the name, durably. */
  put(name: string, create: (path: string) => Promise<void>): Promise<void>;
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
    const options = bucketIn(process.env, parsed.bucket, loadSdk);
    const bucket = new S3Bucket(options, parts.clock, parts.random).until(parts.signal);
    return bucketStore(bucket, parsed.prefix, parts);
  } catch (error) {
    return reject(`cannot use the location of the backups: ${messageOf(error)}`);
  }
}

/** Lets a node fail at its start, and not at its first backup. */
export async function requireS3Client(locations: readonly (string | undefined)[]): Promise<void> {
  if (locations.some((location) => location && parseLocation(location, reject))) await loadSdk();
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

function directoryStore(fileSystem: FileSystem, directory: string): BackupStore {
  return {
    list: () =>
      fileSystem.list(directory).catch((error: unknown) => {
        if (error instanceof FileSystemError && error.code === "not-found") return [];
        throw error;
      }),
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
    get: (name, read) => read(join(directory, name)),
    remove: (name) => removeIfPresent(fileSystem, join(directory, name)),
  };
}

function bucketStore(
  bucket: S3Bucket,
  prefix: string,
  { fileSystem, directory }: StoreParts,
): BackupStore {
  return {
    list: async () =>
      (await listObjects(bucket, prefix)).map(({ key }) => key.slice(prefix.length)),
    put: (name, create) =>
      new StagedFile(fileSystem, directory, "upload").send(create, (chunks) =>
        upload(bucket, keyOf(prefix, name), chunks),
      ),
    get: (name, read) =>
      new StagedFile(fileSystem, directory, "download").receive(
        name,
        download(bucket, keyOf(prefix, name)),
        read,
      ),
    async remove(name) {
      await bucket.send("deleteObject", { Key: keyOf(prefix, name) }).catch(ifNotFound);
    },
  };
}
