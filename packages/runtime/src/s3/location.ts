/** Where a bucket is, and which keys it can have. */
import { is, type Rule, secret } from "../options/rules.ts";
import { S3Error } from "./s3-error.ts";
import { percentEncoded } from "./signature.ts";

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

export interface BucketLocation {
  readonly bucket: string;
  readonly endpoint: string;
  readonly addressing?: "path" | "virtual-hosted" | undefined;
}

/** Returns the URL of the bucket's root, which ends with a slash. */
export function bucketUrl(location: BucketLocation): URL {
  const url = new URL(location.endpoint);
  const usual = VIRTUAL_HOSTED_ONLY.test(url.hostname) ? "virtual-hosted" : "path";
  const { bucket, addressing = usual } = location;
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
