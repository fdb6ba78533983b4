/**
 * Whether a directory listing should skip a file, as Hadoop and Spark do: `.staging`, `_SUCCESS`.
 * A partition directory such as `_day=1` is not hidden.
 *
 * @internal
 */
export function isHiddenFileName(name: string): boolean {
  return name.startsWith(".") || (name.startsWith("_") && !name.includes("="));
}
