/** The requests of a multipart upload. Its object is not visible before `completeUpload`. */
import { type Payload, payloadOf, type S3Bucket, type S3Request } from "./bucket.ts";
import { element } from "./response.ts";

export interface Upload {
  readonly key: string;
  readonly uploadId: string;
}

export async function startUpload(
  bucket: S3Bucket,
  key: string,
  headers: Readonly<Record<string, string>>,
): Promise<Upload> {
  const { text } = await bucket.fetchText({ method: "POST", key, query: { uploads: "" }, headers });
  const uploadId = element(text, "UploadId");
  if (!uploadId) throw bucket.notS3("started an upload without an UploadId");
  return { key, uploadId };
}

/** Stores the part with the zero-based `index`, and returns its ETag. */
export function uploadPart(
  bucket: S3Bucket,
  { key, uploadId }: Upload,
  index: number,
  body: Payload,
): Promise<string> {
  return putBytes(bucket, { key, query: { uploadId, partNumber: `${index + 1}` }, body });
}

/** Stores a part or a whole object, and returns the ETag with which the server acknowledged it. */
export async function putBytes(
  bucket: S3Bucket,
  request: Omit<S3Request, "method">,
): Promise<string> {
  const { headers } = await bucket.fetchText({ method: "PUT", ...request });
  if (headers.etag === undefined) throw bucket.notS3("acknowledged an upload without an ETag");
  return headers.etag;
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
  const parts = etags.map(
    (etag, at) => `<Part><PartNumber>${at + 1}</PartNumber><ETag>${etag}</ETag></Part>`,
  );
  const xml = `<CompleteMultipartUpload xmlns="http://s3.amazonaws.com/doc/2006-03-01/">${parts.join("")}</CompleteMultipartUpload>`;
  const body = payloadOf(Buffer.from(xml));
  await bucket.fetchText({ method: "POST", key, query: { uploadId }, body }, "ETag");
}

/** Deletes the parts. The request names the upload's ID, so it cannot delete a completed object. */
export async function abortUpload(bucket: S3Bucket, { key, uploadId }: Upload): Promise<void> {
  await bucket.fetchText({ method: "DELETE", key, query: { uploadId } });
}
