import type { Entry } from "../core/entries.ts";
import { DfsError } from "../dfs-error.ts";
import { parseKey, ROOT_ID } from "./part-format.ts";

/**
 * The directories of a namespace. The entries below a removed directory stay in the metadata store
 * until they are garbage-collected, and can be recognized only by having no path.
 */
export class DirectoryTree {
  readonly #keysById = new Map<string, string>();

  /** Adds an entry, in any order. Files are ignored. */
  add(key: string, { kind, id }: Pick<Entry, "kind" | "id">): void {
    if (kind !== "folder" || id === ROOT_ID) return;
    if (this.#keysById.has(id)) throw new DfsError("damaged", `directory ${id} has two parents`);
    this.#keysById.set(id, key);
  }

  /** Returns the path components of the entry with this key, or undefined if it has no path. */
  namesOf(key: string): string[] | undefined {
    const names: string[] = [];
    for (let at: string | undefined = key; at !== undefined;) {
      const { parentId, name } = parseKey(at);
      names.push(name);
      if (parentId === ROOT_ID) return names.toReversed();
      if (names.length > this.#keysById.size + 1) {
        throw new DfsError("damaged", `directory ${parentId} is its own ancestor`);
      }
      at = this.#keysById.get(parentId);
    }
    return undefined;
  }
}
