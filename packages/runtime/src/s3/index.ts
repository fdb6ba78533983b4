/**
 * A client for Amazon S3 and compatible servers. Shared with sibling packages only. Any release can
 * change it.
 *
 * @packageDocumentation
 */
export { OPTION_ADVICE } from "./advice.ts";
export { type BucketOptions, type Payload, payloadOf, S3Bucket } from "./bucket.ts";
export { awsCredentials, type LoadProvider } from "./credentials.ts";
export { download, type ObjectRange } from "./download.ts";
export { bucketIn, type Environment } from "./environment.ts";
export { type ListedObject, listObjects } from "./list-objects.ts";
export { bucketUrl, keyOf, S3_ADDRESSING, S3_BUCKET, S3_ENDPOINT } from "./location.ts";
export {
  abortUpload,
  completeUpload,
  putBytes,
  startUpload,
  type Upload,
  uploadPart,
} from "./multipart.ts";
export { ifNotFound, isConditionFailure, S3Error } from "./s3-error.ts";
