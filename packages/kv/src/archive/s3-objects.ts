import type { IncomingMessage } from "node:http";
import { type Clock, type Random, systemClock, systemRandom } from "@quorate/runtime";
import {
  critical,
  is,
  type OptionRules,
  required,
  type Rule,
  secret,
} from "@quorate/runtime/options";
import { KvError, validate } from "../kv-error.ts";
import { awsCredentials } from "./aws-credentials.ts";
import type { ObjectStore, StoredObject } from "./object-store.ts";
import { element, notS3 } from "./s3-response.ts";
import { S3Bucket } from "./s3-bucket.ts";
import { percentEncoded, type S3Credentials } from "./s3-signature.ts";
import { upload } from "./s3-upload.ts";

/** Maximum size of an object key in UTF-8, including the prefix. */
const MAX_KEY_BYTES = 1_024;

/** The endpoints of Alibaba Cloud OSS and Tencent Cloud COS, which reject path-style requests. */
const VIRTUAL_HOSTED_ONLY = /^(?:(?:s3\.)?oss-[\w-]+\.aliyuncs|cos\.[\w-]+\.myqcloud)\.com$/;

export const S3_ADDRESSING: Rule = is.oneOf("path", "virtual-hosted");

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
}

const RULES: OptionRules<S3Options> = {
  // Secret, because an `s3://` URL with a password may be passed by mistake.
  bucket: required(
    secret({
      expected: "a bucket name of letters, digits, dots, underscores and hyphens",
      accepts: (name: unknown) => typeof name === "string" && /^[\w.-]+$/.test(name),
    }),
  ),
  prefix: critical(is.string, ["keyPrefix", "path"]),
  endpoint: required(
    secret({
      expected:
        "a URL such as https://s3.eu-central-1.amazonaws.com, without credentials or a query",
      accepts: isEndpoint,
    }),
  ),
  addressing: critical(S3_ADDRESSING, ["forcePathStyle", "pathStyle", "addressingStyle"]),
  region: required(is.nonEmptyString),
  // With a misspelled key, requests would silently be signed with the machine's own identity.
  credentials: critical(secret(is.either(is.object(), is.function)), [
    "accessKeyId",
    "secretAccessKey",
    "auth",
  ]),
  timeoutMs: is.positiveNumber,
};
const CREDENTIAL: Rule = secret({
  expected: "a string of printable ASCII without spaces",
  accepts: (value: unknown) => typeof value === "string" && /^[!-~]+$/.test(value),
});

/** Optional dependencies of `s3Objects`. */
export interface S3Dependencies {
  /** Provides the timestamp of each signature, and the retry timers. @default systemClock */
  readonly clock?: Clock;
  /** Randomizes the delays between retries. @default systemRandom */
  readonly random?: Random;
}

/**
 * Stores objects in a bucket of Amazon S3 or a compatible server. Transient failures, such as
 * throttling or a lost connection, are retried for about half a minute.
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
export function s3Objects(
  options: S3Options,
  { clock = systemClock, random = systemRandom }: S3Dependencies = {},
): ObjectStore {
  const checked = validate.options("s3Objects", options, RULES);
  const { prefix = "", region, credentials = awsCredentials(region), timeoutMs = 60_000 } = checked;
  const bucket = new S3Bucket(
    {
      bucket: checked.bucket,
      region,
      url: bucketUrl(checked),
      credentials: async () =>
        validCredentials(typeof credentials === "function" ? await credentials() : credentials),
      timeoutMs,
    },
    clock,
    random,
  );
  return {
    list: () => list(bucket, prefix),
    put: async (object, chunks) => upload(bucket, keyOf(prefix, object), chunks),
    get: (object) => read(bucket, prefix, object),
    remove: async (object) => {
      const request = { method: "DELETE", key: keyOf(prefix, object) } as const;
      await bucket.fetchText(request).catch((error: unknown) => {
        if (!(error instanceof KvError && error.code === "not-found")) throw error;
      });
    },
  };
}

/** Returns the URL of the bucket's root, which ends with a slash. */
export function bucketUrl(options: Pick<S3Options, "bucket" | "endpoint" | "addressing">): URL {
  const url = new URL(options.endpoint);
  const usual = VIRTUAL_HOSTED_ONLY.test(url.hostname) ? "virtual-hosted" : "path";
  const { bucket, addressing = usual } = options;
  const root = url.pathname.replace(/\/$/, "");
  if (addressing === "path") {
    url.pathname = `${root}/${bucket}/`;
    return url;
  }
  const hostname = `${bucket}.${url.hostname}`;
  url.hostname = hostname;
  url.pathname = `${root}/`;
  // The setter ignores an invalid host name, and converts uppercase letters.
  if (url.hostname === hostname) return url;
  const requirement = "a lowercase bucket name and an endpoint that is not an IP address";
  const message = `virtual-hosted addressing needs ${requirement}; got ${hostname}`;
  throw new KvError("invalid-option", message);
}

async function list(bucket: S3Bucket, prefix: string): Promise<readonly StoredObject[]> {
  const objects: StoredObject[] = [];
  const query = { "encoding-type": "url", "list-type": "2", prefix };
  let token: string | undefined;
  do {
    const from = token !== undefined && { "continuation-token": token };
    const { text } = await bucket.fetchText({
      method: "GET",
      key: "",
      query: { ...query, ...from },
    });
    const isTruncated = element(text, "IsTruncated");
    if (isTruncated === undefined) throw notS3("did not return an object listing");
    const isEncoded = element(text, "EncodingType") === "url";
    for (const [contents] of text.matchAll(/<Contents>.*?<\/Contents>/gs)) {
      const object = parseListEntry(contents, prefix, isEncoded);
      // Other tools create an object named like the prefix as a directory marker.
      if (object.name !== "") objects.push(object);
    }
    const next = isTruncated === "true" ? element(text, "NextContinuationToken") : undefined;
    if (isTruncated === "true" && (next === undefined || next === token)) {
      throw notS3("returned a truncated listing without a new continuation token");
    }
    token = next;
  } while (token !== undefined);
  return objects.sort((a, b) => (a.name < b.name ? -1 : 1));
}

function parseListEntry(xml: string, prefix: string, isEncoded: boolean): StoredObject {
  let key = element(xml, "Key");
  try {
    // URL-encoded listings represent a space as a plus sign.
    if (isEncoded) key &&= decodeURIComponent(key.replaceAll("+", " "));
  } catch {
    throw notS3("listed an object whose name is not URL-encoded");
  }
  const bytes = Number(element(xml, "Size"));
  if (!key?.startsWith(prefix) || !Number.isSafeInteger(bytes)) {
    throw notS3("listed an object without a size, or outside the requested prefix");
  }
  return { name: key.slice(prefix.length), bytes };
}

/** Downloads an object, and resumes after a broken connection if the object is unchanged. */
async function* read(bucket: S3Bucket, prefix: string, name: string): AsyncGenerator<Uint8Array> {
  const request = { method: "GET", key: keyOf(prefix, name) } as const;
  const attempts = bucket.attempts(request);
  let response = await bucket.open(request);
  const { etag, "content-length": length } = response.headers;
  if (etag === undefined || length === undefined) {
    response.destroy();
    throw notS3("returned an object without a length or an ETag");
  }
  const bytes = Number(length);
  for (let at = 0; ;) {
    let failure: unknown = new Error("the response ended before the end of the object");
    try {
      for await (const chunk of response as AsyncIterable<Buffer>) {
        at += chunk.length;
        attempts.progressed();
        yield chunk;
      }
    } catch (error) {
      failure = error;
    }
    if (at === bytes) return;
    await attempts.failed(failure);
    const headers = { range: `bytes=${at}-`, "if-match": etag };
    response = await bucket.open({ ...request, headers });
    requireResumed(response, etag, at);
  }
}

function requireResumed(response: IncomingMessage, etag: string, at: number): void {
  const range = response.headers["content-range"];
  if (response.headers.etag === etag && range?.startsWith(`bytes ${at}-`)) return;
  response.destroy();
  const why = "the object was replaced during the download, or the server cannot resume it";
  throw new KvError("refused", `${why}. Read it again`);
}

function keyOf(prefix: string, name: string): string {
  const key = prefix + name;
  const rule = (requirement: string): KvError =>
    new KvError(
      "invalid-option",
      `an object's name must ${requirement}, not ${JSON.stringify(key)}`,
    );
  if (name === "") throw rule("not be empty");
  if (Buffer.byteLength(key) > MAX_KEY_BYTES) throw rule(`have at most ${MAX_KEY_BYTES} bytes`);
  if (key.split("/").some((part) => part === "." || part === ".."))
    throw rule("have no path segment . or ..");
  try {
    percentEncoded(key);
  } catch {
    throw rule("be valid Unicode");
  }
  return key;
}

function isEndpoint(endpoint: unknown): boolean {
  if (typeof endpoint !== "string" && !(endpoint instanceof URL)) return false;
  if (!URL.canParse(String(endpoint))) return false;
  const { protocol, username, password, search, hash } = new URL(endpoint);
  return /^https?:$/.test(protocol) && username + password + search + hash === "";
}

/** Validates credentials before they go into headers, for example against a trailing newline. */
function validCredentials(credentials: S3Credentials): S3Credentials {
  validate.argument("credentials", credentials, secret(is.object()));
  const { accessKeyId, secretAccessKey, sessionToken } = credentials;
  validate.argument("credentials.accessKeyId", accessKeyId, CREDENTIAL);
  validate.argument("credentials.secretAccessKey", secretAccessKey, CREDENTIAL);
  if (sessionToken !== undefined) {
    validate.argument("credentials.sessionToken", sessionToken, CREDENTIAL);
  }
  return credentials;
}
