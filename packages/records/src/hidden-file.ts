/**
 * Whether a directory listing should skip a file, as Hadoop and Spark do: `.staging`, `_SUCCESS`.
 * A partition directory such as `_day=1` is not hidden. A volume's `lost+found` is, because only
 * root can list it.
 */
export function isHiddenFileName(name: string): boolean {
  if (name === "lost+found") return true;
  return name.startsWith(".") || (name.startsWith("_") && !name.includes("="));
}
