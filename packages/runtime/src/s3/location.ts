/** Where a bucket is, and which keys it can have. */
import { is, type Rule, secret } from "../options/rules.ts";
import { S3Error } from "./s3-error.ts";

/** Maximum size of an object key in UTF-8. */
const MAX_KEY_BYTES = 1_024;

/** The endpoints of Alibaba Cloud OSS and Tencent Cloud COS, which reject path-style requests. */
const VIRTUAL_HOSTED_ONLY = /^(?:(?:s3\.)?oss-[\w-]+\.aliyuncs|cos\.[\w-]+\.myqcloud)\.com$/;

export const S3_ADDRESSING: Rule = is.oneOf("path", "virtual-hosted");
/** Secret, because an `s3://` URL with a password may be passed by mistake. */
export const S3_BUCKET: Rule = secret({
  expected: "a bucket name of letters, digits, dots, underscores and hyphens",
  accepts: (name: unknown) => typeof name === "string" && /^[\w.-]+$/.test(name),
});
export const S3_ENDPOINT: Rule = secret({
  expected: "a URL such as https://s3.eu-central-1.amazonaws.com, without credentials or a query",
  accepts: isEndpoint,
});

const URL_PARTS = /^([a-z][a-z\d+.-]+):\/\/([^/]*)\/?(.*)$/is;

/**
 * Splits `s3://BUCKET/PREFIX`. A prefix that is not empty ends in a slash. Returns undefined for the
 * path of a directory, and calls `reject` for any other URL.
 */
export function parseLocation(
  location: string,
  reject: (message: string) => never,
): { readonly bucket: string; readonly prefix: string } | undefined {
  const [, scheme, bucket = "", path = ""] = URL_PARTS.exec(location) ?? [];
  if (scheme === undefined) return undefined;
  if (scheme.toLowerCase() !== "s3")
    reject(`unsupported location ${scheme}://; use a directory or s3://BUCKET/PREFIX`);
  return { bucket, prefix: path === "" || path.endsWith("/") ? path : `${path}/` };
}

export type Addressing = "path" | "virtual-hosted";

/**
 * Whether requests name the bucket in the path, and not in the host.
 *
 * @throws {S3Error} `invalid-option` if the bucket cannot be a part of the host.
 */
export function isPathStyle(
  bucket: string,
  endpoint: string | undefined,
  addressing: Addressing | undefined,
): boolean {
  const url = new URL(endpoint ?? "https://s3.amazonaws.com");
  if (addressing ? addressing === "path" : !VIRTUAL_HOSTED_ONLY.test(url.hostname)) return true;
  const hostname = `${bucket}.${url.hostname}`;
  url.hostname = hostname;
  // The setter ignores an invalid host name, and converts uppercase letters.
  if (url.hostname === hostname) return false;
  const requirement = "a lowercase bucket name and an endpoint that is not an IP address";
  const message = `virtual-hosted addressing needs ${requirement}; got ${hostname}`;
  throw new S3Error("invalid-option", message);
}

/** Returns the key of the object `name`. @throws {S3Error} if a URL cannot name that key. */
export function keyOf(prefix: string, name: string): string {
  const key = prefix + name;
  const rule = (requirement: string): S3Error =>
    new S3Error(
      "invalid-option",
      `an object's name must ${requirement}, not ${JSON.stringify(key)}`,
    );
  if (name === "") throw rule("not be empty");
  if (Buffer.byteLength(key) > MAX_KEY_BYTES) throw rule(`have at most ${MAX_KEY_BYTES} bytes`);
  if (key.split("/").some((part) => part === "." || part === ".."))
    throw rule("have no path segment . or ..");
  if (!key.isWellFormed()) throw rule("be valid Unicode");
  return key;
}

function isEndpoint(endpoint: unknown): boolean {
  if (typeof endpoint !== "string" && !(endpoint instanceof URL)) return false;
  if (!URL.canParse(String(endpoint))) return false;
  const { protocol, username, password, search, hash } = new URL(endpoint);
  return /^https?:$/.test(protocol) && username + password + search + hash === "";
}
