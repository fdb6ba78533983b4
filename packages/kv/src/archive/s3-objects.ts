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
import type { ObjectStore, StoredObject } from "./object-store.ts";
import { element, notS3 } from "./s3-response.ts";
import { S3Bucket } from "./s3-bucket.ts";
import { percentEncoded, type S3Credentials } from "./s3-signature.ts";
import { upload } from "./s3-upload.ts";

/** Maximum size of an object key in UTF-8, including the prefix. */
const MAX_KEY_BYTES = 1_024;

export interface S3Options {
  /** The name of an existing bucket. */
  readonly bucket: string;
  /** Prepended to every object name in the bucket, and omitted from listings. @default "" */
  readonly prefix?: string;
  /** The server's URL: `https://s3.eu-central-1.amazonaws.com`, or any S3-compatible server. */
  readonly endpoint: string;
  /** The bucket's region, as the server names it. */
  readonly region: string;
  /**
   * The credentials, or a function that is called for each request so that they can be rotated. If
   * the function throws, the call rejects with that error.
   */
  readonly credentials: S3Credentials | (() => Promise<S3Credentials>);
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
  region: required(is.nonEmptyString),
  credentials: required(secret(is.either(is.object(), is.function))),
  timeoutMs: is.positiveNumber,
};
const CREDENTIAL: Rule = secret({
  expected: "a string of printable ASCII without spaces",
  accepts: (value: unknown) => typeof value === "string" && /^[!-~]+$/.test(value),
});

export interface S3Dependencies {
  /** Its `wallTime` is the timestamp of each signature. @default systemClock */
  readonly clock?: Clock;
  /** @default systemRandom */
  readonly random?: Random;
}

/**
 * Stores objects in a bucket of Amazon S3 or a compatible server. Transient failures, such as
 * throttling or a lost connection, are retried for about half a minute.
 *
 * The methods fail with a `KvError`: `unavailable` after the last retry, `refused` with advice for
 * a permanent error, and `invalid-option` for a name that S3 does not allow.
 *
 * @throws {KvError} `invalid-option`.
 */
export function s3Objects(
  options: S3Options,
  { clock = systemClock, random = systemRandom }: S3Dependencies = {},
): ObjectStore {
  const checked = validate.options("s3Objects", options, RULES);
  const { prefix = "", region, credentials, timeoutMs = 60_000 } = checked;
  const bucket = new S3Bucket(
    {
      bucket: checked.bucket,
      region,
      endpoint: new URL(checked.endpoint),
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
      const key = element(contents, "Key")!;
      // URL-encoded listings represent a space as a plus sign.
      const object = isEncoded ? decodeURIComponent(key.replaceAll("+", " ")) : key;
      // Other tools create an object named like the prefix as a directory marker.
      if (object === prefix) continue;
      objects.push({ name: object.slice(prefix.length), bytes: Number(element(contents, "Size")) });
    }
    const next = isTruncated === "true" ? element(text, "NextContinuationToken") : undefined;
    if (isTruncated === "true" && (next === undefined || next === token)) {
      throw notS3("returned a truncated listing without a new continuation token");
    }
    token = next;
  } while (token !== undefined);
  return objects.sort((a, b) => (a.name < b.name ? -1 : 1));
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
  const rule = (what: string): KvError =>
    new KvError("invalid-option", `an object's name must ${what}, not ${JSON.stringify(key)}`);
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
