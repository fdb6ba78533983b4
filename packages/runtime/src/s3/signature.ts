import { createHash, createHmac } from "node:crypto";

/** The credentials that sign requests. */
export interface S3Credentials {
  readonly accessKeyId: string;
  readonly secretAccessKey: string;
  /** Required for temporary credentials. */
  readonly sessionToken?: string;
}

/** A request before it is signed. */
export interface UnsignedRequest {
  readonly method: string;
  /**
   * The path and the query are signed verbatim. Encode them with `percentEncoded` and
   * `queryString`.
   */
  readonly url: URL;
  /** Header names must be lowercase. All headers are signed. */
  readonly headers: Readonly<Record<string, string>>;
  /** The hex-encoded SHA-256 of the body. */
  readonly sha256: string;
}

/**
 * Returns a request's headers together with its AWS Signature Version 4, with the payload signed as
 * a single chunk.
 *
 * Source: "Signature Calculations for the Authorization Header", Amazon S3 API Reference.
 *
 * @param atMs The time in ms since 1970. Servers allow a clock skew of 15 minutes.
 */
export function signedHeaders(
  { method, url, headers, sha256 }: UnsignedRequest,
  { accessKeyId, secretAccessKey, sessionToken }: S3Credentials,
  region: string,
  atMs: number,
): Record<string, string> {
  const time = new Date(atMs).toISOString().replaceAll(/[-:]|\.\d+/g, "");
  const all: Record<string, string> = {
    ...headers,
    "x-amz-content-sha256": sha256,
    "x-amz-date": time,
    ...(sessionToken !== undefined && { "x-amz-security-token": sessionToken }),
  };
  const lines = Object.entries({ ...all, host: url.host }).sort(byName);
  const names = lines.map(([name]) => name).join(";");
  const canonical = [
    method,
    url.pathname,
    url.search.slice(1),
    ...lines.map(([name, value]) => `${name}:${value.trim()}`),
    "",
    names,
    sha256,
  ].join("\n");
  const scope = [time.slice(0, 8), region, "s3", "aws4_request"];
  const text = ["AWS4-HMAC-SHA256", time, scope.join("/"), sha256Of(canonical)].join("\n");
  const key = scope.reduce<string | Buffer>(hmac, `AWS4${secretAccessKey}`);
  const credential = [accessKeyId, ...scope].join("/");
  const signature = hmac(key, text).toString("hex");
  const authorization = `AWS4-HMAC-SHA256 Credential=${credential}, SignedHeaders=${names}, Signature=${signature}`;
  return { ...all, authorization };
}

/** Returns the canonical query string that the signature requires. */
export function queryString(query: Readonly<Record<string, string>>): string {
  return Object.entries(query)
    .map(([name, value]): [string, string] => [percentEncoded(name), percentEncoded(value)])
    .sort(byName)
    .map(([name, value]) => `${name}=${value}`)
    .join("&");
}

/** Encodes all but letters, digits and `-._~`. @throws {URIError} for a lone surrogate. */
export function percentEncoded(text: string): string {
  return encodeURIComponent(text).replaceAll(
    /[!'()*]/g,
    (character) => `%${character.charCodeAt(0).toString(16).toUpperCase()}`,
  );
}

function byName([a]: readonly [string, string], [b]: readonly [string, string]): number {
  return a < b ? -1 : 1;
}

function sha256Of(text: string): string {
  return createHash("sha256").update(text).digest("hex");
}

function hmac(key: string | Buffer, text: string): Buffer {
  return createHmac("sha256", key).update(text).digest();
}
