/**
 * Access to Amazon S3 and compatible servers through `@aws-sdk/client-s3`. Shared with sibling
 * packages only. Any release can change it.
 *
 * @packageDocumentation
 */
export { OPTION_ADVICE } from "./advice.ts";
export { S3Bucket } from "./bucket.ts";
export type { BucketOptions, LoadSdk } from "./connection.ts";
export { download, type ObjectRange } from "./download.ts";
export { bucketIn, type Environment } from "./environment.ts";
export { type ListedObject, listObjects } from "./list-objects.ts";
export {
  isPathStyle,
  keyOf,
  parseLocation,
  S3_ADDRESSING,
  S3_BUCKET,
  S3_ENDPOINT,
} from "./location.ts";
export { ifNotFound, isConditionFailure, S3Error } from "./s3-error.ts";
export { MIN_PART_BYTES, nextPartBytes } from "./upload-stream.ts";
export {
  abortUpload,
  completeUpload,
  putObject,
  startUpload,
  type Upload,
  uploadPart,
} from "./uploads.ts";
