import { isPromiseLike } from "./is-promise-like.ts";

/** Applies `next` to a value immediately, or to a promise's value once it has one. */
export function andThen<T, R>(value: T | PromiseLike<T>, next: (value: T) => R): R | Promise<R> {
  return isPromiseLike(value) ? Promise.resolve(value).then(next) : next(value);
}
