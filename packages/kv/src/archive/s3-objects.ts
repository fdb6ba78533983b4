import type { Clock, ObjectStore, Random } from "@quorate/runtime";
import { bucketObjects } from "@quorate/runtime/objects/internal";
import { is, type OptionRules, required, secret } from "@quorate/runtime/options/internal";
import {
  type BucketOptions,
  isPathStyle,
  OPTION_ADVICE,
  S3_ADDRESSING,
  S3_BUCKET,
  S3_ENDPOINT,
} from "@quorate/runtime/s3/internal";
import { ENVIRONMENT_RULES } from "../environment-rules.ts";
import { KvError, validate } from "../kv-error.ts";
import { loadSdk } from "./load-sdk.ts";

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
   * With the default, a request fails with `refused` if no credentials are found.
   *
   * @default the environment, profile or role, as the AWS SDK finds them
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
  /** Provides the retry timers. @default systemClock */
  readonly clock?: Clock;
  /** Randomizes the delays between retries. @default systemRandom */
  readonly random?: Random;
}

/**
 * Stores objects in a bucket of Amazon S3 or a compatible server. Transient failures, such as
 * throttling or a lost connection, get ten attempts with about half a minute of pauses in all. Each
 * attempt can wait for `timeoutMs`, so a silent server takes ten minutes by default.
 *
 * Install `@aws-sdk/client-s3`, which is loaded at the first request. The methods fail with a
 * `KvError`: `unavailable` after the last retry, `refused` with advice for a permanent error, and
 * `invalid-option` if that package is missing or S3 does not allow the name.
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
  const { bucket, endpoint, addressing, region, credentials, timeoutMs } = checked;
  const configure = (): BucketOptions => ({
    bucket,
    endpoint: new URL(endpoint).href,
    isPathStyle: isPathStyle(bucket, endpoint, addressing),
    region,
    followsRegion: false,
    credentials,
    timeoutMs,
    advice: OPTION_ADVICE,
    loadSdk,
  });
  return bucketObjects(configure, { ...checked, ...injected }, KvError);
}
