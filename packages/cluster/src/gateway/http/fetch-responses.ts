import { responseToError, toResponse } from "./answers.ts";

/**
 * Converts what a handler threw into a problem document. If a store or a lock is unavailable, a
 * read gets 503, and a write gets 504 because it may have been applied. An error with a
 * `getResponse` method, such as Hono's `HTTPException`, supplies its own response. Any other error
 * is logged and gives 500.
 *
 * @example
 * ```ts fragment
 * app.onError((error, c) => errorResponse(error, c.req.raw));
 * ```
 */
export function errorResponse(error: unknown, request: Pick<Request, "method">): Response {
  const thrown = Object(error) as { getResponse?(): Response };
  if (typeof thrown.getResponse === "function") return thrown.getResponse();
  // The route's pattern is unknown here, and the URL may contain secrets.
  return toResponse(responseToError(error, { method: request.method, url: "request" }));
}
