import type { S3Bucket } from "./bucket.ts";
import { element } from "./response.ts";

export interface ListedObject {
  readonly key: string;
  readonly bytes: number;
  /** Identifies the object's contents. Includes the quotes. */
  readonly etag: string | undefined;
}

/**
 * Lists the objects whose keys start with `prefix`, sorted by key. The pages are separate requests,
 * so the result is not a snapshot.
 */
export async function listObjects(bucket: S3Bucket, prefix: string): Promise<ListedObject[]> {
  const objects: ListedObject[] = [];
  const query = { "encoding-type": "url", "list-type": "2", prefix };
  let token: string | undefined;
  do {
    const from = token !== undefined && { "continuation-token": token };
    const { text } = await bucket.fetchText({
      method: "GET",
      key: "",
      query: { ...query, ...from },
    });
    const isTruncated = element(text, "IsTruncated");
    if (isTruncated === undefined) throw bucket.notS3("did not return an object listing");
    const isEncoded = element(text, "EncodingType") === "url";
    for (const [contents] of text.matchAll(/<Contents>.*?<\/Contents>/gs)) {
      objects.push(parseEntry(bucket, contents, prefix, isEncoded));
    }
    const next = isTruncated === "true" ? element(text, "NextContinuationToken") : undefined;
    if (isTruncated === "true" && (next === undefined || next === token)) {
      throw bucket.notS3("returned a truncated listing without a new continuation token");
    }
    token = next;
  } while (token !== undefined);
  return objects.sort((a, b) => (a.key < b.key ? -1 : 1));
}

function parseEntry(
  bucket: S3Bucket,
  xml: string,
  prefix: string,
  isEncoded: boolean,
): ListedObject {
  let key = element(xml, "Key");
  try {
    // URL-encoded listings represent a space as a plus sign.
    if (isEncoded) key &&= decodeURIComponent(key.replaceAll("+", " "));
  } catch {
    throw bucket.notS3("listed an object whose name is not URL-encoded");
  }
  const bytes = Number(element(xml, "Size"));
  if (!key?.startsWith(prefix) || !Number.isSafeInteger(bytes)) {
    throw bucket.notS3("listed an object without a size, or outside the requested prefix");
  }
  return { key, bytes, etag: element(xml, "ETag") };
}
