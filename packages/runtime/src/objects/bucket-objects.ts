import type { Clock } from "../clock.ts";
import { markMaybeApplied } from "../error-brand.ts";
import type { Random } from "../random.ts";
import { S3Bucket } from "../s3/bucket.ts";
import type { BucketOptions } from "../s3/connection.ts";
import { download } from "../s3/download.ts";
import { listObjects } from "../s3/list-objects.ts";
import { keyOf } from "../s3/location.ts";
import { ifNotFound, S3Error } from "../s3/s3-error.ts";
import { upload } from "../s3/upload-stream.ts";
import { systemClock } from "../system-clock.ts";
import { systemRandom } from "../system-random.ts";
import type { ObjectStore, StoreErrorClass } from "./object-store.ts";

interface Settings {
  /** Prepended to every name, and omitted from listings. */
  readonly prefix?: string | undefined;
  /** Whether listings omit the names that have a slash, which the server then skips. */
  readonly isFlat?: boolean | undefined;
  /** Ends all requests, which reject with its reason. */
  readonly signal?: AbortSignal | undefined;
  readonly clock?: Clock | undefined;
  readonly random?: Random | undefined;
}

/**
 * Returns the objects of a bucket, without any I/O. Every `S3Error`, also one of `configure`, becomes
 * a `StoreError`.
 */
export function bucketObjects(
  configure: () => BucketOptions,
  { prefix = "", isFlat, signal, clock = systemClock, random = systemRandom }: Settings,
  StoreError: StoreErrorClass = S3Error,
): ObjectStore {
  function rethrow(error: unknown): never {
    if (!(error instanceof S3Error)) throw error;
    const { code, message, cause } = error;
    const converted = new StoreError(code, message, cause === undefined ? {} : { cause });
    throw error.mayHaveBeenApplied ? markMaybeApplied(converted) : converted;
  }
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
      const objects = await listObjects(bucket, prefix, isFlat).catch(rethrow);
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
