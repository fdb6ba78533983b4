import { createHash } from "node:crypto";
import { readFileSync, statSync } from "node:fs";

interface Version {
  readonly stamp: string;
  readonly hash: string;
}

/**
 * Finds the files whose content has changed. It polls paths, which also works when an editor
 * replaces a file or its directory, and on mounts that report no events.
 */
export class SavedFiles {
  readonly #versions = new Map<string, Version | undefined>();
  readonly #changed = new Set<string>();

  /** Adds a file, which may not exist yet. */
  add(path: string): void {
    this.#versions.getOrInsertComputed(path, () => readVersion(path, undefined));
  }

  /** Returns the changed files at the first poll that finds no further change. */
  poll(): string[] {
    let isQuiet = true;
    for (const [path, before] of this.#versions) {
      const now = readVersion(path, before);
      this.#versions.set(path, now);
      if (now?.hash === before?.hash) continue;
      this.#changed.add(path);
      isQuiet = false;
    }
    if (!isQuiet) return [];
    const saved = [...this.#changed];
    this.#changed.clear();
    return saved;
  }
}

function readVersion(path: string, before: Version | undefined): Version | undefined {
  try {
    const { ino, size, mtimeMs, ctimeMs } = statSync(path);
    const stamp = [ino, size, mtimeMs, ctimeMs].join();
    if (stamp === before?.stamp) return before;
    return { stamp, hash: createHash("sha256").update(readFileSync(path)).digest("hex") };
  } catch {
    // A deletion is no change: it is half of a save, or a tool has removed its temporary module.
    return before;
  }
}
