import { createHash } from "node:crypto";
import type { IncomingHttpHeaders, IncomingMessage } from "node:http";
import { Readable } from "node:stream";
import { Backoff, type Clock, pause, type Random } from "@quorate/runtime";
import { isProgrammingError } from "@quorate/runtime/options";
import { KvError } from "../kv-error.ts";
import { isError, responseError, textOf } from "./s3-response.ts";
import { percentEncoded, queryString, type S3Credentials, signedHeaders } from "./s3-signature.ts";

/** Maximum attempts per request, or consecutive attempts without progress during a download. */
const MAX_ATTEMPTS = 10;
/** The delays between all attempts add up to about half a minute. */
const RETRY_BACKOFF = { minBackoffMs: 100, maxBackoffMs: 20_000, jitter: 0.5 };
/** The size of one socket write. Each completed write resets the idle timeout. */
const WRITE_BYTES = 65_536;

/** A request body with its checksums, both of which the server verifies. */
export interface Payload {
  readonly bytes: Uint8Array;
  /** Hex-encoded. */
  readonly sha256: string;
  /** Base64-encoded. Required by buckets with Object Lock. */
  readonly md5: string;
}

interface S3Request {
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
  readonly credentials: () => Promise<S3Credentials>;
  readonly timeoutMs: number;
}

/** Sends signed requests to one bucket, and retries transient failures. */
export class S3Bucket {
  readonly #options: BucketOptions;
  readonly #clock: Clock;
  readonly #random: Random;

  constructor(options: BucketOptions, clock: Clock, random: Random) {
    this.#options = options;
    this.#clock = clock;
    this.#random = random;
  }

  /** Returns a successful response with its body unread. @throws {KvError} See `responseError`. */
  open(request: S3Request): Promise<IncomingMessage> {
    return this.#withRetries(request, (response) => Promise.resolve(response));
  }

  /** Same as `open`, but reads the body, and also treats an error in the body as a failure. */
  fetchText(request: S3Request): Promise<{ headers: IncomingHttpHeaders; text: string }> {
    return this.#withRetries(request, async (response) => {
      const text = await textOf(response);
      if (isError(text)) throw responseError(this.#nameOf(request), response, text);
      return { headers: response.headers, text };
    });
  }

  attempts(request: S3Request): Attempts {
    return new Attempts(this.#nameOf(request), this.#clock, this.#random);
  }

  async #withRetries<T>(
    request: S3Request,
    read: (response: IncomingMessage) => Promise<T>,
  ): Promise<T> {
    for (const attempts = this.attempts(request); ;) {
      const credentials = await this.#options.credentials();
      try {
        const response = await this.#send(request, credentials);
        if (response.statusCode! < 300) return await read(response);
        throw responseError(this.#nameOf(request), response, await textOf(response));
      } catch (error) {
        await attempts.failed(error);
      }
    }
  }

  #send(request: S3Request, credentials: S3Credentials): Promise<IncomingMessage> {
    const { url: root, region, timeoutMs } = this.#options;
    const { method, key, query = {}, body = EMPTY_PAYLOAD } = request;
    // Concatenated, because a relative URL that starts with two slashes would name another host.
    const path = key.split("/").map(percentEncoded).join("/");
    const url = new URL(`${root.href}${path}?${queryString(query)}`);
    const headers = signedHeaders(
      {
        method,
        url,
        sha256: body.sha256,
        headers: { ...request.headers, ...(body.bytes.length > 0 && { "content-md5": body.md5 }) },
      },
      credentials,
      region,
      this.#clock.wallTime(),
    );
    return exchange(url, method, headers, body.bytes, timeoutMs);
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
  #failed = 0;

  constructor(requestName: string, clock: Clock, random: Random) {
    this.#requestName = requestName;
    this.#clock = clock;
    this.#backoff = new Backoff(RETRY_BACKOFF, random);
  }

  /**
   * Records a failure and waits for the next attempt.
   *
   * @throws {KvError} if the error is permanent or no attempts are left.
   */
  async failed(error: unknown): Promise<void> {
    if (isProgrammingError(error)) throw error;
    const failure =
      error instanceof KvError ? error : networkError(this.#requestName, error as Error);
    if (failure.code !== "unavailable" || ++this.#failed === MAX_ATTEMPTS) throw failure;
    await pause(this.#clock, this.#backoff.next(), []);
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

function networkError(requestName: string, cause: Error & { readonly code?: string }): KvError {
  return new KvError("unavailable", `${requestName}: ${cause.message || cause.code}`, { cause });
}

/**
 * Sends one request and resolves when the response headers arrive. If the connection is idle for
 * `timeoutMs`, the request or the response body fails.
 */
function exchange(
  url: URL,
  method: string,
  headers: Readonly<Record<string, string>>,
  body: Uint8Array,
  timeoutMs: number,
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
