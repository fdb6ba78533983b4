import type { FileSystem } from "@quorate/runtime";

/** Scanning a log segment's 64 MiB of zeros at each start would dominate the cost of a seed. */
export function skipPreallocation(fileSystem: FileSystem): void {
  const open = fileSystem.open.bind(fileSystem);
  fileSystem.open = async (...args) => {
    const file = await open(...args);
    const truncate = file.truncate.bind(file);
    file.truncate = async (bytes) => (bytes < 64 * 2 ** 20 ? truncate(bytes) : undefined);
    return file;
  };
}
