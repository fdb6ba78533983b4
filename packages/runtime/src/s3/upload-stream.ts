import { randomUUID } from "node:crypto";
import type { S3Bucket } from "./bucket.ts";
import { S3Error } from "./s3-error.ts";
import {
  abortUpload,
  completeUpload,
  putObject,
  startUpload,
  type Upload,
  uploadPart,
} from "./uploads.ts";

/** Minimum size of every part but the last. S3 requires 5 MiB. */
export const MIN_PART_BYTES = 8_388_608;
/**
 * The number of parts of the minimum size. Each later part has 1/1,400 of the bytes before it, so
 * that 2 TB fit into S3's 10,000 parts, each below the 2 GiB that Node.js can hash in one call.
 */
const PARTS_BEFORE_GROWTH = 1_400;
/** Maximum total size of the parts in flight. A larger part is sent alone. */
const MAX_SENDING_BYTES = 4 * MIN_PART_BYTES;

/** Marks an object with a random ID, to recognize whether this upload created it. */
const UPLOAD_MARK = "upload";

/**
 * Stores `chunks` as an object: in one request if it is smaller than `MIN_PART_BYTES`, and
 * otherwise as a multipart upload. The object is complete when this resolves.
 *
 * @throws {S3Error} The errors of `S3Bucket.send`, or any error of `chunks`. The upload is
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
      if (!parts && part.length < MIN_PART_BYTES) {
        await putObject(bucket, key, part);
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
async function* inParts(chunks: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array> {
  let yieldedBytes = 0;
  let part = Buffer.allocUnsafeSlow(nextPartBytes(yieldedBytes));
  let filled = 0;
  for await (const chunk of chunks) {
    for (let at = 0; at < chunk.length;) {
      const taken = chunk.subarray(at, at + part.length - filled);
      part.set(taken, filled);
      at += taken.length;
      filled += taken.length;
      if (filled < part.length) continue;
      yield part;
      yieldedBytes += filled;
      [part, filled] = [Buffer.allocUnsafeSlow(nextPartBytes(yieldedBytes)), 0];
    }
  }
  if (filled > 0 || yieldedBytes === 0) yield part.subarray(0, filled);
}

/** A multipart upload. The object is not visible before `complete`. */
class MultipartUpload {
  readonly #bucket: S3Bucket;
  readonly #upload: Upload;
  /** The value of `UPLOAD_MARK` for this upload. */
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
    return new MultipartUpload(
      bucket,
      await startUpload(bucket, key, { [UPLOAD_MARK]: mark }),
      mark,
    );
  }

  /** Starts to send a part once there is capacity. Throws if an earlier part failed. */
  async add(part: Uint8Array): Promise<void> {
    const { length } = part;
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

  async #send(at: number, body: Uint8Array): Promise<void> {
    this.#etags[at] = await uploadPart(this.#bucket, this.#upload, at, body);
  }

  async #isStored(): Promise<boolean> {
    const { Metadata } = await this.#bucket.send("headObject", { Key: this.#upload.key });
    return Metadata?.[UPLOAD_MARK] === this.#mark;
  }

  #throwFailure(): void {
    if (this.#failures.length > 0) throw this.#failures[0];
  }
}
