import type * as Sdk from "@aws-sdk/client-s3";
import { messageOf } from "../options/index.ts";
import type { Advice } from "./advice.ts";
import { type S3Credentials, validCredentials } from "./credentials.ts";
import { S3Error } from "./s3-error.ts";
import { CLASSIFY_ERRORS } from "./sdk-errors.ts";

const DEFAULT_TIMEOUT_MS = 60_000;
export const DEFAULT_REGION: string = "us-east-1";

/** Imports `@aws-sdk/client-s3`, which is an optional peer of the calling package. */
export type LoadSdk = () => Promise<Pick<typeof Sdk, "S3">>;

export interface BucketOptions {
  readonly bucket: string;
  /** Undefined for the profile's endpoint, or else Amazon S3. */
  readonly endpoint: string | undefined;
  readonly isPathStyle: boolean;
  /** Undefined for the profile's region, or else the default. */
  readonly region: string | undefined;
  /** Whether requests move to the region that the server names. */
  readonly followsRegion: boolean;
  /** Undefined for the SDK's default chain: the environment, a profile or a role. */
  readonly credentials: S3Credentials | (() => Promise<S3Credentials>) | undefined;
  readonly advice: Advice;
  /** A request fails if its connection is idle for this long. */
  readonly timeoutMs?: number | undefined;
  readonly loadSdk: LoadSdk;
}

/** The SDK's client for one bucket. The SDK is loaded at the first request. */
export class Connection {
  readonly #options: BucketOptions;
  #region: string | undefined;
  #client: Promise<Sdk.S3> | undefined;
  #credentials: S3Credentials | undefined;

  constructor(options: BucketOptions) {
    this.#options = options;
    this.#region = options.region;
  }

  /**
   * Returns the client, with current credentials.
   *
   * @throws {S3Error} if the SDK or the credentials are missing. An error of a credentials function
   *   is thrown as it is.
   */
  async client(): Promise<Sdk.S3> {
    const given = this.#options.credentials;
    if (given) {
      this.#credentials = validCredentials(typeof given === "function" ? await given() : given);
    }
    const client = await (this.#client ??= this.#create());
    if (!given) await client.config.credentials().catch(throwNoCredentials);
    return client;
  }

  /** The SDK can follow a redirect too, but does not remember it for the next request. */
  moveTo(region: string): void {
    if (region !== this.#region) [this.#region, this.#client] = [region, undefined];
  }

  async #create(): Promise<Sdk.S3> {
    const { endpoint, isPathStyle, credentials, loadSdk } = this.#options;
    const { timeoutMs = DEFAULT_TIMEOUT_MS } = this.#options;
    const { S3 } = await loadSdk().catch(throwNoSdk);
    this.#region ??= await new S3({}).config.region().catch(() => DEFAULT_REGION);
    return new S3({
      region: this.#region,
      // The SDK rejects an endpoint together with either setting, which a profile may contain.
      ...(endpoint && { endpoint, useFipsEndpoint: false, useDualstackEndpoint: false }),
      forcePathStyle: isPathStyle,
      // The SDK caches credentials until they expire.
      ...(credentials && {
        credentials: async () => ({ ...this.#credentials!, expiration: new Date(0) }),
      }),
      // `Attempts` retries instead, because the SDK repeats no response that breaks off.
      maxAttempts: 1,
      retryStrategy: CLASSIFY_ERRORS,
      requestHandler: { connectionTimeout: timeoutMs, socketTimeout: timeoutMs },
      // Many compatible servers reject the newer checksums. Uploads have a Content-MD5.
      requestChecksumCalculation: "WHEN_REQUIRED",
      responseChecksumValidation: "WHEN_REQUIRED",
      // It would cost each part of an upload a new connection.
      expectContinueHeader: false,
    });
  }
}

function throwNoSdk(cause: unknown): never {
  const message =
    "S3 needs the package @aws-sdk/client-s3, which cannot be loaded; " +
    "run npm install @aws-sdk/client-s3";
  throw new S3Error("invalid-option", message, { cause });
}

function throwNoCredentials(cause: unknown): never {
  const advice = "set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or AWS_PROFILE";
  const message = `found no S3 credentials (${messageOf(cause)}): ${advice}`;
  throw new S3Error("refused", message, { cause });
}
