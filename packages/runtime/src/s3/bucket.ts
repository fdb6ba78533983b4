import type * as Sdk from "@aws-sdk/client-s3";
import { Backoff } from "../backoff.ts";
import { type Cancellation, sharedSignal } from "../cancellation.ts";
import type { Clock } from "../clock.ts";
import { pause } from "../pause.ts";
import type { Random } from "../random.ts";
import { type BucketOptions, Connection } from "./connection.ts";
import { S3Error } from "./s3-error.ts";
import { otherRegionOf, s3ErrorOf, type SdkError } from "./sdk-errors.ts";

/** Maximum attempts per request, or consecutive attempts without progress during a download. */
const MAX_ATTEMPTS = 10;
/** The delays between all attempts add up to about half a minute. */
const RETRY_BACKOFF = { minBackoffMs: 100, maxBackoffMs: 20_000, jitter: 0.5 };

/** The methods of the SDK's client, with their input and output. */
interface Operations {
  abortMultipartUpload: [Sdk.AbortMultipartUploadRequest, unknown];
  completeMultipartUpload: [Sdk.CompleteMultipartUploadRequest, Sdk.CompleteMultipartUploadOutput];
  createMultipartUpload: [Sdk.CreateMultipartUploadRequest, Sdk.CreateMultipartUploadOutput];
  deleteObject: [Sdk.DeleteObjectRequest, unknown];
  getObject: [Sdk.GetObjectRequest, Sdk.GetObjectOutput];
  headObject: [Sdk.HeadObjectRequest, Sdk.HeadObjectOutput];
  listObjectsV2: [Sdk.ListObjectsV2Request, Sdk.ListObjectsV2Output];
  putObject: [Sdk.PutObjectCommandInput, Sdk.PutObjectOutput];
  uploadPart: [Sdk.UploadPartCommandInput, Sdk.UploadPartOutput];
}

/** Sends the SDK's requests to one bucket, and retries transient failures. */
export class S3Bucket {
  readonly #options: BucketOptions;
  readonly #clock: Clock;
  readonly #random: Random;
  /** Shared with the results of `until`. */
  #connection: Connection;
  #signal: Cancellation | undefined;

  constructor(options: BucketOptions, clock: Clock, random: Random) {
    this.#options = options;
    this.#clock = clock;
    this.#random = random;
    this.#connection = new Connection(options);
  }

  /** Returns the same bucket, whose requests reject with the signal's reason when it aborts. */
  until(signal: AbortSignal | undefined): S3Bucket {
    const bucket = new S3Bucket(this.#options, this.#clock, this.#random);
    bucket.#connection = this.#connection;
    bucket.#signal = signal && sharedSignal(signal);
    return bucket;
  }

  /** @throws {S3Error} See `s3ErrorOf` and `Connection.client`. */
  async send<Name extends keyof Operations>(
    operation: Name,
    input: Omit<Operations[Name][0], "Bucket">,
  ): Promise<Operations[Name][1]> {
    const { Key, Prefix } = input as { readonly Key?: string; readonly Prefix?: string };
    const attempts = this.attempts(operation, Key ?? Prefix ?? "");
    // A request follows at most one redirect to another region, which does not count as a failure.
    for (let mayMove = this.#options.followsRegion; ;) {
      if (this.#signal?.aborted) throw this.#signal.reason;
      const client = await this.#connection.client();
      const call = client[operation] as (input: object, options: object) => Promise<object>;
      try {
        const request = { ...input, Bucket: this.#options.bucket };
        const output = await call.call(client, request, { abortSignal: this.#signal });
        // A completion sends status 200 before it knows its result. The SDK misses some errors there.
        if (operation !== "completeMultipartUpload" || "ETag" in output) return output;
        throw new Error("the response reports no result");
      } catch (error) {
        const region = mayMove && otherRegionOf(error as SdkError);
        if (region) this.#connection.moveTo(region);
        else await attempts.failed(error);
        mayMove &&= !region;
      }
    }
  }

  /** Starts to count the attempts of one request. */
  attempts(operation: keyof Operations, key: string): Attempts {
    const { bucket, advice } = this.#options;
    const signal = this.#signal;
    const backoff = new Backoff(RETRY_BACKOFF, this.#random);
    let failures = 0;
    return {
      failed: async (error) => {
        if (signal?.aborted) throw signal.reason;
        const failure = s3ErrorOf(`${operation} ${bucket}/${key}`, error as SdkError, advice);
        if (failure.code !== "unavailable" || ++failures === MAX_ATTEMPTS) throw failure;
        await pause(this.#clock, backoff.next(), [signal]);
      },
      progressed() {
        failures = 0;
        backoff.reset();
      },
    };
  }

  /** Creates the error for a response that S3 would not send. `behavior` describes it. */
  notS3(behavior: string): S3Error {
    return new S3Error("refused", `the server ${behavior}. ${this.#options.advice.endpoint}`);
  }
}

export interface Attempts {
  /**
   * Records a failure, and waits for the next attempt with exponential backoff.
   *
   * @throws {S3Error} if the error is permanent or no attempts are left.
   */
  failed(error: unknown): Promise<void>;
  /** Resets the count after an attempt made progress. */
  progressed(): void;
}
