import type { IncomingMessage } from "node:http";
import { type Advice, adviceFor, isOtherRegion } from "./advice.ts";
import { S3Error, type S3ErrorCode } from "./s3-error.ts";

/**
 * Maximum size of a response that is not an object. The largest is a page of a listing, with 1,000
 * percent-encoded names of 1,024 bytes.
 */
const MAX_RESPONSE_BYTES = 16_777_216;

/** The error codes that decide the kind of an error, whatever the HTTP status. */
const KINDS: ReadonlyMap<string, S3ErrorCode> = new Map([
  ["RequestTimeout", "unavailable"],
  ["OperationAborted", "unavailable"],
  ["ConditionalRequestConflict", "unavailable"],
  // The request body was corrupted in transit.
  ["BadDigest", "unavailable"],
  ["IncompleteBody", "unavailable"],
  ["XAmzContentSHA256Mismatch", "unavailable"],
  // A completion can report these after it has sent status 200.
  ["NoSuchUpload", "not-found"],
  ["EntityTooSmall", "refused"],
  ["InvalidPart", "refused"],
  ["InvalidPartOrder", "refused"],
]);

/** The error codes implied by a status, for responses without one, such as those to HEAD. */
const CODES: ReadonlyMap<number, string> = new Map([
  [301, "PermanentRedirect"],
  [307, "TemporaryRedirect"],
  [403, "AccessDenied"],
  [412, "PreconditionFailed"],
]);

/** Reads the whole body of a response that is not an object. */
export async function textOf(response: IncomingMessage, advice: Advice): Promise<string> {
  const chunks: Buffer[] = [];
  let bytes = 0;
  for await (const chunk of response as AsyncIterable<Buffer>) {
    bytes += chunk.length;
    if (bytes > MAX_RESPONSE_BYTES)
      throw notS3(`sent a response larger than ${MAX_RESPONSE_BYTES} bytes`, advice);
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
 * Converts an error response into an `S3Error` with the server's message and advice.
 *
 * @param request A description of the request, which starts the message.
 */
export function responseError(
  request: string,
  response: IncomingMessage,
  xml: string,
  advice: Advice,
): S3Error {
  const status = response.statusCode!;
  const reason = reasonOf(response, xml);
  const detail = (element(xml, "Message") ?? response.statusMessage ?? "").replace(/\.$/, "");
  const message = `${request}: ${[status, reason].join(" ").trim()}: ${detail}`;
  const remedy = adviceFor(reason, advice);
  if (remedy === undefined) {
    return new S3Error(KINDS.get(reason) ?? kindOf(status), message, { reason });
  }
  const region = otherRegionOf(response, xml);
  return new S3Error("refused", `${message}. ${remedy}${region ? ` (${region})` : ""}`, { reason });
}

/** Returns the bucket's region, if the response says that the request was for another one. */
export function otherRegionOf(response: IncomingMessage, xml: string): string | undefined {
  if (!isOtherRegion(reasonOf(response, xml))) return undefined;
  const region = element(xml, "Region") ?? response.headers["x-amz-bucket-region"]?.toString();
  // It may become a part of a host name.
  return region?.match(/^[\w-]+$/)?.[0];
}

function reasonOf(response: IncomingMessage, xml: string): string {
  return element(xml, "Code") ?? CODES.get(response.statusCode!) ?? "";
}

function kindOf(status: number): S3ErrorCode {
  if (status === 404) return "not-found";
  // An error in the body of a successful response is the server's fault.
  const isTransient = status < 300 || status === 429 || (status >= 500 && status !== 501);
  return isTransient ? "unavailable" : "refused";
}

/** Creates the error for a response that S3 would not send. `behavior` describes it. */
export function notS3(behavior: string, advice: Advice): S3Error {
  return new S3Error("refused", `the server ${behavior}. ${advice.endpoint}`);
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
