import { critical, is, type OptionRules, secret } from "@quorate/runtime/options";
import { KvError, validate } from "../kv-error.ts";
import { directoryObjects } from "./directory-objects.ts";
import type { ObjectStore } from "./object-store.ts";
import { S3_ADDRESSING, s3Objects, type S3Options } from "./s3-objects.ts";
import type { S3Credentials } from "./s3-signature.ts";

type Environment = Readonly<Record<string, string | undefined>>;

/** Options for `objectsAt`. */
export interface LocationOptions {
  /**
   * The environment variables. AWS's credential provider always reads `process.env`.
   *
   * @default process.env
   */
  readonly env?: Environment;
}

const RULES: OptionRules<LocationOptions> = {
  env: critical(secret(is.object()), ["environment"]),
};
const URL_PARTS = /^([a-z][a-z\d+.-]+):\/\/([^/]*)\/?(.*)$/is;

/**
 * Returns the object store for a directory or for `s3://BUCKET/PREFIX`. The prefix and a trailing
 * slash are optional. A bucket is configured by these environment variables:
 *
 * - `AWS_REGION` or `AWS_DEFAULT_REGION`. The default is `us-east-1`.
 * - `AWS_ENDPOINT_URL_S3` or `AWS_ENDPOINT_URL`. The default is Amazon S3 in that region.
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
  const { env = process.env } = validate.options("objectsAt", options, RULES);
  const [, scheme, bucket = "", path = ""] = URL_PARTS.exec(location) ?? [];
  if (scheme === undefined) return directoryObjects(location);
  if (scheme.toLowerCase() !== "s3") {
    const message = `unsupported location ${scheme}://; use a directory or s3://BUCKET/PREFIX`;
    throw new KvError("invalid-option", message);
  }
  const prefix = path === "" || path.endsWith("/") ? path : `${path}/`;
  return s3Objects({ bucket, prefix, ...serverIn(env), credentials: credentialsIn(env) });
}

function serverIn(env: Environment): Pick<S3Options, "region" | "endpoint" | "addressing"> {
  const region = firstSet(env, "AWS_REGION", "AWS_DEFAULT_REGION") ?? "us-east-1";
  const domain = region.startsWith("cn-") ? "amazonaws.com.cn" : "amazonaws.com";
  const endpoint =
    firstSet(env, "AWS_ENDPOINT_URL_S3", "AWS_ENDPOINT_URL") ?? `https://s3.${region}.${domain}`;
  const addressing = firstSet(env, "QUORATE_S3_ADDRESSING");
  if (addressing === undefined) return { region, endpoint };
  validate.argument("QUORATE_S3_ADDRESSING", addressing, S3_ADDRESSING);
  return { region, endpoint, addressing: addressing as S3Options["addressing"] };
}

function credentialsIn(env: Environment): S3Credentials | undefined {
  const accessKeyId = firstSet(env, "AWS_ACCESS_KEY_ID");
  const secretAccessKey = firstSet(env, "AWS_SECRET_ACCESS_KEY");
  if (accessKeyId === undefined && secretAccessKey === undefined) return undefined;
  if (accessKeyId === undefined || secretAccessKey === undefined) {
    const missing = accessKeyId === undefined ? "AWS_ACCESS_KEY_ID" : "AWS_SECRET_ACCESS_KEY";
    throw new KvError("invalid-option", `${missing} is not set; set both parts of the access key`);
  }
  const sessionToken = firstSet(env, "AWS_SESSION_TOKEN");
  return { accessKeyId, secretAccessKey, ...(sessionToken !== undefined && { sessionToken }) };
}

/** Returns the value of the first variable that is set and not empty. */
function firstSet(env: Environment, ...names: readonly string[]): string | undefined {
  return names.map((name) => env[name]).find(Boolean);
}
