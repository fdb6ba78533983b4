import { createHash } from "node:crypto";
import type { IncomingHttpHeaders, IncomingMessage } from "node:http";
import { Readable } from "node:stream";
import { Backoff } from "../backoff.ts";
import { type Cancellation, sharedSignal } from "../cancellation.ts";
import type { Clock } from "../clock.ts";
import { isProgrammingError } from "../options/programming-error.ts";
import { pause } from "../pause.ts";
import type { Random } from "../random.ts";
import type { Advice } from "./advice.ts";
import { validCredentials } from "./credentials.ts";
import { element, isError, notS3, otherRegionOf, responseError, textOf } from "./response.ts";
import { S3Error } from "./s3-error.ts";
import { percentEncoded, queryString, type S3Credentials, signedHeaders } from "./signature.ts";

/** Maximum attempts per request, or consecutive attempts without progress during a download. */
const MAX_ATTEMPTS = 10;
/** The delays between all attempts add up to about half a minute. */
const RETRY_BACKOFF = { minBackoffMs: 100, maxBackoffMs: 20_000, jitter: 0.5 };
/** The size of one socket write. Each completed write resets the idle timeout. */
const WRITE_BYTES = 65_536;
const DEFAULT_TIMEOUT_MS = 60_000;

/** A request body with its checksums, both of which the server verifies. */
export interface Payload {
  readonly bytes: Uint8Array;
  /** Hex-encoded. */
  readonly sha256: string;
  /** Base64-encoded. Required by buckets with Object Lock. */
  readonly md5: string;
}

export interface S3Request {
  readonly method: "DELETE" | "GET" | "HEAD" | "POST" | "PUT";
  /** Empty for the bucket itself. */
  readonly key: string;
  readonly query?: Readonly<Record<string, string>>;
  readonly headers?: Readonly<Record<string, string>>;
  readonly body?: Payload;
}

export interface BucketOptions {
  readonly bucket: string;
  /** The URL of the bucket's root, which ends with a slash. */
  readonly url: URL;
  readonly region: string;
  /** Returns the URL in another region. If set, requests move to the region that the server names. */
  readonly urlIn?: (region: string) => URL;
  readonly credentials: S3Credentials | (() => Promise<S3Credentials>);
  readonly advice: Advice;
  /** A request fails if its connection is idle for this long. */
  readonly timeoutMs?: number | undefined;
}

/** Sends signed requests to one bucket, and retries transient failures. */
export class S3Bucket {
  readonly #options: BucketOptions;
  readonly #clock: Clock;
  readonly #random: Random;
  /** Shared with the results of `until`, so that the region is discovered once. */
  #server: { url: URL; region: string };
  #signal: Cancellation | undefined;

  constructor(options: BucketOptions, clock: Clock, random: Random) {
    this.#options = options;
    this.#clock = clock;
    this.#random = random;
    this.#server = { url: options.url, region: options.region };
  }

  /** Returns the same bucket, whose requests reject with the signal's reason when it aborts. */
  until(signal: AbortSignal | undefined): S3Bucket {
    const bucket = new S3Bucket(this.#options, this.#clock, this.#random);
    bucket.#server = this.#server;
    bucket.#signal = signal && sharedSignal(signal);
    return bucket;
  }

  /** Returns a successful response with its body unread. @throws {S3Error} See `responseError`. */
  open(request: S3Request): Promise<IncomingMessage> {
    return this.#withRetries(request, (response) => Promise.resolve(response));
  }

  /**
   * Same as `open`, but reads the body, and also treats an error in the body as a failure.
   *
   * @param result The XML element that confirms success. Without it, the request is retried.
   */
  fetchText(
    request: S3Request,
    result?: string,
  ): Promise<{ headers: IncomingHttpHeaders; text: string }> {
    const { advice } = this.#options;
    return this.#withRetries(request, async (response) => {
      const text = await textOf(response, advice);
      if (isError(text)) throw responseError(this.#nameOf(request), response, text, advice);
      if (result !== undefined && element(text, result) === undefined) {
        throw new Error(`the response has no ${result}`);
      }
      return { headers: response.headers, text };
    });
  }

  attempts(request: S3Request): Attempts {
    return new Attempts(this.#nameOf(request), this.#clock, this.#random, this.#signal);
  }

  /** Creates the error for a response that S3 would not send. `behavior` describes it. */
  notS3(behavior: string): S3Error {
    return notS3(behavior, this.#options.advice);
  }

  async #withRetries<T>(
    request: S3Request,
    read: (response: IncomingMessage) => Promise<T>,
  ): Promise<T> {
    const { credentials: given, advice, urlIn } = this.#options;
    // A request follows at most one redirect to another region, which does not count as a failure.
    let mayMove = urlIn !== undefined;
    for (const attempts = this.attempts(request); ;) {
      if (this.#signal?.aborted) throw this.#signal.reason;
      const credentials = validCredentials(typeof given === "function" ? await given() : given);
      try {
        const response = await this.#send(request, credentials);
        if (response.statusCode! < 300) return await read(response);
        const text = await textOf(response, advice);
        const region = mayMove ? otherRegionOf(response, text) : undefined;
        if (!region) throw responseError(this.#nameOf(request), response, text, advice);
        Object.assign(this.#server, { url: urlIn!(region), region });
        mayMove = false;
      } catch (error) {
        await attempts.failed(isWrongAddress(error) ? withAdvice(error, advice.endpoint) : error);
      }
    }
  }

  #send(request: S3Request, credentials: S3Credentials): Promise<IncomingMessage> {
    const { timeoutMs = DEFAULT_TIMEOUT_MS } = this.#options;
    const { url: root, region } = this.#server;
    const { method, key, query = {}, body = EMPTY_PAYLOAD } = request;
    // Concatenated, because a relative URL that starts with two slashes would name another host.
    const path = key.split("/").map(percentEncoded).join("/");
    const url = new URL(`${root.href}${path}?${queryString(query)}`);
    const headers = signedHeaders(
      {
        method,
        url,
        sha256: body.sha256,
        headers: { ...request.headers, ...(request.body && { "content-md5": body.md5 }) },
      },
      credentials,
      region,
      this.#clock.wallTime(),
    );
    return exchange(url, { method, headers, timeoutMs, signal: this.#signal }, body.bytes);
  }

  #nameOf({ method, key }: S3Request): string {
    return `${method} ${this.#options.bucket}/${key}`;
  }
}

/** Counts the attempts of one request, and waits between them with exponential backoff. */
export class Attempts {
  readonly #requestName: string;
  readonly #clock: Clock;
  readonly #backoff: Backoff;
  readonly #signal: Cancellation | undefined;
  #failed = 0;

  constructor(requestName: string, clock: Clock, random: Random, signal: Cancellation | undefined) {
    this.#requestName = requestName;
    this.#clock = clock;
    this.#backoff = new Backoff(RETRY_BACKOFF, random);
    this.#signal = signal;
  }

  /**
   * Records a failure and waits for the next attempt.
   *
   * @throws {S3Error} if the error is permanent or no attempts are left.
   */
  async failed(error: unknown): Promise<void> {
    if (this.#signal?.aborted) throw this.#signal.reason;
    if (isProgrammingError(error)) throw error;
    const failure =
      error instanceof S3Error ? error : networkError(this.#requestName, error as Error);
    if (failure.code !== "unavailable" || ++this.#failed === MAX_ATTEMPTS) throw failure;
    await pause(this.#clock, this.#backoff.next(), [this.#signal]);
  }

  /** Resets the count after an attempt made progress. */
  progressed(): void {
    this.#failed = 0;
    this.#backoff.reset();
  }
}

/** Computes the checksums of `bytes`. */
export function payloadOf(bytes: Uint8Array): Payload {
  const sha256 = createHash("sha256").update(bytes).digest("hex");
  return { bytes, sha256, md5: createHash("md5").update(bytes).digest("base64") };
}

const EMPTY_PAYLOAD = payloadOf(new Uint8Array());

function isWrongAddress(error: unknown): error is NodeJS.ErrnoException {
  return ["ECONNREFUSED", "ENOTFOUND", "EPROTO"].includes(Object(error).code);
}

function withAdvice(cause: NodeJS.ErrnoException, advice: string): Error {
  return new Error(`${cause.message.trim() || cause.code}. ${advice}`, { cause });
}

function networkError(requestName: string, cause: Error & { readonly code?: string }): S3Error {
  return new S3Error("unavailable", `${requestName}: ${cause.message || cause.code}`, { cause });
}

interface ExchangeOptions {
  readonly method: string;
  readonly headers: Readonly<Record<string, string>>;
  readonly timeoutMs: number;
  readonly signal: Cancellation | undefined;
}

/**
 * Sends one request and resolves when the response headers arrive. If the connection is idle for
 * `timeoutMs`, the request or the response body fails.
 */
function exchange(
  url: URL,
  { method, headers, timeoutMs, signal }: ExchangeOptions,
  body: Uint8Array,
): Promise<IncomingMessage> {
  return new Promise((resolve, reject) => {
    const length = body.length > 0 && { "content-length": `${body.length}` };
    // Every node loads this file, and an import of `node:http` would also load Node's fetch client.
    const http = process.getBuiltinModule(url.protocol === "https:" ? "node:https" : "node:http");
    const outgoing = http.request(url, {
      method,
      headers: { ...headers, ...length },
      timeout: timeoutMs,
    });
    let response: IncomingMessage | undefined;
    const abort = (): void => void (response ?? outgoing).destroy(new Error("it was aborted"));
    signal?.addEventListener("abort", abort);
    outgoing.on("close", () => signal?.removeEventListener("abort", abort));
    if (signal?.aborted) abort();
    outgoing.on("response", (head) => resolve((response = head)));
    outgoing.on("error", reject);
    outgoing.on("timeout", () => {
      (response ?? outgoing).destroy(new Error(`the connection was idle for ${timeoutMs} ms`));
    });
    Readable.from(piecesOf(body)).pipe(outgoing);
  });
}

function* piecesOf(bytes: Uint8Array): Generator<Uint8Array> {
  for (let at = 0; at < bytes.length; at += WRITE_BYTES) yield bytes.subarray(at, at + WRITE_BYTES);
}
