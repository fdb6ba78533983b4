/** A scheme has at least two characters, so a Windows drive letter does not match. */
const URL_SCHEME = /^([a-z][a-z\d+.-]+):\/\//i;

/**
 * Returns the lower-case scheme of a URL such as `s3://bucket/key`, or undefined for a local path.
 */
export function urlSchemeOf(path: string): string | undefined {
  return URL_SCHEME.exec(path)?.[1]?.toLowerCase();
}
