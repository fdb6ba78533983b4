import { compareTexts, uncompressedName } from "@quorate/records/internal";
import type { ClosableFile } from "../disk/opened-file.ts";

/**
 * Leaves out each file that only repeats its compressed or decompressed namesake, as `gzip -k` and
 * `gunzip -k` leave them. Of two equal files the plain one is read, because it can be split.
 */
export async function withoutCopies(
  files: readonly string[],
  open: (file: string) => ClosableFile,
): Promise<readonly string[]> {
  const listed = new Set(files);
  const copies = new Set<string>();
  for (const file of listed) {
    const plain = uncompressedName(file);
    if (plain === file || !listed.has(plain)) continue;
    using compressed = open(file);
    using original = open(plain);
    const order = await compareTexts(compressed.from(0), original.from(0));
    if (order === "longer") copies.add(plain);
    else if (order === "equal" || order === "shorter") copies.add(file);
  }
  return files.filter((file) => !copies.has(file));
}
