import { type Clock, type Random, systemClock, systemRandom } from "@quorate/runtime";
import { is, type OptionRules, required, secret } from "@quorate/runtime/options/internal";
import {
  awsCredentials,
  type BucketOptions,
  bucketUrl,
  download,
  ifNotFound,
  keyOf,
  listObjects,
  type LoadProvider,
  OPTION_ADVICE,
  S3_ADDRESSING,
  S3_BUCKET,
  S3_ENDPOINT,
  S3Bucket,
  S3Error,
} from "@quorate/runtime/s3/internal";
import { ENVIRONMENT_RULES } from "../environment-rules.ts";
import { KvError, validate } from "../kv-error.ts";
import type { ObjectStore } from "./object-store.ts";
import { upload } from "./s3-upload.ts";

/** The credentials that sign requests. */
export interface S3Credentials {
  readonly accessKeyId: string;
  readonly secretAccessKey: string;
  /** Required for temporary credentials. */
  readonly sessionToken?: string;
}

/** Options for `s3Objects`. */
export interface S3Options {
  /** The name of an existing bucket. */
  readonly bucket: string;
  /** Prepended to every object name in the bucket, and omitted from listings. @default "" */
  readonly prefix?: string;
  /** The server's URL: `https://s3.eu-central-1.amazonaws.com`, or any S3-compatible server. */
  readonly endpoint: string;
  /**
   * The URL style: `path` is `https://ENDPOINT/BUCKET/KEY`, and `virtual-hosted` is
   * `https://BUCKET.ENDPOINT/KEY`.
   *
   * `virtual-hosted` needs a lowercase bucket name and an endpoint that is not an IP address. Over
   * HTTPS, the bucket name must have no dots.
   *
   * @default "virtual-hosted" for Alibaba Cloud OSS and Tencent Cloud COS, otherwise "path"
   */
  readonly addressing?: "path" | "virtual-hosted" | undefined;
  /**
   * The bucket's region, as the server names it.
   *
   * For a server without regions, use the one that it expects in signatures, often `us-east-1`.
   */
  readonly region: string;
  /**
   * The credentials, or a function that is called for each request so that they can be rotated. If
   * the function throws, the call rejects with that error.
   *
   * With the default, the first request fails with `invalid-option` if that package is missing, and
   * with `refused` if it finds no credentials.
   *
   * @default the environment, profile or role, through `@aws-sdk/credential-provider-node`, which
   *   you must install
   */
  readonly credentials?: S3Credentials | (() => Promise<S3Credentials>) | undefined;
  /**
   * A request is aborted and retried if its connection is idle for this long, in ms.
   *
   * @default 60_000
   */
  readonly timeoutMs?: number;
  /** Ends all calls, which reject with its reason. A `put` or `remove` may still take effect. */
  readonly signal?: AbortSignal | undefined;
}

const RULES: OptionRules<S3Options> = {
  bucket: required(S3_BUCKET),
  prefix: is.string,
  endpoint: required(S3_ENDPOINT),
  addressing: S3_ADDRESSING,
  region: required(is.nonEmptyString),
  credentials: secret(is.either(is.object(), is.function)),
  timeoutMs: is.positiveNumber,
  signal: is.abortSignal,
};

/** Optional dependencies of `s3Objects`. */
export interface S3Dependencies {
  /** Provides the timestamp of each signature, and the retry timers. @default systemClock */
  readonly clock?: Clock;
  /** Randomizes the delays between retries. @default systemRandom */
  readonly random?: Random;
}

/**
 * Stores objects in a bucket of Amazon S3 or a compatible server. Transient failures, such as
 * throttling or a lost connection, get ten attempts with about half a minute of pauses in all. Each
 * attempt can wait for `timeoutMs`, so a silent server takes ten minutes by default.
 *
 * The methods fail with a `KvError`: `unavailable` after the last retry, `refused` with advice for
 * a permanent error, and `invalid-option` for a name that S3 does not allow.
 *
 * An object appears completely or not at all, and an interrupted download resumes. A name can have
 * 1,024 bytes including the prefix, and no path segment may be `.` or `..`. Objects of 8 MiB or
 * more use a multipart upload, which takes about 100 MB of memory. Above 10 GiB, each upload part
 * grows to 1/1,400 of the bytes sent so far, and memory to a few times that.
 *
 * @throws {KvError} `invalid-option`.
 */
export function s3Objects(options: S3Options, dependencies: S3Dependencies = {}): ObjectStore {
  const checked = validate.options("s3Objects", options, RULES);
  const injected = validate.options<S3Dependencies>("s3Objects", dependencies, ENVIRONMENT_RULES);
  const { bucket, region, timeoutMs, credentials = awsCredentials(region, loadProvider) } = checked;
  const configure = (): BucketOptions => {
    const url = bucketUrl(checked);
    return { bucket, region, url, credentials, timeoutMs, advice: OPTION_ADVICE };
  };
  return bucketObjects(configure, checked, injected);
}

export const loadProvider: LoadProvider = async () => {
  // Bundlers accept a missing optional dependency only inside `try`.
  try {
    return await import("@aws-sdk/credential-provider-node");
  } catch (cause) {
    throw new Error("cannot load @aws-sdk/credential-provider-node", { cause });
  }
};

/** Returns the objects below `prefix`. Every error of the client becomes a `KvError`. */
export function bucketObjects(
  configure: () => BucketOptions,
  { prefix = "", signal }: Pick<S3Options, "prefix" | "signal">,
  { clock = systemClock, random = systemRandom }: S3Dependencies = {},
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
    await bucket.fetchText({ method: "DELETE", key: keyOf(prefix, name) }).catch(ifNotFound);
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
  throw new KvError(code, message, cause === undefined ? {} : { cause });
}
