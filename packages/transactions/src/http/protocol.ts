/**
 * The HTTP protocol between `http` and `serveActions`. All bodies are JSON.
 *
 * - `GET ?prefix=...` lists the branches in doubt.
 * - `POST { branch, action, input }` runs a `try`.
 * - `POST { branch, as }` confirms (`commit`) or cancels (`abort`).
 *
 * A body is encoded as a whole by `encodeValue`, so the list of types is a key next to `input` or
 * `result`. A peer that does not know that key ignores it and sees plain JSON.
 */

/** The body of a response. */
export interface Reply {
  /** Present, and never `undefined`, if the status is 200. */
  readonly result?: unknown;
  /** Set if a `result` of `null` stands for `undefined`. */
  readonly isUndefined?: true;
  /** The error message. */
  readonly title?: string;
  /** Set if a `try` collided with another transaction and can be retried. */
  readonly code?: "conflict";
}

/** The status of a `try` that failed. */
export const TRY_FAILED = 409;
export const MAX_REQUEST_BYTES = 1_048_576;

/** Reads a body as UTF-8. Returns `undefined` as soon as it exceeds `maxBytes`. */
export async function readText(
  body: AsyncIterable<Uint8Array | string>,
  maxBytes: number,
): Promise<string | undefined> {
  const chunks: Uint8Array[] = [];
  let bytes = 0;
  for await (const part of body) {
    const chunk = typeof part === "string" ? Buffer.from(part) : part;
    bytes += chunk.length;
    if (bytes > maxBytes) return undefined;
    chunks.push(chunk);
  }
  return Buffer.concat(chunks).toString();
}
