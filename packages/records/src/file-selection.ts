/** The rules by which jobs and streams select the files of a directory. */
import { type ByteSource, readUpTo } from "./byte-source.ts";
import { RecordsError } from "./records-error.ts";
import { unpackedFile } from "./unpack.ts";

/**
 * Whether a directory listing should skip a file, as Hadoop and Spark do: `.staging`, `_SUCCESS`.
 * A partition directory such as `_day=1` is not hidden. A volume's `lost+found` is, because only
 * root can list it.
 */
export function isHiddenFileName(name: string): boolean {
  if (name === "lost+found") return true;
  return name.startsWith(".") || (name.startsWith("_") && !name.includes("="));
}

/** One name of a file. */
export interface Link {
  readonly path: string;
  /** An ID that all names of the file share. */
  readonly id: string;
  readonly isSymbolic: boolean;
  /** Of two names of the same kind, the one with the higher rank is read. @default 0 */
  readonly rank?: number;
}

/**
 * Returns the names that are read, so that links to one file count once. Hard links are preferred
 * to symbolic ones. The choice does not depend on the order in which a directory was searched.
 */
export function withoutRepeatedLinks<L extends Link>(links: readonly L[]): L[] {
  const compare = (a: L, b: L): number =>
    Number(a.isSymbolic) - Number(b.isSymbolic) ||
    (b.rank ?? 0) - (a.rank ?? 0) ||
    (a.path < b.path ? -1 : 1);
  const preferred = new Map<string, L>();
  for (const link of links) {
    const other = preferred.get(link.id);
    if (!other || compare(link, other) < 0) preferred.set(link.id, link);
  }
  return links.filter((link) => preferred.get(link.id) === link);
}

/** Returns the name that decompressing a file gives it, which is `name` for any other file. */
export function uncompressedName(name: string): string {
  return name.replace(/\.(gz|zst)$/, "");
}

const CHUNK_BYTES = 2 ** 16;

/**
 * Compares the decompressed text of two files, one of which may be a copy of the other. `"shorter"`
 * means that the second starts with all of the first, as while a copy is being written.
 * `"unreadable"` means that the compressed data of one is corrupt, or is unfinished zstd.
 *
 * @param maxBytes Files that agree in this much text count as equal.
 */
export async function compareTexts(
  firstFile: ByteSource,
  secondFile: ByteSource,
  maxBytes: number = Infinity,
): Promise<"equal" | "shorter" | "longer" | "different" | "unreadable"> {
  const firstText = await unpackedFile(firstFile, true);
  const secondText = await unpackedFile(secondFile, true);
  try {
    for (let at = 0; at < maxBytes; at += CHUNK_BYTES) {
      const first = await readUpTo(firstText, CHUNK_BYTES);
      const second = await readUpTo(secondText, CHUNK_BYTES);
      const length = Math.min(first.length, second.length);
      if (first.compare(second, 0, length, 0, length) !== 0) return "different";
      if (first.length !== second.length) return first.length === length ? "shorter" : "longer";
      if (length < CHUNK_BYTES) break;
    }
    return "equal";
  } catch (error) {
    if (error instanceof RecordsError) return "unreadable";
    throw error;
  } finally {
    firstText.close();
    secondText.close();
  }
}
