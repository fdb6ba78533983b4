/** The requests that store objects. That of a multipart upload is not visible before it is completed. */
import { createHash } from "node:crypto";
import type { S3Bucket } from "./bucket.ts";

const ContentType = "application/octet-stream";

export interface Upload {
  readonly key: string;
  readonly uploadId: string;
}

export async function putObject(
  bucket: S3Bucket,
  key: string,
  bytes: Uint8Array,
  options: { readonly Metadata?: Record<string, string>; readonly IfNoneMatch?: "*" } = {},
): Promise<void> {
  const input = { Key: key, ContentType, ...options, ...bodyOf(bytes) };
  etagOf(bucket, await bucket.send("putObject", input));
}

export async function startUpload(
  bucket: S3Bucket,
  key: string,
  metadata: Record<string, string> = {},
): Promise<Upload> {
  const input = { Key: key, ContentType, Metadata: metadata };
  const { UploadId: uploadId } = await bucket.send("createMultipartUpload", input);
  if (!uploadId) throw bucket.notS3("started an upload without an UploadId");
  return { key, uploadId };
}

/** Stores the part with the zero-based `index`, and returns its ETag. */
export async function uploadPart(
  bucket: S3Bucket,
  { key, uploadId }: Upload,
  index: number,
  bytes: Uint8Array,
): Promise<string> {
  const input = { Key: key, UploadId: uploadId, PartNumber: index + 1, ...bodyOf(bytes) };
  return etagOf(bucket, await bucket.send("uploadPart", input));
}

/**
 * @throws {S3Error} `not-found` if the upload no longer exists. It may have been completed, for
 *   example by an attempt whose response was lost.
 */
export async function completeUpload(
  bucket: S3Bucket,
  { key, uploadId }: Upload,
  etags: readonly string[],
): Promise<void> {
  const Parts = etags.map((ETag, at) => ({ ETag, PartNumber: at + 1 }));
  const input = { Key: key, UploadId: uploadId, MultipartUpload: { Parts } };
  await bucket.send("completeMultipartUpload", input);
}

/** Deletes the parts. The request names the upload's ID, so it cannot delete a completed object. */
export async function abortUpload(bucket: S3Bucket, { key, uploadId }: Upload): Promise<void> {
  await bucket.send("abortMultipartUpload", { Key: key, UploadId: uploadId });
}

/** The server verifies the checksum, which buckets with Object Lock require. */
function bodyOf(bytes: Uint8Array): { readonly Body: Uint8Array; readonly ContentMD5: string } {
  return { Body: bytes, ContentMD5: createHash("md5").update(bytes).digest("base64") };
}

/** Only a response with an ETag acknowledges a write. */
function etagOf(bucket: S3Bucket, { ETag }: { readonly ETag?: string | undefined }): string {
  if (ETag === undefined) throw bucket.notS3("acknowledged an upload without an ETag");
  return ETag;
}
