import { type Clock, type Random, systemClock, systemRandom } from "@quorate/runtime";
import { markMaybeApplied } from "@quorate/runtime/errors/internal";
import {
  type BucketOptions,
  download,
  ifNotFound,
  keyOf,
  listObjects,
  type LoadSdk,
  S3Bucket,
  S3Error,
  upload,
} from "@quorate/runtime/s3/internal";
import { KvError } from "../kv-error.ts";
import type { ObjectStore } from "./object-store.ts";

export const loadSdk: LoadSdk = async () => {
  // Bundlers accept a missing optional dependency only inside `try`.
  try {
    return await import("@aws-sdk/client-s3");
  } catch (cause) {
    throw new Error("cannot load @aws-sdk/client-s3", { cause });
  }
};

/** Returns the objects below `prefix`. Every error of the client becomes a `KvError`. */
export function bucketObjects(
  configure: () => BucketOptions,
  { prefix = "", signal }: { readonly prefix?: string; readonly signal?: AbortSignal | undefined },
  {
    clock = systemClock,
    random = systemRandom,
  }: { readonly clock?: Clock; readonly random?: Random } = {},
): ObjectStore {
  let bucket: S3Bucket;
  try {
    bucket = new S3Bucket(configure(), clock, random).until(signal);
  } catch (error) {
    rethrow(error);
  }
  const put: ObjectStore["put"] = async (name, chunks) =>
    upload(bucket, keyOf(prefix, name), chunks);
  const remove = async (name: string): Promise<void> => {
    await bucket.send("deleteObject", { Key: keyOf(prefix, name) }).catch(ifNotFound);
  };
  return {
    async list() {
      const objects = await listObjects(bucket, prefix).catch(rethrow);
      // Other tools create an object named like the prefix as a directory marker.
      return objects
        .filter(({ key }) => key !== prefix)
        .map(({ key, bytes }) => ({ name: key.slice(prefix.length), bytes }));
    },
    put: (name, chunks) => put(name, chunks).catch(rethrow),
    async *get(name) {
      try {
        yield* download(bucket, keyOf(prefix, name));
      } catch (error) {
        rethrow(error);
      }
    },
    remove: (name) => remove(name).catch(rethrow),
  };
}

function rethrow(error: unknown): never {
  if (!(error instanceof S3Error)) throw error;
  const { code, message, cause } = error;
  const converted = new KvError(code, message, cause === undefined ? {} : { cause });
  throw error.mayHaveBeenApplied ? markMaybeApplied(converted) : converted;
}
