import type { IncomingMessage } from "node:http";
import { KvError } from "../kv-error.ts";

/**
 * Maximum size of a response that is not an object. The largest is a page of a listing, with 1,000
 * percent-encoded names of 1,024 bytes.
 */
const MAX_RESPONSE_BYTES = 16_777_216;

/** Error codes that are retried whatever the HTTP status. */
const TRANSIENT_CODES: ReadonlySet<string> = new Set([
  "RequestTimeout",
  "OperationAborted",
  "ConditionalRequestConflict",
  // The request body was corrupted in transit.
  "BadDigest",
  "IncompleteBody",
  "XAmzContentSHA256Mismatch",
]);

const OTHER_REGION = "Set `region` and `endpoint` to those of the bucket";
const VIRTUAL_HOSTED = 'Set `addressing` or QUORATE_S3_ADDRESSING to "virtual-hosted"';
const NEW_CREDENTIALS = "The credentials are no longer valid; pass a function that renews them";
const MISSING_PERMISSIONS =
  "Grant the key permission to list the bucket and to get, put and delete its objects";

/** Advice for errors that need the user's action. */
const ADVICE: ReadonlyMap<string, string> = new Map([
  ["AccessDenied", MISSING_PERMISSIONS],
  ["AllAccessDisabled", MISSING_PERMISSIONS],
  ["AuthorizationHeaderMalformed", OTHER_REGION],
  ["ExpiredToken", NEW_CREDENTIALS],
  ["InvalidAccessKeyId", "Check that `accessKeyId` is correct and belongs to this server"],
  ["InvalidToken", NEW_CREDENTIALS],
  ["NoSuchBucket", "Create the bucket first, or check `bucket` and `endpoint`"],
  ["PathStyleDomainForbidden", VIRTUAL_HOSTED],
  ["PermanentRedirect", OTHER_REGION],
  ["PreconditionFailed", "The object was replaced during the download; read it again"],
  ["RequestTimeTooSkewed", "Set the clock of this machine"],
  ["SecondLevelDomainForbidden", VIRTUAL_HOSTED],
  ["SignatureDoesNotMatch", "Check `secretAccessKey`"],
  ["TemporaryRedirect", OTHER_REGION],
]);

/** The error codes implied by a status, for responses without one, such as those to HEAD. */
const CODES: ReadonlyMap<number, string> = new Map([
  [301, "PermanentRedirect"],
  [307, "TemporaryRedirect"],
  [403, "AccessDenied"],
  [412, "PreconditionFailed"],
]);

/** Reads the whole body of a response that is not an object. */
export async function textOf(response: IncomingMessage): Promise<string> {
  const chunks: Buffer[] = [];
  let bytes = 0;
  for await (const chunk of response as AsyncIterable<Buffer>) {
    bytes += chunk.length;
    if (bytes > MAX_RESPONSE_BYTES)
      throw notS3(`sent a response larger than ${MAX_RESPONSE_BYTES} bytes`);
    chunks.push(chunk);
  }
  return Buffer.concat(chunks).toString();
}

/** Returns the text of the first XML element with this name. */
export function element(xml: string, name: string): string | undefined {
  const text = new RegExp(`<${name}>([^<]*)</${name}>`).exec(xml)?.[1];
  return text?.replaceAll(/&(?:#x([\da-f]+)|#(\d+)|(\w+));/gi, decodedEntity);
}

/** Whether a body is an error. S3 can send status 200 early and report a failure in the body. */
export function isError(xml: string): boolean {
  return /^\s*(?:<\?xml[^>]*>\s*)?<Error\b/.test(xml);
}

/**
 * Converts an error response into a `KvError` with the server's message and advice. The code is
 * `not-found`, `refused`, or `unavailable` if a retry may succeed.
 *
 * @param request A description of the request, which starts the message.
 */
export function responseError(request: string, response: IncomingMessage, xml: string): KvError {
  // An error in the body of a successful response is the server's fault.
  const status = response.statusCode! < 300 ? 500 : response.statusCode!;
  const code = element(xml, "Code") ?? CODES.get(status) ?? "";
  const detail = (element(xml, "Message") ?? response.statusMessage ?? "").replace(/\.$/, "");
  const message = `${request}: ${[response.statusCode, code].join(" ").trim()}: ${detail}`;
  const advice = ADVICE.get(code);
  if (advice !== undefined) {
    const region = element(xml, "Region") ?? response.headers["x-amz-bucket-region"]?.toString();
    const where = advice === OTHER_REGION && region !== undefined ? ` (${region})` : "";
    return new KvError("refused", `${message}. ${advice}${where}`);
  }
  if (status === 404) return new KvError("not-found", message);
  const isTransient =
    status === 429 || (status >= 500 && status !== 501) || TRANSIENT_CODES.has(code);
  return new KvError(isTransient ? "unavailable" : "refused", message);
}

/** Creates the error for a response that S3 would not send. `behavior` describes it. */
export function notS3(behavior: string): KvError {
  return new KvError("refused", `the server ${behavior}. Check that \`endpoint\` is an S3 server`);
}

const ENTITIES: ReadonlyMap<string, string> = new Map([
  ["amp", "&"],
  ["apos", "'"],
  ["quot", '"'],
  ["gt", ">"],
  ["lt", "<"],
]);

function decodedEntity(entity: string, hex?: string, decimal?: string, name = ""): string {
  if (hex !== undefined) return String.fromCodePoint(Number.parseInt(hex, 16));
  if (decimal !== undefined) return String.fromCodePoint(Number(decimal));
  return ENTITIES.get(name) ?? entity;
}
