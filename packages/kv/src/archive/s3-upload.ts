import { createHash, randomUUID } from "node:crypto";
import {
  abortUpload,
  completeUpload,
  type Payload,
  putBytes,
  type S3Bucket,
  S3Error,
  startUpload,
  type Upload,
  uploadPart,
} from "@quorate/runtime/s3/internal";

/** Minimum size of every part but the last. S3 requires 5 MiB. */
export const MIN_PART_BYTES = 8_388_608;
/**
 * The number of parts of the minimum size. Each later part has 1/1,400 of the bytes before it, so
 * that S3's maximum of 10,000 parts holds 5 TB.
 */
const PARTS_BEFORE_GROWTH = 1_400;
/** Maximum total size of the parts in flight. A larger part is sent alone. */
const MAX_SENDING_BYTES = 4 * MIN_PART_BYTES;

const CONTENT_TYPE = { "content-type": "application/octet-stream" };
/** Marks an object with a random ID, to recognize whether this upload created it. */
const UPLOAD_HEADER = "x-amz-meta-upload";

/**
 * Stores `chunks` as an object: in one request if it is smaller than `MIN_PART_BYTES`, and
 * otherwise as a multipart upload. The object is complete when this resolves.
 *
 * @throws {S3Error} The errors of `S3Bucket.fetchText`, or any error of `chunks`. The upload is
 *   then aborted.
 */
export async function upload(
  bucket: S3Bucket,
  key: string,
  chunks: AsyncIterable<Uint8Array>,
): Promise<void> {
  let parts: MultipartUpload | undefined;
  try {
    for await (const part of inParts(chunks)) {
      if (!parts && part.bytes.length < MIN_PART_BYTES) {
        await putBytes(bucket, { key, headers: CONTENT_TYPE, body: part });
        return;
      }
      parts ??= await MultipartUpload.start(bucket, key);
      await parts.add(part);
    }
    await parts!.complete();
  } catch (error) {
    await parts?.abort();
    throw error;
  }
}

/** Returns the size of the next part, given the bytes in all earlier parts. */
export function nextPartBytes(bytes: number): number {
  return Math.max(MIN_PART_BYTES, Math.ceil(bytes / PARTS_BEFORE_GROWTH));
}

/** Yields at least one part, which may be empty. Every part but the last is full. */
async function* inParts(chunks: AsyncIterable<Uint8Array>): AsyncGenerator<Payload> {
  let yieldedBytes = 0;
  let part = new Part(nextPartBytes(yieldedBytes));
  for await (const chunk of chunks) {
    for (let rest = chunk; rest.length > 0;) {
      rest = rest.subarray(part.add(rest));
      if (!part.isFull) continue;
      yield part.payload();
      yieldedBytes += part.length;
      part = new Part(nextPartBytes(yieldedBytes));
    }
  }
  if (part.length > 0 || yieldedBytes === 0) yield part.payload();
}

/** Buffers one part. It is hashed incrementally, to avoid blocking on a whole part at once. */
class Part {
  length = 0;
  readonly #bytes: Buffer;
  readonly #sha256 = createHash("sha256");
  readonly #md5 = createHash("md5");

  constructor(bytes: number) {
    this.#bytes = Buffer.allocUnsafeSlow(bytes);
  }

  get isFull(): boolean {
    return this.length === this.#bytes.length;
  }

  /** Appends as much of `chunk` as fits, and returns that number of bytes. */
  add(chunk: Uint8Array): number {
    const taken = chunk.subarray(0, this.#bytes.length - this.length);
    this.#bytes.set(taken, this.length);
    this.#sha256.update(taken);
    this.#md5.update(taken);
    this.length += taken.length;
    return taken.length;
  }

  payload(): Payload {
    const bytes = this.#bytes.subarray(0, this.length);
    return { bytes, sha256: this.#sha256.digest("hex"), md5: this.#md5.digest("base64") };
  }
}

/** A multipart upload. The object is not visible before `complete`. */
class MultipartUpload {
  readonly #bucket: S3Bucket;
  readonly #upload: Upload;
  /** The value of `UPLOAD_HEADER` for this upload. */
  readonly #mark: string;
  /** The ETag of each part, by index. It is an empty string until the part has been stored. */
  readonly #etags: string[] = [];
  /** The parts in flight. These promises never reject: their errors go to `#failures`. */
  readonly #sending = new Set<Promise<void>>();
  #sendingBytes = 0;
  readonly #failures: unknown[] = [];

  private constructor(bucket: S3Bucket, started: Upload, mark: string) {
    this.#bucket = bucket;
    this.#upload = started;
    this.#mark = mark;
  }

  static async start(bucket: S3Bucket, key: string): Promise<MultipartUpload> {
    const mark = randomUUID();
    const headers = { ...CONTENT_TYPE, [UPLOAD_HEADER]: mark };
    return new MultipartUpload(bucket, await startUpload(bucket, key, headers), mark);
  }

  /** Starts to send a part once there is capacity. Throws if an earlier part failed. */
  async add(part: Payload): Promise<void> {
    const { length } = part.bytes;
    while (this.#sending.size > 0 && this.#sendingBytes + length > MAX_SENDING_BYTES) {
      await Promise.race(this.#sending);
    }
    this.#throwFailure();
    const at = this.#etags.push("") - 1;
    this.#sendingBytes += length;
    const sending = this.#send(at, part)
      .catch((error: unknown) => void this.#failures.push(error))
      .finally(() => {
        this.#sending.delete(sending);
        this.#sendingBytes -= length;
      });
    this.#sending.add(sending);
  }

  async complete(): Promise<void> {
    await Promise.all(this.#sending);
    this.#throwFailure();
    try {
      await completeUpload(this.#bucket, this.#upload, this.#etags);
    } catch (error) {
      // If an attempt succeeded but its response was lost, the retry finds no such upload.
      const isUnknown = error instanceof S3Error && error.code === "not-found";
      if (!isUnknown || !(await this.#isStored())) throw error;
    }
  }

  /** Deletes the uploaded parts. If that fails, they are left to the bucket's lifecycle rules. */
  async abort(): Promise<void> {
    // A part that arrived after the abort would not be deleted.
    await Promise.all(this.#sending);
    await abortUpload(this.#bucket, this.#upload).catch(() => {});
  }

  async #send(at: number, body: Payload): Promise<void> {
    this.#etags[at] = await uploadPart(this.#bucket, this.#upload, at, body);
  }

  async #isStored(): Promise<boolean> {
    const { headers } = await this.#bucket.fetchText({ method: "HEAD", key: this.#upload.key });
    return headers[UPLOAD_HEADER] === this.#mark;
  }

  #throwFailure(): void {
    if (this.#failures.length > 0) throw this.#failures[0];
  }
}
