import { existsSync } from "node:fs";
import { homedir } from "node:os";
import { join } from "node:path";
import { VARIABLE_ADVICE } from "./advice.ts";
import { type BucketOptions, DEFAULT_REGION, type LoadSdk } from "./connection.ts";
import type { S3Credentials } from "./credentials.ts";
import { type Addressing, isPathStyle, S3_ADDRESSING, S3_BUCKET, S3_ENDPOINT } from "./location.ts";
import { S3Error, validate } from "./s3-error.ts";

export type Environment = Readonly<Record<string, string | undefined>>;

/**
 * Configures a bucket from AWS's environment variables, and leaves the rest to the SDK, which reads
 * the profile. Unless a variable names an endpoint, requests follow the bucket to its region.
 *
 * @throws {S3Error} `invalid-option`.
 */
export function bucketIn(env: Environment, bucket: string, loadSdk: LoadSdk): BucketOptions {
  // Without a profile, the SDK would wait for the metadata service of EC2 to name a region.
  const hasProfiles = existsSync(
    firstSet(env, "AWS_CONFIG_FILE") ?? join(homedir(), ".aws", "config"),
  );
  const region =
    firstSet(env, "AWS_REGION", "AWS_DEFAULT_REGION") ?? (hasProfiles ? undefined : DEFAULT_REGION);
  const endpoint = firstSet(env, "AWS_ENDPOINT_URL_S3", "AWS_ENDPOINT_URL");
  const addressing = firstSet(env, "QUORATE_S3_ADDRESSING") as Addressing | undefined;
  validate.argument("bucket", bucket, S3_BUCKET);
  if (addressing !== undefined)
    validate.argument("QUORATE_S3_ADDRESSING", addressing, S3_ADDRESSING);
  if (endpoint !== undefined) validate.argument("AWS_ENDPOINT_URL", endpoint, S3_ENDPOINT);
  return {
    bucket,
    endpoint,
    isPathStyle: isPathStyle(bucket, endpoint, addressing),
    region,
    followsRegion: endpoint === undefined,
    credentials: credentialsIn(env),
    advice: VARIABLE_ADVICE,
    loadSdk,
  };
}

function credentialsIn(env: Environment): S3Credentials | undefined {
  const accessKeyId = firstSet(env, "AWS_ACCESS_KEY_ID");
  const secretAccessKey = firstSet(env, "AWS_SECRET_ACCESS_KEY");
  if (accessKeyId === undefined && secretAccessKey === undefined) return undefined;
  if (accessKeyId === undefined || secretAccessKey === undefined) {
    const missing = accessKeyId === undefined ? "AWS_ACCESS_KEY_ID" : "AWS_SECRET_ACCESS_KEY";
    throw new S3Error("invalid-option", `${missing} is not set; set both parts of the access key`);
  }
  const sessionToken = firstSet(env, "AWS_SESSION_TOKEN");
  return { accessKeyId, secretAccessKey, ...(sessionToken !== undefined && { sessionToken }) };
}

/** Returns the value of the first variable that is set and not empty. */
function firstSet(env: Environment, ...names: readonly string[]): string | undefined {
  return names.map((name) => env[name]).find(Boolean);
}
