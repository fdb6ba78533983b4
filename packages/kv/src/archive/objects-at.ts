import type { ObjectStore } from "@quorate/runtime";
import { bucketObjects } from "@quorate/runtime/objects/internal";
import { is, type OptionRules, secret } from "@quorate/runtime/options/internal";
import { bucketIn, parseLocation } from "@quorate/runtime/s3/internal";
import { KvError, validate } from "../kv-error.ts";
import { directoryObjects } from "./directory-objects.ts";
import { loadSdk } from "./load-sdk.ts";

type Environment = Readonly<Record<string, string | undefined>>;

/** Options for `objectsAt`. */
export interface LocationOptions {
  /**
   * The environment variables. AWS's credential provider always reads `process.env`.
   *
   * @default process.env
   */
  readonly env?: Environment;
  /** Ends the calls to a bucket. See `S3Options.signal`. */
  readonly signal?: AbortSignal | undefined;
}

const RULES: OptionRules<LocationOptions> = {
  env: secret(is.object()),
  signal: is.abortSignal,
};

/**
 * Returns the object store for a directory or for `s3://BUCKET/PREFIX`. The prefix and a trailing
 * slash are optional. A bucket needs the package `@aws-sdk/client-s3`, and is configured by these
 * environment variables:
 *
 * - `AWS_REGION` or `AWS_DEFAULT_REGION`. The default is `us-east-1`.
 * - `AWS_ENDPOINT_URL_S3` or `AWS_ENDPOINT_URL`. The default is Amazon S3, which finds the region of
 *   a bucket by itself.
 * - `AWS_ACCESS_KEY_ID`, `AWS_SECRET_ACCESS_KEY` and `AWS_SESSION_TOKEN`. Without them, AWS's
 *   credential provider is used. See `S3Options.credentials`.
 * - `QUORATE_S3_ADDRESSING`. See `S3Options.addressing`.
 *
 * `s3://BUCKET//` selects the prefix `/`. In a directory, subdirectories and unrelated files are
 * ignored.
 *
 * @throws {KvError} `invalid-option`.
 */
export function objectsAt(location: string, options?: LocationOptions): ObjectStore {
  validate.argument("location", location, is.nonEmptyString);
  const { env = process.env, signal } = validate.options("objectsAt", options, RULES);
  const parsed = parseLocation(location, (message) => {
    throw new KvError("invalid-option", message);
  });
  if (!parsed) return directoryObjects(location);
  const { bucket, prefix } = parsed;
  return bucketObjects(() => bucketIn(env, bucket, loadSdk), { prefix, signal }, KvError);
}
