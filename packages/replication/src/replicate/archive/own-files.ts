import type { File, FileSystem } from "@quorate/runtime";
import { UNFINISHED } from "@quorate/runtime/objects/internal";
import { openFile } from "@quorate/runtime/internal";
import type { BackupStore } from "../backups/backup-store.ts";
import { firstWhere } from "../history/record.ts";
import { type HistoryFile, nameOf, parseFiles } from "./history-names.ts";
import { type Shelf, shelfOf, type ShelvedFile } from "./shelf.ts";

/** The files in a place to which this node writes. It remembers them, because a listing is slow. */
export class OwnFiles {
  readonly shelf: Shelf;
  readonly #store: BackupStore;
  readonly #fileSystem: FileSystem;
  /** Sorted by name. */
  #files: ShelvedFile[] = [];

  constructor(title: string, store: BackupStore, fileSystem: FileSystem) {
    this.shelf = shelfOf(title, store, fileSystem);
    this.#store = store;
    this.#fileSystem = fileSystem;
  }

  /** In the order of their ends. */
  get all(): ShelvedFile[] {
    return [...this.#files];
  }

  /**
   * Lists the files, and removes those that a crash has left unfinished. No `put` may be running.
   */
  async load(mayRemove: (file: HistoryFile) => boolean): Promise<void> {
    const names = await this.#store.list();
    this.#files = parseFiles(names).map((file) => ({ ...file, shelf: this.shelf }));
    const unfinished = names.filter((name) => name.endsWith(UNFINISHED));
    for (const file of parseFiles(unfinished.map((name) => name.slice(0, -UNFINISHED.length))))
      if (mayRemove(file)) await this.#store.remove(file.name + UNFINISHED);
  }

  /** Lists the files again, and resolves to whether somebody else has removed any. */
  async hasLostFiles(): Promise<boolean> {
    const before = this.all;
    const names = new Set(await this.#store.list());
    const lost = new Set(before.filter(({ name }) => !names.has(name)));
    this.#files = this.#files.filter((file) => !lost.has(file));
    return lost.size > 0;
  }

  /** Does nothing if the file exists. */
  async put(file: Omit<HistoryFile, "name">, write: (file: File) => Promise<void>): Promise<void> {
    const name = nameOf(file);
    if (this.#files[this.#indexFor(name)]?.name === name) return;
    await this.#store.put(name, async (path) => {
      await using created = await openFile(this.#fileSystem, path, { create: "new" });
      await write(created);
    });
    this.#replace(name, { ...parseFiles([name])[0]!, shelf: this.shelf });
  }

  async remove({ name }: HistoryFile): Promise<void> {
    await this.#store.remove(name);
    this.#replace(name);
  }

  #replace(name: string, ...files: ShelvedFile[]): void {
    const at = this.#indexFor(name);
    this.#files.splice(at, Number(this.#files[at]?.name === name), ...files);
  }

  #indexFor(name: string): number {
    return firstWhere(this.#files, (file) => file.name >= name);
  }
}
