import type { Compare, Operation } from "@quorate/kv";
import { Backoff, pause } from "@quorate/runtime";
import { type Attributes, cut, type Entry, namesOf, pathOf } from "./core/entries.ts";
import { DfsError } from "./dfs-error.ts";
import type { Store } from "./store.ts";

/** The result of resolving a path atomically. */
export interface Found {
  readonly names: readonly string[];
  /** Entries of the root and of each component, as far as they exist. */
  readonly entries: readonly Entry[];
  /** Entry at the full path, if it exists. */
  readonly entry: Entry | undefined;
  /** Comparisons that hold until the path resolves differently. */
  readonly compares: readonly Compare[];
}

export interface Change {
  readonly compares?: readonly Compare[];
  readonly writes: readonly Operation[];
}

const ROOT_KEY = "/";
const ROOT: Entry = {
  id: "0",
  kind: "folder",
  owner: "root",
  group: "supergroup",
  mode: 0o755,
  modifiedAtMs: 0,
  accessedAtMs: 0,
  copies: 0,
  blockBytes: 0,
  pieces: [],
};
const MAX_CACHED_DIRECTORIES = 10_000;
/** Maximum attempts of an operation that conflicts with concurrent changes. */
const MAX_ATTEMPTS = 200;
const RETRY_BACKOFF = { minBackoffMs: 1, maxBackoffMs: 500 };
/** Maximum size of an entry as JSON, which is about 12,000 appends that could not be merged. */
const MAX_ENTRY_BYTES = 1_000_000;

/**
 * The directory tree. Each change is one transaction that compares every entry on its paths. So
 * nothing can be added to a removed directory, and concurrent renames cannot create a cycle.
 */
export class Names {
  readonly #store: Store;
  /** Cached IDs by path, which let one request resolve a whole path. Each response verifies them. */
  readonly #directoryIds = new Map<string, string>();

  constructor(store: Store) {
    this.#store = store;
  }

  async find(path: string): Promise<Found> {
    return (await this.#findAll([namesOf(path)]))[0]!;
  }

  /**
   * Resolves the paths and commits the change that `plan` returns. Retries both on a conflict.
   *
   * @param known An earlier resolution of the paths, which saves the first attempt a read.
   */
  async change<Paths extends readonly string[]>(
    paths: readonly [...Paths],
    plan: (
      found: { readonly [At in keyof Paths]: Found },
      attempt: number,
    ) => Change | Promise<Change>,
    known?: readonly Found[],
  ): Promise<void> {
    const { clock, random } = this.#store.dependencies;
    const names = paths.map(namesOf);
    const backoff = new Backoff(RETRY_BACKOFF, random);
    for (let attempt = 0; attempt < MAX_ATTEMPTS; attempt++) {
      const found = (attempt === 0 && known) || (await this.#findAll(names));
      const { compares = [], writes } = await plan(found as never, attempt);
      const all = new Set([...found.flatMap((each) => each.compares), ...compares]);
      if (writes.length === 0 || (await this.#store.commit([...all], writes))) return;
      await pause(clock, backoff.next(), []);
    }
    throw new DfsError(
      "unavailable",
      `other clients keep changing ${paths.join(" and ")}; retry later`,
    );
  }

  newDirectory({
    owner = ROOT.owner,
    group = ROOT.group,
    mode = ROOT.mode,
  }: Partial<Attributes>): Entry {
    const modifiedAtMs = Math.floor(this.#store.dependencies.clock.wallTime());
    return { ...ROOT, id: this.#store.randomId(), owner, group, mode, modifiedAtMs };
  }

  /** Writes an entry and its missing parents. The caller must free any entry that it replaces. */
  put(found: Found, entry: Entry): Operation[] {
    const { names, entries } = found;
    if (entry.pieces.length > 1 && JSON.stringify(entry).length > MAX_ENTRY_BYTES) {
      throw new DfsError(
        "too-large",
        `${pathOf(names)} consists of too many appends; copy it or start a new file`,
      );
    }
    if (found.entry) return [this.#store.entries.put(keyOf(found), entry)];
    requireParent(found);
    let parent = entries.at(-1)!;
    return names.slice(entries.length - 1).map((name, at, missing) => {
      const key = `${parent.id}/${name}`;
      parent =
        at === missing.length - 1
          ? entry
          : this.newDirectory({ owner: entry.owner, group: entry.group });
      return this.#store.entries.put(key, parent);
    });
  }

  /** Removes an entry from its directory without freeing its contents. */
  detach(found: Found): Operation {
    if (found.names.length === 0)
      throw new DfsError("invalid-path", "the root directory cannot be removed or moved");
    return this.#store.entries.remove(keyOf(found));
  }

  /** Schedules an entry's contents for collection. Commit it with the removal of the entry. */
  async free({ entry, names }: Found, recursive: boolean): Promise<Required<Change>> {
    const store = this.#store;
    if (entry?.kind !== "folder")
      return {
        compares: [],
        writes: store.discard({ unused: cut(entry?.pieces ?? [], 0).unused }),
      };
    if (recursive) return { compares: [], writes: store.discard({ folder: entry.id, unused: [] }) };
    if ((await store.entries.count(`${entry.id}/`)) > 0)
      throw new DfsError("not-empty", `the directory ${pathOf(names)} is not empty`);
    return { compares: [store.entries.isEmpty(`${entry.id}/`)], writes: [] };
  }

  async #findAll(paths: readonly (readonly string[])[]): Promise<Found[]> {
    for (let attempt = 0; attempt < MAX_ATTEMPTS; attempt++) {
      const keys = new Set(paths.flatMap((names) => this.#guessedKeys(names)));
      const rows = new Map(
        (await this.#store.entries.getAll([...keys])).map((row) => [row.name, row]),
      );
      const found = paths.map((names): Found | undefined => {
        const root = rows.get(ROOT_KEY);
        const entries = [root?.value ?? ROOT];
        const compares = root ? [root.isSame] : [];
        let path = "";
        for (const name of names) {
          const row = rows.get(`${entries.at(-1)!.id}/${name}`);
          // The parent's ID was not cached, or was stale. It is cached now, so the next attempt
          // reads this key.
          if (!row) return undefined;
          compares.push(row.isSame);
          if (row.value) entries.push(row.value);
          if (row.value?.kind !== "folder") break;
          if (this.#directoryIds.size >= MAX_CACHED_DIRECTORIES) this.#directoryIds.clear();
          this.#directoryIds.set((path += `/${name}`), row.value.id);
        }
        return { names, entries, compares, entry: entries[names.length] };
      });
      if (found.every((each) => each !== undefined)) return found;
    }
    throw new DfsError(
      "unavailable",
      "other clients keep changing the parent directories; retry later",
    );
  }

  #guessedKeys(names: readonly string[]): string[] {
    const keys = names.length === 0 ? [ROOT_KEY] : [];
    let path = "";
    let parent: string | undefined = ROOT.id;
    for (const name of names) {
      if (parent === undefined) break;
      keys.push(`${parent}/${name}`);
      parent = this.#directoryIds.get((path += `/${name}`));
    }
    return keys;
  }
}

function keyOf({ names, entries }: Found): string {
  return names.length === 0 ? ROOT_KEY : `${entries[names.length - 1]!.id}/${names.at(-1)}`;
}

/** Throws if an ancestor of the path is a file, or is missing and will not be created. */
export function requireParent(
  { names, entries, entry }: Found,
  createsParents: boolean = true,
): void {
  if (entry) return;
  if (entries.at(-1)!.kind === "file")
    throw new DfsError(
      "not-a-folder",
      `${pathOf(names.slice(0, entries.length - 1))} is not a directory`,
    );
  if (!createsParents && entries.length < names.length) throw notFound(names.slice(0, -1));
}

export function entryAt({ entry, names }: Found): Entry {
  if (entry) return entry;
  throw notFound(names);
}

export function fileAt(found: Found): Entry {
  const entry = entryAt(found);
  if (entry.kind === "file") return entry;
  throw new DfsError("is-a-folder", `${pathOf(found.names)} is a directory`);
}

export function alreadyExists({ names }: Found): DfsError {
  return new DfsError("already-exists", `${pathOf(names)} already exists`);
}

function notFound(names: readonly string[]): DfsError {
  return new DfsError("not-found", `${pathOf(names)} does not exist`);
}
