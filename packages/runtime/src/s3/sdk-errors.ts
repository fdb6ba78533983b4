/** Converts the errors of the SDK and of the network. */
import type { S3ClientConfig } from "@aws-sdk/client-s3";
import { type Advice, adviceFor, isOtherRegion } from "./advice.ts";
import { S3Error, type S3ErrorCode } from "./s3-error.ts";

/** The members that the SDK adds to an error. `Code` and `Region` come from the response's body. */
export interface SdkError extends NodeJS.ErrnoException {
  readonly Code?: string;
  readonly Region?: string;
  readonly $metadata?: { readonly clockSkewCorrected?: boolean };
  readonly $response?: {
    readonly statusCode: number;
    readonly reason?: string;
    readonly headers: Readonly<Record<string, string>>;
  };
}

/** The errors that the SDK would have retried. */
const transientErrors = new WeakSet<object>();

/** A retry strategy that only records the SDK's verdict on each error. */
export const CLASSIFY_ERRORS: NonNullable<S3ClientConfig["retryStrategy"]> = {
  acquireInitialRetryToken: async () => ({ getRetryCount: () => 0, getRetryDelay: () => 0 }),
  async refreshRetryTokenForRetry(_token, { error, errorType }) {
    if (error && (errorType === "TRANSIENT" || errorType === "THROTTLING"))
      transientErrors.add(error);
    throw new Error("the caller retries");
  },
  recordSuccess() {},
};

/** The error codes of S3 whose kind the SDK does not know, whatever the HTTP status. */
const KINDS: ReadonlyMap<string, S3ErrorCode> = new Map([
  ["OperationAborted", "unavailable"],
  ["ConditionalRequestConflict", "unavailable"],
  // The request body was corrupted in transit.
  ["BadDigest", "unavailable"],
  ["IncompleteBody", "unavailable"],
  ["XAmzContentSHA256Mismatch", "unavailable"],
  // A completion can report these after it has sent status 200, which the SDK turns into 503.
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
  [501, "NotImplemented"],
]);

const WRONG_ADDRESS = new Set(["ECONNREFUSED", "ENOTFOUND", "EPROTO"]);

/**
 * Returns an `S3Error` with the server's message and advice. The error of a response does not
 * become its cause, because a response can repeat the session token.
 *
 * @param request A description of the request, which starts the message.
 */
export function s3ErrorOf(request: string, error: SdkError, advice: Advice): S3Error {
  const { $response: response, code = "" } = error;
  if (!response) {
    const remedy = WRONG_ADDRESS.has(code) ? `. ${advice.endpoint}` : "";
    const message = `${request}: ${error.message.trim() || code}${remedy}`;
    return new S3Error("unavailable", message, { cause: error });
  }
  const status = response.statusCode;
  if (status < 300) {
    return new S3Error("unavailable", `${request}: the response is incomplete or not valid XML`);
  }
  const reason = reasonOf(error);
  const detail = (error.Code ? error.message : (response.reason ?? "")).replace(/\.$/, "");
  const message = `${request}: ${[status, reason].join(" ").trim()}: ${detail}`;
  // The SDK signs the next attempt with the server's time.
  if (error.$metadata?.clockSkewCorrected) return new S3Error("unavailable", message, { reason });
  const remedy = adviceFor(reason, advice);
  if (remedy === undefined) {
    return new S3Error(
      KINDS.get(reason) ?? (transientErrors.has(error) ? "unavailable" : kindOf(status)),
      message,
      { reason },
    );
  }
  const region = otherRegionOf(error);
  return new S3Error("refused", `${message}. ${remedy}${region ? ` (${region})` : ""}`, { reason });
}

/** Returns the bucket's region, if the response says that the request was for another one. */
export function otherRegionOf(error: SdkError): string | undefined {
  if (!isOtherRegion(reasonOf(error))) return undefined;
  const region = error.Region ?? error.$response?.headers["x-amz-bucket-region"];
  // It may become a part of a host name.
  return region?.match(/^[\w-]+$/)?.[0];
}

function reasonOf({ Code, $response }: SdkError): string {
  return Code ?? CODES.get($response?.statusCode ?? 0) ?? "";
}

function kindOf(status: number): S3ErrorCode {
  if (status === 404) return "not-found";
  return status === 408 || (status >= 500 && status !== 501) ? "unavailable" : "refused";
}
