import type { Readable } from "node:stream";
import type { GetObjectOutput } from "@aws-sdk/client-s3";
import type { S3Bucket } from "./bucket.ts";
import { isConditionFailure, S3Error } from "./s3-error.ts";

/** The bytes from `start` up to `end` (exclusive) of one version of an object. Not empty. */
export interface ObjectRange {
  readonly etag: string;
  readonly start: number;
  readonly end: number;
}

/**
 * Downloads an object or a range of it, and resumes after a broken connection. All bytes are of one
 * version.
 *
 * @throws {S3Error} for which `isConditionFailure` is true, if the object has another version.
 */
export async function* download(
  bucket: S3Bucket,
  key: string,
  range?: ObjectRange,
): AsyncGenerator<Uint8Array> {
  const attempts = bucket.attempts("getObject", key);
  let response = await (range
    ? openRange(bucket, key, range)
    : bucket.send("getObject", { Key: key }));
  const { etag, start, end } = range ?? wholeObject(bucket, response);
  for (let at = start; ;) {
    let failure: unknown = new Error("the response ended before the end of the object");
    try {
      for await (const chunk of response.Body as AsyncIterable<Buffer>) {
        at += chunk.length;
        attempts.progressed();
        yield chunk;
      }
    } catch (error) {
      failure = error;
    }
    if (at === end) return;
    await attempts.failed(failure);
    response = await openRange(bucket, key, { etag, start: at, ...(range && { end }) });
  }
}

function wholeObject(bucket: S3Bucket, response: GetObjectOutput): ObjectRange {
  const { ETag: etag, ContentLength: end } = response;
  if (etag !== undefined && end !== undefined) return { etag, start: 0, end };
  (response.Body as Readable).destroy();
  throw bucket.notS3("returned an object without a length or an ETag");
}

async function openRange(
  bucket: S3Bucket,
  key: string,
  { etag, start, end }: Omit<ObjectRange, "end"> & { readonly end?: number },
): Promise<GetObjectOutput> {
  const span = `${start}-${end === undefined ? "" : end - 1}`;
  const input = { Key: key, Range: `bytes=${span}`, IfMatch: etag };
  const response = await bucket.send("getObject", input).catch((error: unknown) => {
    throw isConditionFailure(error) ? replaced() : error;
  });
  // A server may ignore either header, or answer a range that is the whole object with status 200.
  const { ETag: sent, ContentRange: range, ContentLength: length } = response;
  // Without `content-range`, the body is the whole object, which must then be the requested range.
  const isRange = (range ?? `bytes 0-${Number(length) - 1}/`).startsWith(
    `bytes ${span}${end === undefined ? "" : "/"}`,
  );
  if (isRange && sent?.replaceAll('"', "") === etag.replaceAll('"', "")) return response;
  (response.Body as Readable).destroy();
  throw replaced();
}

function replaced(): S3Error {
  const why = "the object was replaced during the download, or the server cannot send a part of it";
  return new S3Error("refused", `${why}. Read it again`, { reason: "PreconditionFailed" });
}
