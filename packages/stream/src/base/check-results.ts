// Checks of what a program's functions return. A failure is a mistake in the program and not in
// one record, so it ends the run under any error policy and restart strategy.
import { isPromiseLike } from "./is-promise-like.ts";
import { recordFailed } from "./record-failed.ts";
import type { StreamError } from "./stream-error.ts";

export function programError(name: string, problem: string): StreamError {
  return recordFailed(name, new TypeError(problem), undefined);
}

/** @throws {StreamError} `record-failed` */
export function rejectPromise(name: string, returned: unknown): void {
  if (typeof returned !== "object" || !isPromiseLike(returned)) return;
  throw programError(
    name,
    "it returned a promise, which would not be awaited; use asyncMap to await calls, or discard the promise with void",
  );
}

/** Wraps a function whose results become records, to apply `rejectPromise` to each. */
export function rejectingPromises<Arguments extends readonly unknown[], Out>(
  name: string,
  produce: (...values: Arguments) => Out,
): (...values: Arguments) => Out {
  return (...values) => {
    const result = produce(...values);
    rejectPromise(name, result);
    return result;
  };
}

/** Whether a key could be meant to match one of another type. An invalid key fails when it is used. */
function isConfusable(key: unknown): boolean {
  if (typeof key === "string") return /^(-?\d+(\.\d+)?|true|false)$/.test(key);
  return typeof key === "number" || typeof key === "bigint" || typeof key === "boolean";
}

/**
 * Checks that all keys of a join have one type. The string "7" from a CSV file never matches the
 * number 7 from a JSON file. A word, such as the placeholder in `userId ?? "anonymous"`, is allowed
 * next to any type.
 */
export class KeyType {
  /** The type of the keys so far, including those of earlier runs. */
  seen: string | undefined;
  readonly #name: string;
  readonly #keys: string;

  /** @param keys Describes the keys in the error. */
  constructor(name: string, keys: string) {
    this.#name = name;
    this.#keys = keys;
  }

  /** Wraps a key function, to check each of its results. */
  checking<T, K>(keyOf: (value: T) => K): (value: T) => K {
    return (value) => {
      const key = keyOf(value);
      if (typeof key === this.seen || !isConfusable(key)) return key;
      this.seen ??= typeof key;
      if (typeof key === this.seen) return key;
      throw programError(
        this.#name,
        `it has ${this.seen} and ${typeof key} ${this.#keys}, which never match; convert them all to ${this.seen}. ` +
          "To change the type, rename the join and list its old ID in allowDropped",
      );
    };
  }
}
