/**
 * The object stores for a directory and for S3. Shared with sibling packages only. Any release can
 * change them.
 *
 * @packageDocumentation
 */
export { bucketObjects } from "./bucket-objects.ts";
export { directoryObjects, UNFINISHED } from "./directory-objects.ts";
