/**
 * Matches a `TypeError` or `ReferenceError` from any realm, unless it has a `cause`: `fetch`
 * reports a network failure as a `TypeError` with one.
 */
export function isProgrammingError(error: unknown): error is Error {
  const { name, cause } = (error ?? {}) as Partial<Error>;
  return (name === "TypeError" || name === "ReferenceError") && cause === undefined;
}
