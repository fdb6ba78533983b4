/**
 * Returns the result of an application's callback, unless it is a promise. A promise is truthy and
 * has none of the expected properties, so it would pass for `true` or for an empty object.
 *
 * @param name The option that holds the callback.
 * @throws {TypeError} If the result is a promise or another thenable.
 */
export function synchronous<Result>(name: string, result: Result): Result {
  if (typeof (result as Partial<PromiseLike<unknown>> | undefined)?.then !== "function") {
    return result;
  }
  // A rejection would otherwise be unhandled, which ends the process.
  Promise.resolve(result).catch(() => {});
  throw new TypeError(`${name} returned a promise, but it must be synchronous`);
}
