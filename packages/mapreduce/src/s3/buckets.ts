import { systemClock, systemRandom } from "@quorate/runtime";
import { bucketIn, type Environment, type LoadSdk, S3Bucket } from "@quorate/runtime/s3/internal";

/** The number of small requests that planning or a commit has in flight. */
export const MAX_REQUESTS = 16;

/** Not a literal in the call, where a bundler would require this optional dependency. */
const SDK = "@aws-sdk/client-s3";
const loadSdk: LoadSdk = () =>
  import(/* webpackIgnore: true */ /* @vite-ignore */ SDK) as ReturnType<LoadSdk>;

export interface S3Path {
  readonly bucket: string;
  /** Verbatim: an `s3://` URL has no percent-encoding, query or relative segments. */
  readonly key: string;
}

/** Returns `undefined` for anything but an `s3://` URL. */
export function s3PathOf(url: string): S3Path | undefined {
  const [, bucket, key] = /^s3:\/\/([^/]*)\/?(.*)$/is.exec(url) ?? [];
  return bucket === undefined ? undefined : { bucket, key: key! };
}

/** Returns the variables that configure S3. They include secrets. */
export function s3Settings(): Environment {
  return Object.fromEntries(
    Object.entries(process.env).filter(([name]) => /^(AWS|QUORATE_S3)_/.test(name)),
  );
}

/** A client remembers its bucket's region and its credentials, as long as the settings last. */
let clients = { settings: "", buckets: new Map<string, S3Bucket>() };

/** @throws {S3Error} `invalid-option`. The message omits the name, which may hold a secret. */
export function bucketNamed(
  name: string,
  signal: AbortSignal | undefined,
  env: Environment = s3Settings(),
): S3Bucket {
  const settings = JSON.stringify(env);
  if (clients.settings !== settings) clients = { settings, buckets: new Map() };
  const bucket = clients.buckets.getOrInsertComputed(
    name,
    () => new S3Bucket(bucketIn(env, name, loadSdk), systemClock, systemRandom),
  );
  return bucket.until(signal);
}
