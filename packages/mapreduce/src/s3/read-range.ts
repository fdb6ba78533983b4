import {
  download,
  isConditionFailure,
  keyOf,
  type ObjectRange,
  type S3Bucket,
  S3Error,
} from "@quorate/runtime/s3/internal";
import { replacedInput } from "../disk/opened-file.ts";

/** Streams a range of the planned version of an object. */
export async function* streamRange(
  bucket: S3Bucket,
  key: string,
  range: ObjectRange,
): AsyncGenerator<Uint8Array> {
  // S3 rejects an empty range.
  if (range.start >= range.end) return;
  try {
    yield* download(bucket, keyOf("", key), range);
  } catch (error) {
    const isGone = error instanceof S3Error && error.code === "not-found";
    throw isGone || isConditionFailure(error) ? replacedInput(error) : error;
  }
}

export async function readRange(
  bucket: S3Bucket,
  key: string,
  range: ObjectRange,
): Promise<Uint8Array<ArrayBuffer>> {
  const bytes = new Uint8Array(range.end - range.start);
  let at = 0;
  for await (const chunk of streamRange(bucket, key, range)) {
    bytes.set(chunk, at);
    at += chunk.length;
  }
  return bytes;
}
