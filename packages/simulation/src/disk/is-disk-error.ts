import { FileSystemError } from "@quorate/runtime";

/**
 * Whether `error`, or an error in its `cause` chain, is the `io-error` or `no-space` of a faulty or
 * full disk. Use it to distinguish injected faults from bugs.
 */
export function isDiskError(error: unknown): boolean {
  const visited = new Set<Error>();
  for (let each = error; each instanceof Error && !visited.has(each); each = each.cause) {
    if (each instanceof FileSystemError)
      return each.code === "io-error" || each.code === "no-space";
    visited.add(each);
  }
  return false;
}
