import type { _Object as Entry } from "@aws-sdk/client-s3";
import type { S3Bucket } from "./bucket.ts";

export interface ListedObject {
  readonly key: string;
  readonly bytes: number;
  /** Identifies the object's contents. Includes the quotes. */
  readonly etag: string | undefined;
}

/**
 * Lists the objects whose keys start with `prefix`, sorted by key. The pages are separate requests,
 * so the result is not a snapshot.
 *
 * @param isFlat Omits the keys that have a slash after the prefix.
 */
export async function listObjects(
  bucket: S3Bucket,
  prefix: string,
  isFlat = false,
): Promise<ListedObject[]> {
  const objects: ListedObject[] = [];
  let token: string | undefined;
  do {
    const input = { Prefix: prefix, EncodingType: "url", ContinuationToken: token } as const;
    const page = await bucket.send("listObjectsV2", {
      ...input,
      ...(isFlat && { Delimiter: "/" }),
    });
    if (page.IsTruncated === undefined) throw bucket.notS3("did not return an object listing");
    for (const entry of page.Contents ?? []) {
      objects.push(objectOf(bucket, entry, prefix, page.EncodingType === "url"));
    }
    const next = page.IsTruncated ? page.NextContinuationToken : undefined;
    if (page.IsTruncated && (!next || next === token)) {
      throw bucket.notS3("returned a truncated listing without a new continuation token");
    }
    token = next;
  } while (token !== undefined);
  return objects.sort((a, b) => (a.key < b.key ? -1 : 1));
}

function objectOf(
  bucket: S3Bucket,
  entry: Entry,
  prefix: string,
  isEncoded: boolean,
): ListedObject {
  let key = entry.Key;
  try {
    // URL-encoded listings represent a space as a plus sign.
    if (isEncoded) key &&= decodeURIComponent(key.replaceAll("+", " "));
  } catch {
    throw bucket.notS3("listed an object whose name is not URL-encoded");
  }
  const bytes = Number(entry.Size);
  if (!key?.startsWith(prefix) || !Number.isSafeInteger(bytes)) {
    throw bucket.notS3("listed an object without a size, or outside the requested prefix");
  }
  return { key, bytes, etag: entry.ETag };
}
