import { FileSystemError } from "@quorate/runtime";
import { MemoryFileSystem } from "@quorate/runtime/testing";

const PAGE_BYTES = 4_096;

/** A disk with a capacity. Like tmpfs, it allocates a page when the page is first written. */
export class SmallDisk extends MemoryFileSystem {
  readonly #pages = new Map<unknown, Set<number>>();

  constructor(public capacityBytes: number) {
    super();
  }

  get usedBytes() {
    return [...this.#pages.values()].reduce((sum, { size }) => sum + size * PAGE_BYTES, 0);
  }

  override async open(path, options) {
    const file = await super.open(path, options);
    const stored = this.file(path);
    const pages = this.#pages.get(stored) ?? new Set();
    this.#pages.set(stored, pages);
    const limited = (method) => async (bytes, position) => {
      let free = this.capacityBytes - this.usedBytes;
      const end = position + bytes.length;
      for (let page = Math.floor(position / PAGE_BYTES); page * PAGE_BYTES < end; page++) {
        if (!pages.has(page) && (free -= PAGE_BYTES) < 0) {
          const fitting = page * PAGE_BYTES - position;
          if (fitting > 0) await file.write(bytes.subarray(0, fitting), position);
          throw new FileSystemError("no-space", path, `no space left for ${path}`);
        }
        pages.add(page);
      }
      await file[method](bytes, position);
    };
    const truncate = async (size) => {
      await file.truncate(size);
      for (const page of pages) if (page * PAGE_BYTES >= size) pages.delete(page);
    };
    return {
      ...file,
      write: limited("write"),
      writeDurably: limited("writeDurably"),
      truncate,
    };
  }

  override async remove(path) {
    const removed = this.#find(path);
    await super.remove(path);
    this.#pages.delete(removed);
  }

  override async rename(from, to) {
    const replaced = this.#find(to);
    await super.rename(from, to);
    this.#pages.delete(replaced);
  }

  #find(path) {
    try {
      return this.file(path);
    } catch {
      return undefined;
    }
  }
}
