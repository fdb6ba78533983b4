/** The rules for selecting the files of a directory. */
import { type ByteSource, readUpTo } from "./byte-source.ts";
import { RecordsError } from "./records-error.ts";
import { compressionOf, unpacked } from "./unpack.ts";

/**
 * Whether a directory listing should skip a file, as Hadoop and Spark do: `.staging`, `_SUCCESS`.
 * A partition directory such as `_day=1` is not hidden. A volume's `lost+found` is, because only
 * root can list it.
 */
export function isHiddenFileName(name: string): boolean {
  if (name === "lost+found") return true;
  return name.startsWith(".") || (name.startsWith("_") && !name.includes("="));
}

/**
 * Returns the files that are read, so that links to one file count once. Of several names, the
 * file's own is preferred, and then the first link.
 *
 * @param resolve Returns the real path of a file, and whether its name is a symbolic link.
 */
export function withoutRepeatedLinks<F>(
  files: readonly F[],
  resolve: (file: F) => { readonly realPath: string; readonly isLink: boolean },
): F[] {
  const resolved = files.map((file) => ({ file, ...resolve(file) }));
  const read = new Set(resolved.filter(({ isLink }) => !isLink).map(({ realPath }) => realPath));
  return resolved.flatMap(({ file, realPath, isLink }) => {
    if (isLink && read.has(realPath)) return [];
    read.add(realPath);
    return [file];
  });
}

/** Returns the name that decompressing a file gives it, which is `name` for any other file. */
export function uncompressedName(name: string): string {
  return name.replace(/\.(gz|zst)$/, "");
}

const CHUNK_BYTES = 256 * 1_024;
const MAGIC_BYTES = 4;

/**
 * Compares the decompressed text of two files, one of which may be a copy of the other. `"shorter"`
 * means that the second starts with all of the first, as while a copy is being written. A corrupt
 * file is `"different"`, so that it is read, which reports the corruption.
 */
export async function compareTexts(
  openFirst: () => ByteSource,
  openSecond: () => ByteSource,
): Promise<"equal" | "shorter" | "longer" | "different"> {
  using opened = new DisposableStack();
  const openText = async (open: () => ByteSource): Promise<ByteSource> => {
    const compression = compressionOf(await readUpTo(opened.adopt(open(), close), MAGIC_BYTES));
    return opened.adopt(compression === "none" ? open() : unpacked(open(), compression), close);
  };
  const firstText = await openText(openFirst);
  const secondText = await openText(openSecond);
  try {
    for (;;) {
      const first = await readUpTo(firstText, CHUNK_BYTES);
      const second = await readUpTo(secondText, CHUNK_BYTES);
      const length = Math.min(first.length, second.length);
      if (first.compare(second, 0, length, 0, length) !== 0) return "different";
      if (first.length !== second.length)
        return first.length < second.length ? "shorter" : "longer";
      if (length < CHUNK_BYTES) return "equal";
    }
  } catch (error) {
    if (error instanceof RecordsError) return "different";
    throw error;
  }
}

function close(source: ByteSource): void {
  source.close();
}
